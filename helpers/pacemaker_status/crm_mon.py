"""Runs crm_mon as a daemon and reads its status reports."""
import os
import re
import subprocess
from contextlib import suppress
from time import monotonic
from typing import List, Optional

from .failure_log import log_failure, log_recovery
from .system import EXPECTED_ERRORS, kill_process_group, run_tool

BASE_SECTIONS = 'summary,options,nodes,resources,attributes,bans,tickets,failures,fencing,times'
# These sections can crash crm_mon 2.1.0 to 2.1.8.
HISTORY_SECTIONS = 'failcounts,operations'
END_OF_REPORT = b'</pacemaker-result>\n'

RETRY_SECONDS = 30
MAX_LIFETIME_SECONDS = 3600


def log_missing_report() -> None:
    """Logs why crm_mon does not report. As a daemon it discards its errors, so this runs it once in the foreground."""
    try:
        run_tool('crm_mon', '--one-shot')
    except EXPECTED_ERRORS as error:
        return log_failure('read the status', error)
    log_failure('read the status', 'crm_mon works with --one-shot, but does not report with --daemonize')


def query_cib_version() -> List[bytes]:
    """Returns the counters that increase with each change of the CIB, or nothing if Pacemaker does not answer."""
    try:
        root = run_tool('cibadmin', '--query', '--xpath=/cib', '--no-children')
    except EXPECTED_ERRORS:
        return []
    return re.findall(b' (?:admin_epoch|epoch|num_updates)="[0-9]*"', root)


class CrmMonStream:
    """A crm_mon process that writes the complete status to a pipe after each change.

    crm_mon batches changes, so a report can be up to twenty seconds late. The first report after a start is current.

    crm_mon first reads the CIB, and then subscribes to its changes. It misses a change between these steps until the next
    one, so it is restarted if the CIB has changed during its start, and not since.
    """

    def __init__(self) -> None:
        usage = run_tool('crm_mon', '--help-all')
        # Pacemaker 2.0.3 always writes all sections.
        self.can_select_sections = b'--exclude' in usage
        # Pacemaker 3.0.2 no longer has this option.
        self.pid_file_options = ['--pid-file', 'pid'] if b'--pid-file' in usage else []
        # Before 2.1.0, crm_mon always exits after one report.
        self.reports_changes = b'Pacemaker 2.0.' not in run_tool('crm_mon', '--version')
        self.process: Optional['subprocess.Popen[bytes]'] = None
        self.pipe = -1
        self.partial_report = bytearray()
        self.omits_history = False
        self.has_reported = False
        self.is_silence_logged = False
        # The version of the CIB before crm_mon started, and then at its first report.
        self.cib_version: List[bytes] = []
        self.may_have_missed_change = False
        # Both are monotonic times.
        self.started_at = 0.0
        self.restart_at = 0.0

    def start(self, omit_history: bool = False) -> None:
        """Starts a new crm_mon, and stops the previous one."""
        self.stop()
        with suppress(FileNotFoundError):
            os.remove('pid')
        sections = BASE_SECTIONS if omit_history else f'{BASE_SECTIONS},{HISTORY_SECTIONS}'
        command = ['crm_mon', '--daemonize', *self.pid_file_options, '--interval=1', '--inactive', '--fence-history=2']
        if self.can_select_sections:
            command += ['--exclude=all', f'--include={sections}']
        self.cib_version = query_cib_version() if self.reports_changes else []
        self.may_have_missed_change = False
        self.pipe, write_end = os.pipe()
        self.process = subprocess.Popen(
            [*command, '--output-as=xml', f'--output-to=/dev/fd/{write_end}'],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            pass_fds=[write_end],
            # The daemon is not a child of this process, but it remains in the new process group.
            start_new_session=True,
        )
        os.close(write_end)
        self.partial_report, self.omits_history, self.has_reported = bytearray(), omit_history, False
        self.started_at, self.is_silence_logged = monotonic(), False
        self.restart_at = self.started_at + MAX_LIFETIME_SECONDS

    def stop(self) -> None:
        """Kills crm_mon, if it is running."""
        if self.process:
            kill_process_group(self.process.pid)
            self.process.wait()
            os.close(self.pipe)
            self.process = None

    def schedule_retry(self) -> None:
        """Schedules a restart, which produces a new report even if the cluster does not change."""
        self.restart_at = monotonic() + RETRY_SECONDS

    def restart_if_outdated(self) -> None:
        """Schedules a restart if crm_mon may have missed the last change of the CIB."""
        if self.process and self.may_have_missed_change and query_cib_version() == self.cib_version:
            self.restart_at = 0
        self.may_have_missed_change = False

    def get_descriptors(self) -> List[int]:
        """Returns the file descriptors that become readable when read_report() has work to do."""
        return [self.pipe] if self.process else []

    def reap_launcher(self) -> None:
        """Collects the exit status of the process that forked the daemon, which exits immediately."""
        if self.process:
            self.process.poll()

    def log_if_silent(self) -> None:
        """Logs that the first report is overdue. A crm_mon that cannot connect keeps trying instead of exiting."""
        is_overdue = self.process and not self.has_reported and monotonic() >= self.started_at + RETRY_SECONDS
        if is_overdue and not self.is_silence_logged:
            self.is_silence_logged = True
            log_missing_report()

    def read_report(self) -> Optional[bytes]:
        """Reads from the pipe, and returns the newest complete report, if there is one.

        Raises EOFError if crm_mon has exited without any report.
        """
        chunk = os.read(self.pipe, 1 << 20)
        if not chunk:
            self.stop()
            self.restart_at = self.started_at + RETRY_SECONDS
            if self.has_reported:
                return None
            if self.omits_history:
                log_missing_report()
            else:
                self.start(omit_history=True)
            raise EOFError
        self.partial_report += chunk
        # A large report arrives in hundreds of chunks, so only the new part is searched.
        if END_OF_REPORT not in self.partial_report[-len(chunk) - len(END_OF_REPORT):]:
            return None
        *bodies, self.partial_report = self.partial_report.split(END_OF_REPORT)
        # Reports are empty while Pacemaker starts, and so is the last report of crm_mon 2.0.
        reports = [bytes(body) + END_OF_REPORT for body in bodies if b'<node ' in body]
        if not reports:
            return None
        if self.reports_changes and not self.has_reported:
            before, self.cib_version = self.cib_version, query_cib_version()
            self.may_have_missed_change = before != self.cib_version
        self.has_reported = True
        log_recovery('read the status')
        return reports[-1]
