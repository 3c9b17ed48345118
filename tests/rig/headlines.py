"""The page's headlines for given states, computed by its own script in Chromium."""

import contextlib
from urllib.parse import urlsplit

from labctl.web.app import STATIC
from tests.rig.page import chromium, new_tab

HEADLINES = """async ([states, options]) => {
  const { summaryOf } = await import("/js/picture/summary.js");
  return states.map((state) => summaryOf(state, options));
}"""


@contextlib.contextmanager
def headline_function():
    """The page's files come from the disk, and it has no server."""

    def serve(route):
        path = urlsplit(route.request.url).path.lstrip("/")
        route.fulfill(path=STATIC / path) if path else route.fulfill(body="", content_type="text/html")

    with chromium() as browser, new_tab(browser) as tab:
        tab.page.route("**/*", serve)
        tab.page.goto("http://127.0.0.1/")
        yield lambda states, **options: tab.page.evaluate(HEADLINES, [states, options])
