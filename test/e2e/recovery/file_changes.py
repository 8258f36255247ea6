"""Changes a directory at random, often in ways that its sizes and times hide."""

import contextlib
import hashlib
import mmap
import os
import random
import shutil
import stat
import subprocess
from collections.abc import Callable
from pathlib import Path

NAMES = ("a", "b", "c", "d", "a b", "ü", "-*")
# Few sizes and times make different files look alike.
SIZES, OLD_TIMES_NS = (0, 1, 100, 100, 100, 4096, 4096, 140_000), (10**9, 10**9, 1_577_836_800_123_456_789)


def list_tree(root: Path) -> list[Path]:
    return sorted(Path(parent, name) for parent, directories, files in os.walk(root) for name in directories + files)


def describe_tree(root: Path) -> dict[str, object]:
    """Returns all that a restore must bring back, by path."""
    entries: dict[str, object] = {}
    first_names: dict[int, str] = {}
    for path in list_tree(root):
        info, name = path.lstat(), str(path.relative_to(root))
        content = hashlib.sha256(path.read_bytes()).hexdigest() if stat.S_ISREG(info.st_mode) else path.is_symlink() and os.readlink(path)
        attributes = {key: os.getxattr(path, key, follow_symlinks=False) for key in os.listxattr(path, follow_symlinks=False)}
        entries[name] = (oct(info.st_mode), info.st_uid, info.st_gid, info.st_mtime_ns, content, attributes, first_names.setdefault(info.st_ino, name))
    return entries


class ChangingTree(contextlib.ExitStack):
    def __init__(self, root: Path, seed: int) -> None:
        super().__init__()
        self.root, self.random, self.file_count = root, random.Random(seed), 0
        self.history: list[str] = []
        self.changes: list[Callable[[], None]] = [
            self.create, self.create, self.remove, self.rename, self.swap, self.replace_directory, self.link, self.break_link, self.overwrite,
            self.write_mapped, self.write_mapped, self.resize, self.punch_hole, self.set_attributes, self.change_type]
        root.mkdir()
        # The mapping outlasts every backup, whatever happens to its name.
        with open(root / "mapped", "w+b") as file:
            file.truncate(100)
            self.mapped, self.mapped_inode = self.enter_context(mmap.mmap(file.fileno(), 100)), os.fstat(file.fileno()).st_ino
        for change in (self.write_mapped, *[self.create] * 8):
            change()

    def change(self, count: int) -> None:
        for change in self.random.choices(self.changes, k=count):
            self.history.append(change.__name__)
            change()

    def add_file(self) -> Path:
        """This change never keeps a backup from skipping the other files."""
        self.file_count += 1
        path = self.root / f"file{self.file_count}"
        path.write_bytes(self.random.randbytes(100))
        return path

    def _pick(self, has_type: Callable[[int], bool] = bool) -> Path:
        paths = [path for path in list_tree(self.root) if has_type(path.lstat().st_mode)]
        return self.random.choice(paths) if paths else self.add_file()

    def _pick_name(self) -> Path:
        directories = [self.root, *(path for path in list_tree(self.root) if stat.S_ISDIR(path.lstat().st_mode))]
        return self.random.choice(directories) / self.random.choice(NAMES)

    @staticmethod
    def _vacate(path: Path) -> Path:
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        path.unlink(missing_ok=True)
        return path

    @staticmethod
    def _are_apart(first: Path, second: Path) -> bool:
        return not first.is_relative_to(second) and not second.is_relative_to(first)

    def _write_like(self, path: Path, original: os.stat_result) -> None:
        path.write_bytes(self.random.randbytes(original.st_size))
        os.utime(path, ns=(original.st_atime_ns, original.st_mtime_ns))

    def _make(self, path: Path, kind: str) -> None:
        if kind == "file":
            path.write_bytes(self.random.randbytes(self.random.choice(SIZES)))
        elif kind == "directory":
            path.mkdir()
            self._make(path / "a", "file")
        elif kind == "symlink":
            path.symlink_to(self.random.choice(("a", "..", "missing")))
        else:
            os.mkfifo(path)
        os.utime(path, ns=(0, self.random.choice(OLD_TIMES_NS)), follow_symlinks=False)

    def create(self) -> None:
        self._make(self._vacate(self._pick_name()), self.random.choice(("file", "file", "directory")))

    def remove(self) -> None:
        self._vacate(self._pick())

    def change_type(self) -> None:
        self._make(self._vacate(self._pick()), self.random.choice(("file", "directory", "symlink", "fifo")))

    def rename(self) -> None:
        if self._are_apart(old := self._pick(), new := self._pick_name()):
            old.rename(self._vacate(new))

    def swap(self) -> None:
        if self._are_apart(first := self._pick(), second := self._pick()):
            aside = first.rename(self.root / "aside")
            second.rename(first)
            aside.rename(second)

    def replace_directory(self) -> None:
        """Puts a look-alike in place that an earlier call has prepared, so that its files have old ctimes."""
        current, following = self.root / "current", self.root / "next"
        if os.path.lexists(following):
            following.rename(self._vacate(current))
        for directory in (current, following):
            if not os.path.lexists(directory):
                directory.mkdir()
                os.utime(self.add_file().rename(directory / "a"), ns=(0, OLD_TIMES_NS[0]))

    def link(self) -> None:
        if self._are_apart(old := self._pick(stat.S_ISREG), new := self._pick_name()):
            os.link(old, self._vacate(new))

    def break_link(self) -> None:
        original = (path := self._pick(stat.S_ISREG)).stat()
        self._write_like(self._vacate(path), original)

    def overwrite(self) -> None:
        path = self._pick(stat.S_ISREG)
        self._write_like(path, path.stat())

    def write_mapped(self) -> None:
        self.mapped[:] = self.random.randbytes(100)

    def resize(self) -> None:
        if (path := self._pick(stat.S_ISREG)).stat().st_ino != self.mapped_inode:
            with open(path, "ab") as file:
                file.truncate(self.random.choice((0, 50, 400_000)))
                file.write(self.random.randbytes(self.random.choice((0, 10))))

    def punch_hole(self) -> None:
        original = (path := self._pick(stat.S_ISREG)).stat()
        offset, length = self.random.choice(("0", "4KiB", "128KiB")), self.random.choice(("4KiB", "128KiB", "1MiB"))
        subprocess.run(["fallocate", "--punch-hole", "--offset", offset, "--length", length, path], check=True)
        os.utime(path, ns=(original.st_atime_ns, original.st_mtime_ns))

    def set_attributes(self) -> None:
        path = self._pick(lambda mode: stat.S_ISREG(mode) or stat.S_ISDIR(mode))
        os.chown(path, self.random.choice((0, 1000)), self.random.choice((0, 70_000)))
        path.chmod(self.random.choice((0o600, 0o755, 0o2750, 0)))
        if "user.tag" in os.listxattr(path) and self.random.random() < 0.5:
            os.removexattr(path, "user.tag")
        else:
            os.setxattr(path, "user.tag", self.random.randbytes(8))
