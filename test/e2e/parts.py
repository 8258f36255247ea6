"""Divides the test classes into the parts that scripts/test runs separately. A class stays whole, because its tests may share state."""

import os
import sys

SLICES = 10
SLICE_FLAGS = [f"--slice={number}" for number in range(SLICES)]
FLAGS = {"--quick", "--rest", *SLICE_FLAGS}
QUICK = os.path.join(os.path.dirname(os.path.realpath(__file__)), "quick.txt")
ORDER = os.path.join(os.path.dirname(QUICK), "order.txt")
SLOW_TURNS = 5


def quick_classes() -> set[str]:
    with open(QUICK, encoding="utf-8") as file:
        return {line.strip() for line in file if line.strip() and not line.startswith("#")}


def resting_classes(slice_number: int) -> set[str]:
    """Returns the slowest classes whose turn is another slice."""
    with open(ORDER, encoding="utf-8") as file:
        names = [line.split()[0] for line in file if line.strip() and not line.startswith("#")]
    return {name for index, name in enumerate(names) if index % SLOW_TURNS != slice_number % SLOW_TURNS}


def slices(test_counts: dict[str, int]) -> list[list[str]]:
    """Distributes the classes so that all slices have about the same number of tests."""
    result: list[list[str]] = [[] for _ in range(SLICES)]
    for name in sorted(test_counts, key=lambda name: (-test_counts[name], name)):
        min(result, key=lambda names: sum(map(test_counts.__getitem__, names))).append(name)
    return result


def select(test_counts: dict[str, int], flags: set[str]) -> set[str]:
    """Returns the classes that the flags of test/e2e/run select."""
    if "--quick" in flags:
        if unknown := quick_classes() - set(test_counts):
            sys.exit(f"{QUICK}: these classes do not exist, or are long: {', '.join(sorted(unknown))}")
        return quick_classes()
    if "--rest" in flags:
        resting = [resting_classes(number) for number, flag in enumerate(SLICE_FLAGS) if flag in flags]
        return set(test_counts) - quick_classes() - (set.intersection(*resting) if resting else set())
    if flags.intersection(SLICE_FLAGS):
        return {name for flag, names in zip(SLICE_FLAGS, slices(test_counts)) if flag in flags for name in names}
    return set(test_counts)
