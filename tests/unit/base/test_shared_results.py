import time

import pytest

from labctl.base.threads import SharedResults, in_parallel


def test_threads_that_ask_at_once_share_one_computation_per_key():
    results, calls = SharedResults(), []

    def compute(key):
        calls.append(key)
        time.sleep(0.05)
        return key.upper()

    assert in_parallel(lambda key: results.get(key, lambda: compute(key)), "abab") == list("ABAB")
    assert sorted(calls) == ["a", "b"]


def test_an_error_is_not_kept():
    results = SharedResults()
    with pytest.raises(ZeroDivisionError):
        results.get("key", lambda: 1 / 0)
    assert results.get("key", lambda: 1) == 1
