"""The pages of students and teachers load in Chromium. CI runs this on every push; it needs no lab."""

import pytest
from playwright.sync_api import expect

from labctl.classroom import lifecycle
from tests.rig import page_states
from tests.rig.gateway import NAME, running_class
from tests.rig.web import page_without_lab


@pytest.fixture
def tab(tab):
    """A module or stylesheet that is missing is an error, too."""

    def note(request):
        if request.resource_type in ("script", "stylesheet"):
            tab.errors.append(f"{request.url}: {request.failure}")

    tab.page.on("requestfailed", note)
    return tab


def test_the_students_page_draws_a_lab_and_each_view(tab, tmp_path):
    state = page_states.one_link_down()
    with page_without_lab(tmp_path) as server:
        page_states.show(tab, server, state)
        expect(tab.find(node=True)).to_have_count(len(state.nodes))
        views = [button.get_attribute("data-go") for button in tab.find(go=True).all()]
        assert "course" in views
        for view in reversed(views):  # the first is open, and a click would close it
            tab.go(view)


def test_the_teachers_page_lists_the_students(tab, tmp_path):
    with running_class(tmp_path) as context:
        tab.open(lifecycle.links(context, NAME).teacher)
        expect(tab.find(student=True)).to_have_count(3)
