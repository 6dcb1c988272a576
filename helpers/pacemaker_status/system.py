"""Access to processes and files, shared by the other modules."""
import os
import signal
import subprocess
from contextlib import suppress
from typing import Optional
from xml.etree.ElementTree import ParseError

# Errors that occur in normal operation: Pacemaker is stopped or frozen, or the output directory is full.
EXPECTED_ERRORS = (OSError, subprocess.SubprocessError, ParseError)


def run_tool(*command: str, stdin: Optional[bytes] = None, timeout_seconds: float = 5) -> bytes:
    """Runs a Pacemaker tool and returns its output. Without a timeout, the tools hang as long as a daemon is frozen."""
    return subprocess.run(
        command,
        input=stdin,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        timeout=timeout_seconds,
        check=True,
    ).stdout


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
