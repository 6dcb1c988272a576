"""Detects frozen Pacemaker daemons and unresponsive SBD devices.

Both checks compare the kernel's scheduling statistics of a process between two calls. That is much cheaper than sending
the process a request, and it cannot hang.
"""
import os
import re
from contextlib import suppress
from typing import Dict, List

from .sbd_config import SBD_PID_FILE, list_sbd_devices, read_sbd_variables
from .system import read_text

# The kernel truncates process names to 15 characters.
DAEMON_NAME = 'pacemaker(d|-based|-fence|-execd|-attrd|-sched|-contr)'
CONTROLLER_NAME = 'pacemaker-contr'


def read_timeslice_count(pid: str) -> str:
    """Returns how often the kernel has scheduled a process."""
    return read_text(f'/proc/{pid}/schedstat').split()[2]


def read_from_start(descriptor: int) -> bytes:
    """Reads a short file in /proc that is already open. The kernel generates its content anew."""
    return os.pread(descriptor, 128, 0)


class PacemakerDaemons:
    """The Pacemaker daemons on this node. Each one wakes up at least twice a second, unless it is frozen."""

    def __init__(self) -> None:
        # The open schedstat file of each daemon. Opening them for each check would be most of an idle helper's work.
        self.descriptors: List[int] = []
        # Their content at the last two checks. It changes whenever the kernel has scheduled the daemon.
        self.previous_statistics: List[bytes] = []
        self.statistics: List[bytes] = []
        # Empty while pacemaker-controld is not running.
        self.controller_pid = ''

    def update(self) -> bool:
        """Reads the statistics. Looks for the daemons first if one has exited or the controller is missing.

        Returns whether it has looked for them.
        """
        if self.controller_pid:
            # Reading fails if the process has exited.
            with suppress(OSError):
                self.previous_statistics, self.statistics = self.statistics, [*map(read_from_start, self.descriptors)]
                return False
        for descriptor in self.descriptors:
            os.close(descriptor)
        self.descriptors, self.statistics, self.controller_pid = [], [], ''
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with suppress(OSError):
                self.add_if_daemon(pid)
        self.previous_statistics = []
        return True

    def add_if_daemon(self, pid: str) -> None:
        """Starts to watch a process if it is one of this node's Pacemaker daemons."""
        name = read_text(f'/proc/{pid}/comm')
        # Daemons in another network namespace belong to a container.
        if re.match(DAEMON_NAME, name) and os.path.samefile(f'/proc/{pid}/net/unix', '/proc/self/net/unix'):
            self.descriptors.append(os.open(f'/proc/{pid}/schedstat', os.O_RDONLY))
            self.statistics.append(read_from_start(self.descriptors[-1]))
            if name.startswith(CONTROLLER_NAME):
                self.controller_pid = pid

    def are_responsive(self) -> bool:
        """Returns whether the controller exists and every daemon was scheduled between the last two updates."""
        return self.controller_pid != '' and all(now != then for now, then in zip(self.statistics, self.previous_statistics))


class SbdWatchers:
    """The watcher processes of sbd: one per device, with the device's path in the process title.

    A watcher wakes up several times a second, unless its device hangs. If the device is lost, the watcher exits, and sbd
    starts a short-lived replacement every few seconds.
    """

    def __init__(self) -> None:
        self.sbd_pid = ''
        self.timeslices_by_pid: Dict[str, str] = {}
        self.devices: List[str] = []

    def check_devices(self) -> List[str]:
        """Returns a line per device: "1 PATH" if it responds, otherwise "0 PATH". Returns no lines if that is unknown."""
        try:
            sbd_pid = read_text(SBD_PID_FILE).strip()
            # This also fails if /proc is mounted with hidepid=.
            watcher_pids = read_text(f'/proc/{sbd_pid}/task/{sbd_pid}/children').split()
        except OSError:
            return []
        previous, self.timeslices_by_pid = self.timeslices_by_pid, {}
        responsive = set()
        for pid in watcher_pids:
            with suppress(OSError):
                timeslices = self.timeslices_by_pid[pid] = read_timeslice_count(pid)
                title = re.match('sbd: watcher: (.*?) - ', read_text(f'/proc/{pid}/cmdline'))
                if title and timeslices != previous.get(pid, timeslices):
                    responsive.add(title.group(1))
        if sbd_pid == self.sbd_pid:
            return [f'{int(device in responsive)} {device}' for device in self.devices]
        # The first check of a new sbd has no earlier counts to compare with. sbd reads its configuration only when it
        # starts, so this does the same, until it succeeds.
        with suppress(OSError):
            self.sbd_pid, self.devices = sbd_pid, list_sbd_devices(read_sbd_variables())
        return []
