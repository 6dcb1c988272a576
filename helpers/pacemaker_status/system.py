"""Access to processes and files, shared by the other modules."""
import os
import signal
import subprocess
from contextlib import suppress
from functools import partial
from math import ceil
from resource import RLIMIT_CPU, RUSAGE_CHILDREN, getrusage
from typing import Optional
from xml.etree.ElementTree import ParseError

from .failure_log import summarize_tool_errors
from .limits import MAX_PREDICTION_PROCESS_MIB, LimitExceeded, get_cpu_limit_seconds, lower_limit

# Errors that occur in normal operation: Pacemaker is stopped or frozen, or the output directory is full.
EXPECTED_ERRORS = (OSError, subprocess.SubprocessError, ParseError)


class ToolFailed(subprocess.CalledProcessError):
    """A tool has exited with an error. The text includes the tool's message."""

    def __str__(self) -> str:
        return f'{self.cmd[0]} exited with status {self.returncode}: {summarize_tool_errors(self.stderr)}'


def run_tool(*command: str, stdin: Optional[bytes] = None, timeout_seconds: float = 5) -> bytes:
    """Runs a Pacemaker tool and returns its output. Without a timeout, the tools hang as long as a daemon is frozen.

    In a prediction, the tool gets the CPU time that is left, and LimitExceeded is raised if it reaches a limit.
    """
    limit_seconds = get_cpu_limit_seconds()
    is_limited, remaining_seconds = limit_seconds > 0, ceil(limit_seconds - used_cpu_seconds())
    if is_limited and remaining_seconds <= 0:
        raise LimitExceeded('cpuTime')
    result = subprocess.run(
        command,
        input=stdin,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        timeout=timeout_seconds,
        preexec_fn=partial(lower_limit, RLIMIT_CPU, remaining_seconds, remaining_seconds + 1) if is_limited else None,
    )
    if is_limited and result.returncode == -signal.SIGXCPU:
        raise LimitExceeded('cpuTime')
    # The tools have no common way to report a failed allocation, but a tool that fails near the limit has had one.
    if is_limited and result.returncode and getrusage(RUSAGE_CHILDREN).ru_maxrss > 0.8 * 1024 * MAX_PREDICTION_PROCESS_MIB:
        raise LimitExceeded('memory')
    if result.returncode:
        raise ToolFailed(result.returncode, command, output=result.stdout, stderr=result.stderr)
    return result.stdout


def read_text(path: str) -> str:
    """Reads a UTF-8 file, and replaces invalid bytes."""
    with open(path, encoding='utf-8', errors='replace') as file:
        return file.read()


def output_path(name: str) -> str:
    """Returns the path of a file in the output directory. The working directory is its private subdirectory."""
    return f'../{name}'


def publish_file(name: str, content: bytes) -> None:
    """Replaces a file in the output directory atomically, so that the exporter never reads a partial file."""
    with open(name, 'wb') as file:
        file.write(content)
    os.rename(name, output_path(name))


def used_cpu_seconds() -> float:
    """Returns the CPU time of this process and of its terminated children."""
    return sum(os.times()[:4])


def kill_process_group(group_id: int) -> None:
    """Kills a process group, if it still exists."""
    with suppress(ProcessLookupError):
        os.killpg(group_id, signal.SIGKILL)
