"""A machine's disk: a file system in an image, mounted at a test host's data root. The mount ends with the host.

The image has what the file system has written to its device, and nothing of its page cache. A power cut shuts the file system down
without a flush, so unsynced data never reaches the image.
"""

import fcntl
import mmap
import os
import struct
import subprocess
import uuid
from collections.abc import Iterator

from lab import Host, LabError, until

SIZE_BYTES = 4 << 30
SECTOR_BYTES = 512
BOOT_ID = "/proc/sys/kernel/random/boot_id"
FS_IOC_SHUTDOWN, SHUTDOWN_WITHOUT_FLUSH = 0x8004587D, 2  # the same for ext4 and XFS
MKFS = {"ext4": ["mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1,assume_storage_prezeroed=1"], "xfs": ["mkfs.xfs", "-q"]}


class Disk:
    def __init__(self, host: Host, file_system: str) -> None:
        self.host, self.file_system = host, file_system

    @property
    def image(self) -> str:
        return os.path.join(os.path.realpath(self.host.folder), "disk.img")

    @property
    def root(self) -> str:
        """The mounted file system, as this process sees it."""
        return f"/proc/{self.host.init_pid}/root{self.host.data_root}"

    def mount(self) -> None:
        """Formats the disk if it is new."""
        if not os.path.exists(self.image):
            with open(self.image, "wb") as file:
                file.truncate(SIZE_BYTES)
            subprocess.run([*MKFS[self.file_system], self.image], check=True)
        os.makedirs(self.host.data_root, exist_ok=True)
        self.host.run_in("mount", "-o", "loop", self.image, self.host.data_root).check()

    def renew_boot_id(self) -> None:
        """The test hosts share a kernel. Only a new boot ID tells the daemon that its unsynced files may be damaged."""
        path = self.image + ".boot-id"
        with open(path, "w", encoding="ascii") as file:
            print(uuid.uuid4(), file=file)
        self.host.run_in("mount", "--bind", path, BOOT_ID).check()

    def cut_power(self) -> None:
        """Switches the host off, and discards everything that has not been synced."""
        root = os.open(self.root, os.O_RDONLY | os.O_DIRECTORY)
        try:
            self._check_is_own(root)
            fcntl.ioctl(root, FS_IOC_SHUTDOWN, struct.pack("I", SHUTDOWN_WITHOUT_FLUSH))
        finally:
            os.close(root)
        self.host.power_off()
        until(lambda: not subprocess.check_output(["losetup", "--associated", self.image]), f"the kernel releases {self.image}")

    def _check_is_own(self, descriptor: int) -> None:
        """Without the mount, the shutdown would hit the real machine's file system."""
        device = os.fstat(descriptor).st_dev
        try:
            with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file", encoding="utf-8") as file:
                if file.read().strip() == self.image:
                    return
        except FileNotFoundError:
            pass  # It is not a loop device.
        raise LabError(f"{self.image} is not mounted at {self.host.data_root}")

    def free_bytes(self) -> int:
        status = os.statvfs(self.root)
        return status.f_bavail * status.f_frsize

    def fill(self) -> None:
        with open(self.root + "/filler", "wb") as file:
            size, chunk = 0, 1 << 30
            while chunk >= 4096:
                try:
                    os.posix_fallocate(file.fileno(), size, chunk)
                    size += chunk
                except OSError:
                    chunk //= 4

    def remove_filler(self) -> None:
        """Without the sync, a power cut would bring the file back."""
        os.unlink(self.root + "/filler")
        subprocess.run(["sync", "--file-system", self.root], check=True)

    # The remaining methods need a host that is off.
    def erase(self) -> None:
        os.unlink(self.image)

    def save_copy(self) -> None:
        subprocess.run(["cp", "--sparse=always", self.image, self.image + ".copy"], check=True)

    def restore_copy(self) -> None:
        os.replace(self.image + ".copy", self.image)

    def damage(self, sector: bytes) -> int:
        """Overwrites each sector that has this content, and returns their number."""
        count = 0
        with open(self.image, "r+b") as file, mmap.mmap(file.fileno(), 0) as image:
            for start, end in data_ranges(file.fileno()):
                while (start := image.find(sector, start, end)) >= 0:
                    if start % SECTOR_BYTES == 0:
                        image[start:start + SECTOR_BYTES] = b"?" * SECTOR_BYTES
                        count += 1
                    start += 1
        return count


def data_ranges(descriptor: int) -> Iterator[tuple[int, int]]:
    end = 0
    while True:
        try:
            start = os.lseek(descriptor, end, os.SEEK_DATA)
        except OSError:
            return  # Only a hole remains.
        end = os.lseek(descriptor, start, os.SEEK_HOLE)
        yield start, end
