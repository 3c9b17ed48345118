"""An image store for a new state directory that shares the layers of another, to save a build."""

from labctl.base.paths import image_store
from labctl.base.run import run
from labctl.image.store import ImageStore

SECONDS = 600


def link_store(source):
    """Give the current state directory the images of that store. Returns its store.

    Layers never change, so hard links suffice. The indexes are copied, because their lock files do change.
    """
    store = ImageStore(image_store())
    store.graph_root.mkdir(parents=True)
    run(["cp", "-al", "overlay", store.graph_root], cwd=source.graph_root, timeout=SECONDS)
    run(
        ["cp", "-a", "overlay-images", "overlay-layers", store.graph_root],
        cwd=source.graph_root,
        timeout=SECONDS,
    )
    return store
