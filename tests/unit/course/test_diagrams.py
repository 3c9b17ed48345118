"""The guide's diagrams, in the page and in a terminal."""

import re
from urllib.parse import unquote
from xml.etree import ElementTree as ET

import pytest

from labctl.api.course import offline
from labctl.cli.output import guide_page
from labctl.course import guide
from labctl.web.guide import tree


def images(nodes):
    for node in nodes:
        if isinstance(node, dict):
            yield from [node] if node["tag"] == "img" else images(node["children"])


@pytest.mark.parametrize("language", ["en", "ko"])
def test_each_diagram_is_shown_in_one_language_with_a_text_alternative(language):
    pages = [offline.guide(day, language) for day in guide.days()]
    shown = [image for page in pages for image in images(tree(page.markdown, page.diagrams))]
    terminal = [line.text for page in pages for line in guide_page.lines(page.markdown)]
    assert len(shown) == len(list(guide.PAGES.glob("diagrams/*.svg"))) > 0
    for image in shown:
        svg = ET.fromstring(unquote(image["attrs"]["src"].partition(",")[2]))
        labels = [label.text for label in svg.iterfind("{*}switch/*")]
        description = "".join(image["children"])
        assert {bool(re.search("[가-힣]", text)) for text in (*labels, description)} == {language == "ko"}
        assert description in terminal


def test_another_image_is_not_loaded():
    assert list(images(tree("![text](https://example.com/x.svg)", {"diagrams/x.svg": "<svg/>"}))) == []
