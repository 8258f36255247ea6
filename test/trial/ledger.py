"""The record of acknowledged writes. It lives outside Panal, and is the oracle for the rule that the last copy is never lost."""

import dataclasses
import hashlib
import time
from collections.abc import Callable, Iterable


@dataclasses.dataclass(frozen=True, order=True)
class Write:
    kind: str  # "row" in the database, or "photo", a file that is never written again
    number: int

    @property
    def marker(self) -> bytes:
        """Both kinds store this text as it is."""
        return hashlib.md5(str(self.number).encode()).hexdigest().encode()

    def is_in(self, content: bytes) -> bool:
        """A page boundary of the database can split the marker, but leaves one half intact."""
        return self.marker[:16] in content or self.marker[16:] in content

    def __str__(self) -> str:
        return f"{self.kind} {self.number}"


class Ledger:
    def __init__(self, clock: Callable[[], float] = time.time) -> None:
        self.acknowledged_at: dict[Write, float] = {}  # the writes that must still exist
        self._clock = clock
        self._count = 0
        self._named_copies: dict[str, bytes] = {}

    def new_write(self, kind: str) -> Write:
        self._count += 1
        return Write(kind, self._count)

    def acknowledge(self, write: Write) -> None:
        self.acknowledged_at[write] = self._clock()

    def release_writes_after(self, moment: float) -> int:
        """Records that the operator has destroyed the only copy of the later writes. Returns their number."""
        return self._release([write for write, at in self.acknowledged_at.items() if at > moment])

    def has_copy(self, name: str) -> bool:
        return name in self._named_copies

    def add_copy(self, name: str, content: bytes) -> None:
        """Records a copy that the status names. The operator removes it before the step ends."""
        self._named_copies[name] = content

    def audit(self, live: set[Write]) -> tuple[int, list[Write]]:
        """Returns the number of writes that are only in a named copy, and the writes that are lost."""
        missing = set(self.acknowledged_at) - live
        saved = {write for write in missing if any(map(write.is_in, self._named_copies.values()))}
        self._named_copies.clear()
        return self._release(saved), sorted(missing - saved)

    def _release(self, writes: Iterable[Write]) -> int:
        return len([self.acknowledged_at.pop(write) for write in writes])
