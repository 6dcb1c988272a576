"""Runs crm_verify after each change of the configuration, and publishes its errors in verification.xml.

The messages of crm_verify quote values from the CIB. So it gets a copy without the parameters of resources, nodes and
alerts, and any other value that a message quotes is masked.
"""
import os
import re
import subprocess
from contextlib import suppress
from time import time
from typing import List, Optional
from xml.etree.ElementTree import Element, SubElement, fromstring, tostring

from .cib_edits import ONLINE_NODE_STATE
from .failure_log import log_failure, log_recovery
from .system import EXPECTED_ERRORS, ToolFailed, publish_file, read_text

VERIFY_TIMEOUT_SECONDS = 60
# The exit status of crm_verify for a configuration with errors or warnings. Its XML output does not separate them either.
INVALID_CONFIGURATION_STATUS = 78
MAX_PUBLISHED_ERRORS = 20
MAX_ERROR_LENGTH = 300
# The file in the private directory that has the hash of the last verified configuration.
VERIFIED_DIGEST_FILE = 'verified'
# A crm_verify that hangs delays the next prediction, so a failure is not repeated after each one.
VERIFY_RETRY_SECONDS = 300

# A line has the log level, and before that the name of the reporting function in some releases.
LOGGED_LINE = re.compile(r'\s*(?:\(?\w+\)?\s+)?(crit|error|warning|notice|info): (.+)')
ERRORS_SUMMARY = 'Errors found during check'
WARNINGS_SUMMARY = 'Warnings found during check'
SCHEMA_ERROR = 'CIB did not pass schema validation'

# XML attributes with free text that Pacemaker only passes on.
FREE_TEXT_ATTRIBUTES = ('description', 'options', 'run-command')
# XML attributes that hold the value of an option or of a rule expression.
VALUE_ATTRIBUTES = ('value', 'start', 'end', 'target-value')
# Values that cannot be secret, and that also occur as ordinary words in messages.
HARMLESS_VALUE = re.compile(
    r'(?i)\s*|-?\d{1,3}|true|false|yes|no|on|off|st(art|opp)ed|(un)?promoted|master|slave|stop|ignore|block|fence|restart'
)


def build_cib_for_verification(xml: bytes) -> Element:
    """Returns the CIB without its version counters, and without anything that can hold a password."""
    root = fromstring(xml)
    root.attrib = {name: value for name, value in root.items() if name in ('validate-with', 'crm_feature_set')}
    root.attrib.update(admin_epoch='0', epoch='0', num_updates='0')
    # Without quorum, the scheduler would start no resource, and so read none of its operations.
    root.set('have-quorum', '1')
    for alerts in root.findall('configuration/alerts'):
        alerts.clear()
    parameters = set(root.iterfind('.//instance_attributes/nvpair'))
    parameter_ids = {pair.get('id') for pair in parameters} - {None}
    for element in list(root.iter()):
        element[:] = [child for child in element if child not in parameters and child.get('id-ref') not in parameter_ids]
        for name in FREE_TEXT_ATTRIBUTES:
            element.attrib.pop(name, None)
    # The failover prediction reports a missing fence device, so crm_verify need not.
    for resources in root.iterfind('configuration/resources'):
        SubElement(resources, 'primitive', {'id': 'corosync-exporter-placeholder', 'class': 'stonith', 'type': 'none'})
    return root


def mask_cib_values(text: str, root: Element) -> str:
    """Replaces each value of an option or a rule expression in a text with asterisks, unless it is an ID or a name."""
    names = {element.get(key) for element in root.iter() for key in ('id', 'uname', 'name')}
    values = {element.get(key, '') for element in root.iter() for key in VALUE_ATTRIBUTES}
    for value in sorted(values, key=len, reverse=True):
        if value in text and value not in names and not HARMLESS_VALUE.fullmatch(value):
            text = re.sub(rf'(?<![\w-]){re.escape(value)}(?![\w-])', '***', text)
    return text


def run_crm_verify(root: Element) -> Optional[List[str]]:
    """Returns the distinct errors that crm_verify reports, or None if that is unknown."""
    try:
        result = subprocess.run(
            ['crm_verify', '--xml-pipe', '--verbose'],
            input=tostring(root),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=VERIFY_TIMEOUT_SECONDS,
        )
    except EXPECTED_ERRORS as error:
        log_failure('verify the configuration', error)
        return None
    output = mask_cib_values(result.stdout.decode(errors='replace'), root)
    errors = parse_crm_verify(result.returncode, output)
    if errors is None:
        log_failure('verify the configuration', ToolFailed(result.returncode, result.args, stderr=output.encode()))
    return errors


def parse_crm_verify(exit_status: int, output: str) -> Optional[List[str]]:
    """Returns the distinct errors in a reply of crm_verify, or None if the reply is not understood."""
    if exit_status != INVALID_CONFIGURATION_STATUS:
        return [] if exit_status == 0 else None
    # The cluster has validated its CIB, so only the copy can be invalid. 3.0.0 makes that claim after any error, but
    # has another summary.
    if SCHEMA_ERROR in output and ERRORS_SUMMARY in output:
        return None
    errors, levels = [], set()
    for line in filter(str.strip, output.splitlines()):
        logged = LOGGED_LINE.match(line)
        if logged:
            levels.add(logged.group(1))
        if logged and logged.group(1) == 'error' and logged.group(2) != SCHEMA_ERROR:
            errors.append(logged.group(2))
        # 2.1.7 prints errors and warnings without a level. Only its summary tells whether there is an error among them.
        elif not logged and ERRORS_SUMMARY in output and ERRORS_SUMMARY not in line:
            errors.append(line.strip())
    # The summary of Pacemaker 3 differs between its releases, but each warning has a line with its level.
    has_only_warnings = WARNINGS_SUMMARY in output or 'warning' in levels and levels.isdisjoint({'crit', 'error'})
    return sorted(set(errors), key=errors.index) if errors or has_only_warnings else None


def copy_without_history(root: Element) -> Element:
    """Returns a shallow copy of a CIB in which all nodes have just joined.

    crm_verify skips the constraints without a status, and options such as on-fail without a node to run the operation.
    """
    copy = Element(root.tag, root.attrib)
    copy.extend(root.findall('configuration'))
    status = SubElement(copy, 'status')
    for node in root.iterfind('configuration/nodes/node'):
        if node.get('type') != 'remote':
            SubElement(status, 'node_state', ONLINE_NODE_STATE, id=node.get('id', ''), uname=node.get('uname', ''))
    return copy


def find_configuration_errors(root: Element) -> Optional[List[str]]:
    """Returns the errors that crm_verify reports both with and without the cluster's history, or None if that is unknown.

    With the history, it also reports failures of the running cluster. Without it, it rejects some constraints that
    Pacemaker does apply, such as those for the primitive inside a clone.
    """
    errors = run_crm_verify(root)
    if errors == []:
        return errors
    confirmed = run_crm_verify(copy_without_history(root))
    if not confirmed:
        return confirmed
    return None if errors is None else [error for error in errors if error in confirmed]


def publish_verification_if_changed(cib: bytes) -> None:
    """Writes verification.xml, unless this configuration has been verified already. The file is empty after a failure."""
    # Only a prediction loads OpenSSL, so that the long-running process stays small.
    from hashlib import sha256

    root = build_cib_for_verification(cib)
    digest = sha256(tostring(copy_without_history(root))).hexdigest()
    with suppress(FileNotFoundError):
        verified, age_seconds = read_text(VERIFIED_DIGEST_FILE), time() - os.path.getmtime(VERIFIED_DIGEST_FILE)
        if verified == digest or verified == f'{digest} unknown' and 0 <= age_seconds < VERIFY_RETRY_SECONDS:
            return
    errors = find_configuration_errors(root)
    if errors is not None:
        log_recovery('verify the configuration')
    result = Element('verification')
    result.extend([Element('error', message=error[:MAX_ERROR_LENGTH]) for error in (errors or [])[:MAX_PUBLISHED_ERRORS]])
    publish_file('verification.xml', b'' if errors is None else tostring(result) + b'\n')
    with open(VERIFIED_DIGEST_FILE, 'w') as file:
        file.write(f'{digest} unknown' if errors is None else digest)
