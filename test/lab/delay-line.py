"""Joins two new tap devices like a cable, and holds each frame for a fixed time.

Usage: delay-line.py DEVICE DEVICE MILLISECONDS

It replaces netem, which not every kernel has. It prints a line once the devices exist,
and they disappear when it exits.
"""
import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time
from typing import Deque, Tuple

TUNSETIFF = 0x400454CA
IFF_TAP_WITHOUT_PACKET_INFO = 0x1002


def create_tap(name: str) -> int:
    """Creates a tap device, and returns its file descriptor."""
    tap = os.open("/dev/net/tun", os.O_RDWR)
    request = struct.pack("16sH", name.encode(), IFF_TAP_WITHOUT_PACKET_INFO)
    fcntl.ioctl(tap, TUNSETIFF, request)
    return tap


def forward_frames(one: int, other: int, delay_seconds: float) -> None:
    """Copies frames in both directions, forever."""
    queue: Deque[Tuple[float, int, bytes]] = collections.deque()
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for source in select.select([one, other], [], [], timeout)[0]:
            target = other if source == one else one
            frame = os.read(source, 65536)
            queue.append((time.monotonic() + delay_seconds, target, frame))
        while queue and queue[0][0] <= time.monotonic():
            _, target, frame = queue.popleft()
            # A device that is down rejects frames.
            with contextlib.suppress(OSError):
                os.write(target, frame)


if __name__ == "__main__":
    taps = create_tap(sys.argv[1]), create_tap(sys.argv[2])
    # Corosync's priority, or a busy Corosync would cut the cable. Containers may forbid it.
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(99))
    print("ready", flush=True)
    forward_frames(*taps, float(sys.argv[3]) / 1000)
