"""Limits on the CPU time and the memory of the helper and its tools. The kernel enforces them."""
import signal
import subprocess
from contextlib import suppress
from resource import RLIMIT_CORE, RLIMIT_CPU, RLIMIT_DATA, getrlimit, prlimit
from types import FrameType
from typing import Optional

MIB = 1 << 20
# For each process, including crm_mon. Pacemaker's tools need about 40 times the size of the CIB.
MAX_PROCESS_MIB = 1024
MAX_PREDICTION_PROCESS_MIB = 512
MAX_PREDICTION_CIB_MIB = 10
# For a prediction and all tools that it runs, together.
MAX_PREDICTION_CPU_SECONDS = 30
# The same for the simulation of a reboot that the exporter has requested.
MAX_REQUEST_CPU_SECONDS = 120
# The kernel kills a prediction that has not ended by itself this long after its limit.
KILL_DELAY_CPU_SECONDS = 2


class LimitExceeded(TimeoutError):
    """A prediction needs more than a limit allows. It is a TimeoutError, so that a search keeps its partial result."""

    def __init__(self, kind: str) -> None:
        super().__init__(kind)
        # helpers/README.md describes both values, as attributes of the element `limit`.
        self.kind = kind
        self.maximum = {
            'cibSize': MAX_PREDICTION_CIB_MIB, 'memory': MAX_PREDICTION_PROCESS_MIB, 'cpuTime': get_cpu_limit_seconds(),
        }[kind]


def lower_limit(limit: int, soft: int, hard: int) -> None:
    """Lowers a resource limit of this process and of its future children."""
    # This fails if the operator has set a lower limit. Unlike setrlimit(2), systemd's filters always allow prlimit(2).
    with suppress(PermissionError):
        prlimit(0, limit, (soft, hard))


def limit_memory(mib: int) -> None:
    """Limits the memory of this process, and of each tool that it starts."""
    lower_limit(RLIMIT_DATA, mib * MIB, mib * MIB)
    # A tool aborts at the limit. Its core dump would contain the passwords in the CIB.
    lower_limit(RLIMIT_CORE, 0, 0)


def limit_prediction(cpu_seconds: int) -> None:
    """Applies the limits of a prediction to this process. run_tool() passes the remaining CPU time on to each tool."""
    def interrupt(_: int, frame: Optional[FrameType]) -> None:
        # In the module subprocess, an exception could leave a lock held. The kernel repeats the signal after a second.
        if frame is None or frame.f_globals is not vars(subprocess):
            raise LimitExceeded('cpuTime')

    limit_memory(MAX_PREDICTION_PROCESS_MIB)
    signal.signal(signal.SIGXCPU, interrupt)
    lower_limit(RLIMIT_CPU, cpu_seconds, cpu_seconds + KILL_DELAY_CPU_SECONDS)


def stop_interrupting() -> None:
    """Lets a prediction report the limit that it has reached. The kernel repeats its signal, and still kills it later."""
    signal.signal(signal.SIGXCPU, signal.SIG_IGN)


def get_cpu_limit_seconds() -> int:
    """Returns the CPU time that limit_prediction() has given to this process, or 0 if it has not been applied."""
    # The kernel raises the soft limit with each SIGXCPU.
    seconds = getrlimit(RLIMIT_CPU)[1] - KILL_DELAY_CPU_SECONDS
    return seconds if seconds in (MAX_PREDICTION_CPU_SECONDS, MAX_REQUEST_CPU_SECONDS) else 0
