"""Compares two builds of Panal for `bench/run --against`, and finds the rows in which the newer one is worse."""

import math
import os
import statistics
from collections.abc import Sequence

from engines import Engine, panal
from table import Cell, Row

# A row differs if either rank test rejects chance at this level. With about 50 rows, a level of 5% would flag two or three in each run.
SIGNIFICANCE = 0.005


def daemons(baseline: str, repetition: int) -> list[Engine]:
    """Returns the daemons of the directory `baseline` and of this build. They swap places in each repetition, so that neither always starts first."""
    pair = [panal(os.path.realpath(baseline), "baseline"), panal()]
    return pair[::-1] if repetition % 2 else pair


def merge(total: list[Row], rows: list[Row], repetition: int) -> None:
    """Adds the samples of one repetition to `total`, whose first column is the baseline. A failure in any repetition marks the cell."""
    for index, row in enumerate(rows):
        if index == len(total):
            total.append(Row(row.what, row.unit, Cell(), Cell(), row.floors))
        cells = (row.panal, row.docker) if repetition % 2 else (row.docker, row.panal)
        for merged, cell in zip((total[index].docker, total[index].panal), cells):
            merged.samples += cell.samples
            merged.word, merged.note = merged.word or cell.word, merged.note or cell.note


def p_value(first: Sequence[float], second: Sequence[float]) -> float:
    """Returns the two-sided p-value of the Mann-Whitney test, in its normal approximation."""
    pairs = len(first) * len(second)
    wins = sum((a > b) + (a == b) / 2 for a in first for b in second)
    deviation = (pairs * (len(first) + len(second) + 1) / 12) ** 0.5
    return 2 * statistics.NormalDist().cdf(-abs(wins - pairs / 2) / deviation)


def paired_p_value(first: Sequence[float], second: Sequence[float]) -> float:
    """Returns the two-sided p-value of the Wilcoxon signed-rank test, in its normal approximation.

    The two samples of a round are taken back to back, so this test finds a difference even if the machine's speed drifts by more.
    """
    differences = [b - a for a, b in zip(first, second) if a != b]
    if not differences:
        return 1.0
    sizes = [abs(difference) for difference in differences]
    ranks = [sum(other < size for other in sizes) + (sizes.count(size) + 1) / 2 for size in sizes]  # Ties share their mean rank.
    signed_sum = sum(map(math.copysign, ranks, differences))
    return 2 * statistics.NormalDist().cdf(-abs(signed_sum) / math.hypot(*ranks))


def verdict(row: Row) -> str:
    before, after = row.docker, row.panal
    if before.word or after.word:
        return f"baseline: {before.word or 'ok'}, this build: {after.word or 'ok'}"
    count = min(len(before.samples), len(after.samples))
    if count == 0 or p_value(range(count), range(count, 2 * count)) > SIGNIFICANCE:
        return "too few samples"  # Even completely separate samples would not pass the test.
    if min(p_value(before.samples, after.samples), paired_p_value(before.samples, after.samples)) > SIGNIFICANCE:
        return "no difference"
    change = statistics.median(b - a for a, b in zip(before.samples, after.samples))
    return "better" if (change > 0) == (row.unit in ("/s", "%")) else "WORSE"


def lines(rows: list[Row]) -> list[list[str]]:
    """Returns the cells of the result table, starting with its header."""
    return [["what", "baseline", "this build", "ratio", "result"], *([*row.cells(), verdict(row)] for row in rows)]
