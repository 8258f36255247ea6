"""Rows of the comparison and how they are printed. Knows nothing of engines."""

import statistics
from dataclasses import dataclass, field

UNITS = {"ms": 1e-3, "s": 1.0, "us": 1e-6, "MB": 1e6, "/s": 1.0, "%": 1e-2}


@dataclass
class Cell:
    """What one engine did: its samples in seconds, bytes or requests per second, or a word that says why there are none."""
    samples: list = field(default_factory=list)
    word: str = ""
    note: str = ""

    @property
    def value(self):
        return statistics.median(self.samples) if self.samples else None


@dataclass
class Row:
    what: str
    unit: str
    docker: Cell
    panal: Cell
    floors: tuple = ()  # a title, and the cells of floors.py

    def show(self, cell):
        if cell.value is None:
            return cell.word or "-"
        number = cell.value / UNITS[self.unit]
        digits = 0 if number >= 1000 or self.unit == "/s" else 1 if number >= 10 else 2
        return f"{number:,.{digits}f} {self.unit}".replace(" /s", "/s")

    @property
    def ratio(self):
        if not self.docker.value or self.panal.value is None:
            return "-"
        return f"{self.panal.value / self.docker.value:.2f}"

    def cells(self):
        return [self.what, self.show(self.docker), self.show(self.panal), self.ratio]


HEAD = ["what", "Docker", "Panal", "Panal / Docker"]


def lines_of(rows):
    return [HEAD] + [row.cells() for row in rows]


def as_text(lines):
    widths = [max(len(line[column]) for line in lines) for column in range(len(lines[0]))]
    out = []
    for line in lines:
        out.append("  ".join(text.ljust(width) if column in (0, 4) else text.rjust(width)
                             for column, (text, width) in enumerate(zip(line, widths))).rstrip())
    out.insert(1, "  ".join("-" * width for width in widths))
    return "\n".join(out)


def as_markdown(lines, head_lines):
    out = [*head_lines, "", "| " + " | ".join(lines[0]) + " |", "|---|---:|---:|---:|" + "---|" * (len(lines[0]) - len(HEAD))]
    out += ["| " + " | ".join(line) + " |" for line in lines[1:]]
    return "\n".join(out) + "\n"


def notes(rows, names):
    """One line for each cell that has something to explain."""
    return [f"{row.what}, {name}: {cell.note}" for row in rows for name, cell in zip(names, (row.docker, row.panal)) if cell.note]


def as_json(rows, machine):
    return {"machine": machine, "rows": [{"what": row.what, "unit": row.unit, "docker": vars(row.docker), "panal": vars(row.panal),
                                          **({"floors": [vars(cell) for cell in row.floors[1]]} if row.floors else {})}
                                         for row in rows]}
