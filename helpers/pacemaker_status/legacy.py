"""Compatibility with exporters of older releases."""
import os
from contextlib import suppress

from .system import output_path


def remove_legacy_files() -> None:
    """Removes the prediction file of version 0.5. An exporter of that version would mistake it for a current one."""
    with suppress(FileNotFoundError):
        os.remove(output_path('failover.xml'))
