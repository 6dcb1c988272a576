"""Reads sbd's configuration file, and publishes its timeouts in sbd.xml."""
import os
import re
from contextlib import suppress
from typing import Dict, List, Optional
from xml.etree.ElementTree import Element, tostring

from .failure_log import log_failure, log_recovery
from .system import publish_file, read_text

SBD_CONFIG_PATHS = ('/etc/sysconfig/sbd', '/etc/default/sbd')
SBD_PID_FILE = '/run/sbd.pid'


def read_sbd_variables() -> Dict[str, str]:
    """Returns the variables in sbd's configuration file. If there are two files, one that lists devices is preferred.

    Raises OSError if a file exists, but cannot be read.
    """
    files = []
    for path in SBD_CONFIG_PATHS:
        with suppress(FileNotFoundError):
            files.append(dict(re.findall(r'^ *(\w+)=["\']?([^"\'\n]*)', read_text(path), re.MULTILINE)))
    return next(filter(list_sbd_devices, files), files[0] if files else {})


def list_sbd_devices(variables: Dict[str, str]) -> List[str]:
    """Returns the device paths in the variables of sbd's configuration file."""
    devices = variables.get('SBD_DEVICE', '').replace(';', ' ').split()
    return devices + re.findall(r'(?:^| )-d *(\S+)', variables.get('SBD_OPTS', ''))


def format_sbd_timeouts(variables: Dict[str, str]) -> bytes:
    """Returns the content of sbd.xml. A value that is not a duration is omitted."""
    element = Element('sbd', devices=str(len(list_sbd_devices(variables))))
    for variable, attribute in (('SBD_WATCHDOG_TIMEOUT', 'watchdog-timeout'), ('SBD_DELAY_START', 'delay-start')):
        value = variables.get(variable, '').strip()
        if re.fullmatch(r'\d{1,9}[a-z]{0,4}', value):
            element.set(attribute, value)
    # The option -1 overrides SBD_WATCHDOG_TIMEOUT in sbd, but not in Pacemaker.
    if re.search(r'(?:^| )-1', variables.get('SBD_OPTS', '')):
        element.attrib.pop('watchdog-timeout', None)
    content: bytes = tostring(element)
    return content + b'\n'


class SbdTimeoutPublisher:
    """Keeps sbd.xml in line with sbd's configuration file, while sbd runs on this node."""

    def __init__(self) -> None:
        self.published_variables: Optional[Dict[str, str]] = None
        self.failed_reads = 0

    def update(self) -> None:
        """Writes the file if sbd's configuration has changed, and empties it after two failed reads in a row."""
        try:
            variables = read_sbd_variables() if os.path.exists(SBD_PID_FILE) else {}
        except OSError as error:
            log_failure("read sbd's configuration", error)
            self.failed_reads += 1
            if self.failed_reads == 2:
                self.published_variables = None
                publish_file('sbd.xml', b'')
            return
        if self.failed_reads:
            log_recovery("read sbd's configuration")
        self.failed_reads = 0
        if variables != self.published_variables:
            publish_file('sbd.xml', format_sbd_timeouts(variables))
            self.published_variables = variables
