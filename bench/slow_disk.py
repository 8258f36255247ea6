"""Serves a disk image through FUSE at a limited rate, which reads and writes share as on an SD card.

    slow_disk.py IMAGE MOUNT_POINT BYTES_PER_SECOND

MOUNT_POINT is a file. The program prints a line once it is mounted, and ends when its standard input does.
"""

import ctypes
import errno
import os
import stat
import struct
import sys
import threading
import time

GETATTR, OPEN, READ, WRITE, RELEASE, FSYNC, FLUSH, INIT, INTERRUPT = 3, 14, 15, 16, 18, 20, 25, 26, 36
HEADER_BYTES, WRITE_HEADER_BYTES, MAX_REQUEST_BYTES = 40, 40, 128 << 10
BIG_WRITES, DIRECT_IO = 1 << 5, 1
BURST_SECONDS = 0.02  # makes up for late wakeups


def serve(device: int, image: int, rate: float) -> None:
    free_at = 0.0
    while True:
        try:
            request = os.read(device, 2 * MAX_REQUEST_BYTES)
        except OSError as error:
            if error.errno != errno.ENODEV:
                raise
            return  # The mount has ended.
        opcode, unique = struct.unpack_from("4xIQ", request)
        reply, code = b"", 0
        if opcode == INIT:
            reply = struct.pack("IIII4xI40x", 7, 31, 0, BIG_WRITES, MAX_REQUEST_BYTES)
        elif opcode == GETATTR:
            reply = struct.pack("Q8xQQ44xII20x", 3600, 1, os.fstat(image).st_size, stat.S_IFREG | 0o600, 1)
        elif opcode == OPEN:
            reply = struct.pack("QI4x", 0, DIRECT_IO)
        elif opcode in (READ, WRITE):
            offset, size = struct.unpack_from("8xQI", request, HEADER_BYTES)
            free_at = max(free_at, time.monotonic() - BURST_SECONDS) + size / rate
            data = memoryview(request)[HEADER_BYTES + WRITE_HEADER_BYTES:]
            reply = os.pread(image, size, offset) if opcode == READ else struct.pack("I4x", os.pwrite(image, data, offset))
            time.sleep(max(0, free_at - time.monotonic()))
        elif opcode not in (RELEASE, FSYNC, FLUSH):
            code = errno.ENOSYS
        if opcode != INTERRUPT:
            os.writev(device, [struct.pack("IiQ", 16 + len(reply), -code, unique), reply])


def main(image: str, mount_point: str, rate: str) -> None:
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode={stat.S_IFREG:o},user_id=0,group_id=0,allow_other".encode()
    if ctypes.CDLL(None, use_errno=True).mount(b"slow", mount_point.encode(), b"fuse.slow", ctypes.c_ulong(0), options) != 0:
        raise OSError(ctypes.get_errno(), "mount " + mount_point)
    threading.Thread(target=serve, args=(device, os.open(image, os.O_RDWR), float(rate)), daemon=True).start()
    print("mounted", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main(*sys.argv[1:])
