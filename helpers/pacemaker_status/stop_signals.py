"""Reports the signals that end the helper to the main loop, which exits between two steps.

A handler that raised SystemExit could interrupt the module subprocess at any point. It could leave a lock held, so that
the helper never exits, or lose track of a crm_mon that has just started.
"""
import os
import signal

STOP_SIGNALS = signal.SIGTERM, signal.SIGINT, signal.SIGHUP


def catch_stop_signals() -> int:
    """Returns a file descriptor that becomes readable when one of the signals arrives."""
    read_end, write_end = os.pipe()
    for signal_number in STOP_SIGNALS:
        signal.signal(signal_number, lambda *_: os.write(write_end, b'\0'))
    return read_end


def release_stop_signals() -> None:
    """Lets the signals end a forked child, instead of its parent's main loop."""
    for signal_number in STOP_SIGNALS:
        signal.signal(signal_number, signal.SIG_DFL)
