"""Publishes Pacemaker's status, redacted configuration and failover predictions for corosync-exporter.

Usage: pacemaker-status [OUTPUT_DIRECTORY]

The exporter has no access to Pacemaker, because any client of Pacemaker can fence nodes. helpers/README.md specifies the
output files.
"""
import os
import shutil
import sys
from contextlib import suppress
from select import select
from time import monotonic

from .crm_mon import CrmMonStream
from .failure_log import log_failure
from .limits import MAX_PROCESS_MIB, limit_memory
from .liveness import PacemakerDaemons, SbdWatchers
from .prediction import Predictor
from .refresh import RefreshSocket
from .saved_cib import SavedCibPublisher
from .sbd_config import SbdTimeoutPublisher
from .status import StatusPublisher
from .stop_signals import catch_stop_signals
from .system import EXPECTED_ERRORS, output_path, publish_file

# The number of the output format. helpers/README.md says when it increases.
FORMAT = 1
# Iterations of the main loop can be milliseconds apart, which is too short to see that a daemon has been scheduled.
MIN_LIVENESS_INTERVAL_SECONDS = 5


class MainLoop:
    """The long-running state of the helper, and the steps of one iteration."""

    def __init__(self) -> None:
        self.daemons = PacemakerDaemons()
        self.sbd = SbdWatchers()
        self.sbd_timeouts = SbdTimeoutPublisher()
        self.saved_cib = SavedCibPublisher()
        self.status = StatusPublisher()
        self.crm_mon = CrmMonStream()
        self.refresh = RefreshSocket()
        self.predictor = Predictor(self.status)
        self.liveness_content = ''
        self.stop_descriptor = catch_stop_signals()

    def run(self) -> None:
        """Runs until a signal or an unexpected error ends the process."""
        next_liveness_check = 0.0
        try:
            while True:
                if monotonic() >= next_liveness_check:
                    next_liveness_check = monotonic() + MIN_LIVENESS_INTERVAL_SECONDS
                    self.check_liveness()
                if monotonic() >= self.crm_mon.restart_at:
                    self.crm_mon.start()
                try:
                    self.handle_next_event()
                    if not self.status.publish_configuration_if_due():
                        self.crm_mon.schedule_retry()
                except EOFError:
                    self.status.invalidate()
                except EXPECTED_ERRORS as error:
                    log_failure('publish the status', error)
                    self.status.invalidate()
                    self.crm_mon.schedule_retry()
                self.predictor.start_if_due()
        finally:
            self.crm_mon.stop()
            self.predictor.stop()

    def check_liveness(self) -> None:
        """Notices restarts of Pacemaker, and writes the file `alive` unless a daemon is frozen."""
        if self.daemons.update():
            # The published status came from the previous daemons.
            self.status.invalidate()
            if self.daemons.controller_pid:
                self.crm_mon.restart_at = 0
                # Predictions that failed while the previous controller was stopping must not delay the next one.
                self.predictor.reset_rate_limit()
        else:
            self.crm_mon.log_if_silent()
            self.crm_mon.restart_if_outdated()
        # The directory can be full, and a daemon can exit at any time.
        with suppress(OSError):
            self.sbd_timeouts.update()
            self.saved_cib.update(has_status=bool(self.status.inputs))
            device_lines = self.sbd.check_devices()
            if self.daemons.are_responsive():
                self.confirm_liveness('\n'.join([self.daemons.controller_pid, *device_lines, '']))

    def confirm_liveness(self, content: str) -> None:
        """Renews the modification time of the file `alive`, and its content if that has changed."""
        # While the status is unknown, the directory may be full, and hold an old status. Writing then fails, as it should.
        if content == self.liveness_content and self.status.inputs:
            with suppress(FileNotFoundError):
                return os.utime(output_path('alive'))
        publish_file('alive', content.encode())
        self.liveness_content = content

    def handle_next_event(self) -> None:
        """Waits for a signal, a refresh request or output of crm_mon, at most until a prediction or a read is due."""
        descriptors = [self.stop_descriptor, *self.crm_mon.get_descriptors(), *self.refresh.get_descriptors()]
        timeout_seconds = min(self.predictor.get_idle_seconds(), max(0.0, self.status.read_due_at - monotonic()))
        readable = select(descriptors, [], [], timeout_seconds)[0]
        if self.stop_descriptor in readable:
            sys.exit()
        self.crm_mon.reap_launcher()
        if self.refresh.listener.fileno() in readable:
            if self.refresh.accept():
                # Only the first report of a new crm_mon is certain to be current.
                self.crm_mon.start(self.crm_mon.omits_history)
            return
        report = self.crm_mon.read_report() if readable else None
        if report is None:
            return
        is_requested = self.refresh.client is not None
        if self.status.update(report, is_requested):
            if is_requested:
                self.predictor.request_proof()
            self.refresh.reply()
        else:
            self.crm_mon.schedule_retry()


def enter_private_directory(output_directory: str) -> None:
    """Creates an empty working directory that the exporter cannot read.

    Pacemaker's tools leave copies of the CIB there, which contain the passwords of fence devices.
    """
    private_directory = os.path.join(os.path.abspath(output_directory), 'private')
    os.environ['CIB_shadow_dir'] = private_directory
    shutil.rmtree(private_directory, ignore_errors=True)
    os.mkdir(private_directory, 0o700)
    os.chdir(private_directory)


def main(output_directory: str = '/run/corosync-exporter') -> None:
    """Prepares the output directory and runs the main loop."""
    os.umask(0o027)
    limit_memory(MAX_PROCESS_MIB)
    # Pacemaker's tools print some dates with localized names and without a time zone.
    os.environ.update(LC_ALL='C', TZ='UTC')
    enter_private_directory(output_directory)
    # It comes first, because the exporter takes files without it for those of release 2.0.0.
    publish_file('format.xml', b'<format number="%d" />\n' % FORMAT)
    # An earlier run may have left predictions with a generation that this run will use again.
    for name in ('reasons.xml', 'losses.xml'):
        publish_file(name, b'')
    # An earlier run may have left errors of another configuration.
    publish_file('verification.xml', b'')
    MainLoop().run()


if __name__ == '__main__':
    main(*sys.argv[1:2])
