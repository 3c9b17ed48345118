"""Finds the name of which a word is a misspelling."""

from __future__ import annotations

from collections.abc import Iterable

LONG_NAME = 10  # from this length, two typing errors are a near match


def closest(word: str, names: Iterable[str]) -> str:
    """The name that differs least from a word, and only by a typing error; "" if there is none."""
    best, best_distance = "", 0
    for name in sorted(names):
        limit = 2 if len(name) >= LONG_NAME else 1
        if name == word or abs(len(name) - len(word)) > limit:
            continue
        if len(set(name.lower()) ^ set(word.lower())) > 2 * limit:  # much faster than the distance
            continue
        distance = edit_distance(word.lower(), name.lower())
        if distance <= limit and (not best or distance < best_distance):
            best, best_distance = name, distance
    return best


def edit_distance(first: str, second: str) -> int:
    """The number of letters to insert, delete, replace or swap (the optimal string alignment distance).

    difflib's ratio does not count a swap as one error, and has no limit that suits all lengths.
    """
    rows = [list(range(len(second) + 1))]
    for row, letter in enumerate(first, start=1):
        costs = [row]
        for column, other in enumerate(second, start=1):
            cost = min(rows[-1][column] + 1, costs[-1] + 1, rows[-1][column - 1] + (letter != other))
            is_swap = row > 1 and column > 1 and (letter, first[row - 2]) == (second[column - 2], other)
            costs.append(min(cost, rows[-2][column - 2] + 1) if is_swap else cost)
        rows.append(costs)
    return rows[-1][-1]
