"""Six generated incidents in real labs (docs/development/measuring.md#generated-incidents)."""

import pytest

from ci.corpus.incident_cases import kind_of
from ci.corpus.incident_corpus import run_cases, score_case
from tests.rig.driver import Driver

pytestmark = pytest.mark.minutes(5)

SEED, NUMBERS = 1, range(6)


@pytest.fixture(scope="module")
def directory(image, tmp_path_factory):
    directory = tmp_path_factory.mktemp("incidents")
    run_cases(Driver("t-incidents").name, directory, SEED, NUMBERS, image.rpartition(":")[2])
    return directory


@pytest.mark.parametrize("kind", [kind_of(SEED, number) for number in NUMBERS])
def test_every_command_names_the_cause(directory, kind):
    [path] = directory.glob(f"{SEED}-??-{kind}")
    scores = score_case(path)
    assert set(scores.values()) == {"right"}, f"{scores or 'it has not run'}; the answers are in {path}"
