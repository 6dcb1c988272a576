"""Logs each distinct failure of a task once, and its recovery.

An empty file in the private directory marks a logged failure, because each prediction is a new process.
"""
import os
import sys
from contextlib import suppress
from zlib import crc32

MAX_MESSAGE_LINES = 3
MAX_MESSAGE_LENGTH = 400


def log_failure(task: str, reason: object) -> None:
    """Logs why a task, such as "read the CIB", has failed, unless it has done so since the task last succeeded."""
    marker = f'failed.{task}.{crc32(ascii(str(reason)).encode())}'
    if not os.path.exists(marker):
        print(f'Cannot {task}: {reason}', file=sys.stderr, flush=True)
        with suppress(OSError):
            open(marker, 'w').close()


def log_recovery(task: str) -> None:
    """Logs that a task has succeeded, if it had failed before."""
    markers = [name for name in os.listdir('.') if name.startswith(f'failed.{task}.')]
    if markers:
        print(f'Can {task} again', file=sys.stderr, flush=True)
    for marker in markers:
        os.remove(marker)


def summarize_tool_errors(output: bytes) -> str:
    """Returns the end of a tool's error output as one line. It omits quoted XML, which can contain passwords."""
    lines = [line.strip() for line in output.decode(errors='replace').splitlines() if '="' not in line]
    return '; '.join([*filter(None, lines)][-MAX_MESSAGE_LINES:])[:MAX_MESSAGE_LENGTH] or 'no message'
