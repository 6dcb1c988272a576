"""Publishes the state of DRBD on this node for corosync-exporter.

Usage: drbd-status [OUTPUT_DIRECTORY] [STATE_FILE] [PROC_DRBD]

The kernel reports this state to any user, so the helper needs no privileges. helpers/README.md specifies the output.
"""
import hashlib
import json
import os
import re
import subprocess
import sys
from contextlib import suppress
from time import monotonic, sleep, time
from typing import Any, Callable, Dict, Iterator, List, Optional, Set, Tuple

Json = Dict[str, Any]

# The number of the output format. helpers/README.md says when it increases.
FORMAT = 1
INTERVAL_SECONDS = 10
# The pause after a failed read. After the usual one, a single timeout could let the output expire.
RETRY_SECONDS = 2
SETTINGS_TTL_SECONDS = 60
MAX_MESSAGE_LENGTH = 400
# How long the state file remembers a replica that drbdsetup no longer lists, for example because its resource is down.
RETENTION_SECONDS = 90 * 86400
# From this length of the JSON, the output has a digest, with which the exporter avoids parsing an unchanged status.
MIN_DIGEST_LENGTH = 64 * 1024
# Values in the JSON that change with every write to a volume or with time, and say nothing about its state.
VOLATILE_VALUE = re.compile(
    r', "(?:read|written|al-writes|bm-writes|upper-pending|lower-pending|ap-in-flight|rs-in-flight|congested'
    r'|received|sent|pending|unacked|still)": \w+'
)

# Takes a peer out of this node's quorum calculation.
NO_REMOTE_READ_OPTION = re.compile(r'\sallow-remote-read\s+no;')
# Does the same, but only for an intentionally diskless peer.
NO_TIEBREAKER_OPTION = re.compile(r'\speer-tiebreaker\s+no;')
# The connection states of DRBD 8.4 in which the peer is not connected.
DISCONNECTED_STATES = (
    'Unconfigured StandAlone Disconnecting Unconnected Timeout BrokenPipe NetworkFailure ProtocolError TearDown'
    ' WFConnection WFReportParams'
).split()


class FailureLog:
    """Logs each distinct failure of a task once, and its recovery."""

    def __init__(self, task: str) -> None:
        self.task = task
        self.reasons: Set[str] = set()

    def log_failure(self, reason: str) -> None:
        """Logs a reason, unless it has done so since the task last succeeded."""
        if reason not in self.reasons:
            print(f'Cannot {self.task}: {reason}', file=sys.stderr, flush=True)
        self.reasons.add(reason)

    def log_recovery(self) -> None:
        """Logs that the task has succeeded, if it had failed before."""
        if self.reasons:
            print(f'Can {self.task} again', file=sys.stderr, flush=True)
        self.reasons.clear()


def run_drbdsetup(*arguments: str) -> str:
    """Returns the output of drbdsetup, with a timeout because it can hang in the kernel."""
    command = ['drbdsetup', *arguments]
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=5)
    if result.returncode:
        message = ' '.join(result.stderr.decode(errors='replace').split())[:MAX_MESSAGE_LENGTH] or 'no message'
        raise subprocess.SubprocessError(f'drbdsetup exited with status {result.returncode}: {message}')
    return result.stdout.decode()


def read_if_exists(path: str) -> str:
    """Returns the content of a file with invalid bytes replaced, or an empty string if the file does not exist."""
    with suppress(FileNotFoundError), open(path, encoding='utf-8', errors='replace') as file:
        return file.read()
    return ''


def overwrite(path: str, text: str) -> None:
    """Writes a file in place. An atomic rename is impossible, because the directory belongs to another user."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o640), 'w', encoding='utf-8') as file:
        file.write(text)
        file.truncate()


class SettingsCache:
    """Caches settings that rarely change, for a minute or until the list of resources or volumes changes."""

    def __init__(self, load: Callable[[], Json]) -> None:
        self.load = load
        self.names: List[str] = []
        self.expires_at = 0.0
        self.settings: Json = {}

    def get(self, names: List[str]) -> Json:
        """Returns the settings. `names` are the resources or volumes that exist now."""
        if names != self.names or monotonic() > self.expires_at:
            self.settings = self.load()
            self.names, self.expires_at = names, monotonic() + SETTINGS_TTL_SECONDS
        return self.settings


def read_quorum_settings() -> Json:
    """Returns the quorum settings of each DRBD 9 resource that has quorum enabled, by resource name."""
    settings = {}
    # Before drbd-utils 9.33, `show --json` printed invalid JSON in some cases.
    for name, text in re.findall(r'^resource "?(.*?)"? \{\n(.*?)^\}', run_drbdsetup('show'), re.M | re.S):
        options = dict(re.findall(r'^\s+(quorum\S*)\s+(\S+);', text, re.M))
        peers = re.findall(r'_peer_node_id (\d+);(.*?)(?=_peer_node_id|\Z)', text, re.S)
        if options.get('quorum', 'off') != 'off':
            settings[name] = {
                'needed': options['quorum'],
                'complete': options.get('quorum-minimum-redundancy', 'off'),
                'without': [int(node_id) for node_id, peer in peers if NO_REMOTE_READ_OPTION.search(peer)],
                'no_tiebreakers': [int(node_id) for node_id, peer in peers if NO_TIEBREAKER_OPTION.search(peer)],
            }
    return settings


def resolve_non_voting_peers(settings: Json, connections: List[Json]) -> Json:
    """Returns the quorum settings to publish, in which `without` lists every peer that has no vote."""
    clients = [
        peer['peer-node-id']
        for peer in connections
        if peer.get('peer-node-id') in settings['no_tiebreakers']
        and all(device.get('peer-client') for device in peer['peer_devices'])
    ]
    without = sorted({*settings['without'], *clients})
    return {'needed': settings['needed'], 'complete': settings['complete'], 'without': without}


def read_drbd9_status(quorum_cache: SettingsCache) -> List[Json]:
    """Returns the resources that `drbdsetup status --json` lists, with their quorum settings."""
    resources: List[Json] = json.loads(run_drbdsetup('status', '--json'))
    quorum_settings = quorum_cache.get([resource['name'] for resource in resources])
    for resource in resources:
        settings = quorum_settings.get(resource['name'])
        resource['votes'] = settings and resolve_non_voting_peers(settings, resource['connections'])
        for peer in resource['connections'] if resource['role'] == 'Primary' else []:
            for device in peer['peer_devices']:
                # After a reconnect, a primary can report a peer as Outdated for minutes, although its own counter shows
                # that the peer is in sync.
                if (device['replication-state'], device['out-of-sync']) == ('Established', 0):
                    device['peer-disk-state'] = device['peer-disk-state'].replace('Outdated', 'UpToDate')
    return resources


def read_drbd84_volumes() -> Json:
    """Returns the resource name, volume number and size of each DRBD 8.4 volume, by minor number."""
    status = run_drbdsetup('status', '--verbose', '--statistics')
    return {
        minor: (name, int(volume), int(size))
        for name, text in re.findall(r'^(\S+) (.*?)(?=^\S|\Z)', status, re.M | re.S)
        for volume, minor, size in re.findall(r'volume:(\d+) minor:(\d+).*?\bsize:(\d+)', text, re.S)
    }


def parse_drbd84_status(proc_drbd: str, volume_cache: SettingsCache) -> List[Json]:
    """Converts /proc/drbd of DRBD 8.4 to the JSON of DRBD 9. That file has no names, and there is always one peer."""
    resources: Dict[str, Json] = {}
    entries = re.split(r'\n *(?=\d+: cs:)', proc_drbd)[1:]
    volumes = volume_cache.get([entry.split(':')[0] for entry in entries])
    for entry in entries:
        minor, state = re.findall(r'(\d+): cs:(\w+)', entry)[0]
        name, volume, size = volumes.get(minor, (f'drbd{minor}', 0, 0))
        # A volume with neither disk nor connection has only "cs:", for example if its disk was missing when it started.
        states = re.search(r' ro:(\w+)/(\w+) ds:(\w+)/(\w+) . (\S+)', entry)
        role, peer_role, disk, peer_disk, flags = states.groups() if states else ('', '', 'Diskless', 'DUnknown', '')
        out_of_sync = int((re.findall(r' oos:(\d+)', entry) or [0])[0])
        peer: Json = {
            'name': 'peer',
            'connection-state': state if state in DISCONNECTED_STATES else 'Connected',
            'peer-role': peer_role,
            'peer_devices': [],
        }
        new_resource = {'name': name, 'role': role, 'votes': None, 'devices': [], 'connections': [peer]}
        resource = resources.setdefault(name, new_resource)
        resource['suspended'] = flags.startswith('s')
        resource['devices'].append({'volume': volume, 'minor': int(minor), 'disk-state': disk})
        resource['connections'][0]['peer_devices'].append(
            {
                'volume': volume,
                'replication-state': state,
                'peer-disk-state': peer_disk,
                'resync-suspended': 'user' if 'u' in flags else 'peer' if 'p' in flags else 'no',
                'out-of-sync': out_of_sync,
                # DRBD's own "sync'ed" is the progress of the current resync only, and is missing while that is paused.
                'percent-in-sync': 100 * (1 - out_of_sync / (size or out_of_sync or 1)),
            }
        )
    return list(resources.values())


class StatusReader:
    """Reads the resources from DRBD 8.4 or 9, whichever is loaded."""

    def __init__(self, proc_path: str) -> None:
        self.proc_path = proc_path
        self.volume_cache = SettingsCache(read_drbd84_volumes)
        self.quorum_cache = SettingsCache(read_quorum_settings)

    def read(self) -> Optional[List[Json]]:
        """Returns the resources, or None if the kernel module is not loaded. Raises an error if they are unknown."""
        proc_drbd = read_if_exists(self.proc_path)
        # Running drbdsetup would load the module.
        if not proc_drbd:
            return None
        if proc_drbd.startswith('version: 8'):
            return parse_drbd84_status(proc_drbd, self.volume_cache)
        return read_drbd9_status(self.quorum_cache)


def list_replicas(resources: List[Json]) -> Iterator[Tuple[str, str, Json]]:
    """Yields the key, disk state and JSON object of each replica, except for intentionally diskless clients.

    The key is "RESOURCE VOLUME NODE", with "-" for this node.
    """
    for resource in resources:
        for device in resource['devices']:
            if not device.get('client'):
                yield f"{resource['name']} {device['volume']} -", device['disk-state'], device
        for peer in resource['connections']:
            for device in peer['peer_devices']:
                if not device.get('peer-client'):
                    yield f"{resource['name']} {device['volume']} {peer['name']}", device['peer-disk-state'], device


class ReplicaHistory:
    """Tracks since when each replica has not been UpToDate, and for how long its resync has made no progress.

    The first of these is kept in a state file, so that it survives a reboot. While that file cannot be read or written,
    tracking continues in memory.
    """

    def __init__(self, state_path: str) -> None:
        self.state_path = state_path
        self.is_loaded = False
        # The content of the state file, or None if it is unknown.
        self.saved_text: Optional[str] = None
        self.read_log, self.write_log = FailureLog('read the state file'), FailureLog('write the state file')
        # Unix times, by replica key.
        self.stale_since: Dict[str, int] = {}
        # The out-of-sync counter and the monotonic time of its last change, by replica key.
        self.progress: Dict[str, Tuple[int, float]] = {}

    def load(self) -> None:
        """Reads the state file, unless that has already succeeded. Skips invalid lines."""
        if self.is_loaded:
            return
        try:
            self.saved_text = read_if_exists(self.state_path)
        except OSError as error:
            self.read_log.log_failure(f'{error}. The age of stale replicas may be too low.')
            return
        self.read_log.log_recovery()
        self.is_loaded = True
        for since, key in re.findall(r'^since ([0-9]{1,12}) (.*)$', self.saved_text, re.M):
            self.stale_since[key] = int(since)

    def annotate(self, resources: List[Json], now: int) -> None:
        """Records the current state, and adds the keys "still" and "since" to the replicas."""
        listed = set()
        for key, disk_state, device in list_replicas(resources):
            listed.add(key)
            out_of_sync = device.get('out-of-sync', 0)
            # The time that a resync has waited for its turn must not count against it when it resumes.
            is_paused = device.get('replication-state', '').startswith('Paused')
            if is_paused or key not in self.progress or self.progress[key][0] != out_of_sync:
                self.progress[key] = out_of_sync, monotonic()
            device['still'] = int(monotonic() - self.progress[key][1])
            if disk_state == 'UpToDate':
                self.stale_since.pop(key, None)
            else:
                device['since'] = self.stale_since.setdefault(key, now)
        self.stale_since = {
            key: since for key, since in self.stale_since.items() if key in listed or now - since < RETENTION_SECONDS
        }

    def serialize(self) -> str:
        """Returns the content of the state file."""
        return ''.join(f'since {since} {key}\n' for key, since in sorted(self.stale_since.items()))

    def save(self) -> None:
        """Writes the state file, if its content has changed. A file that could not be read is never overwritten."""
        text = self.serialize()
        if not self.is_loaded or text == self.saved_text:
            return
        try:
            overwrite(self.state_path, text)
            self.saved_text = text
            self.write_log.log_recovery()
        except OSError as error:
            # The write may have been partial.
            self.saved_text = None
            self.write_log.log_failure(f'{error}. The age of stale replicas will be lost on restart.')


def format_digest_line(resources: List[Json], resources_json: str) -> str:
    """Returns a line with a hash of the status without its I/O counters, or an empty string if the status is small."""
    if len(resources_json) < MIN_DIGEST_LENGTH:
        return ''
    # The exporter reports a resync as stalled once it has made no progress for some minutes.
    idle_minutes = [
        device['still'] // 60
        for _, _, device in list_replicas(resources)
        if device.get('out-of-sync') and device['replication-state'] not in ('Off', 'Established')
    ]
    stable_text = f"{VOLATILE_VALUE.sub('', resources_json)}{idle_minutes}"
    return f'digest {hashlib.sha256(stable_text.encode()).hexdigest()}\n'


def main(
    output_directory: str = '/run/corosync-exporter',
    state_path: str = '/var/lib/corosync-exporter/drbd',
    proc_path: str = '/proc/drbd',
) -> None:
    """Writes the output file every ten seconds."""
    reader, history = StatusReader(proc_path), ReplicaHistory(state_path)
    failures, log = 0, FailureLog('read the status of DRBD')
    while True:
        now = int(time())
        try:
            resources, failures = reader.read(), 0
        except (OSError, ValueError, subprocess.SubprocessError) as error:
            resources, failures = None, failures + 1
            # The position of a syntax error moves with the I/O counters.
            log.log_failure(f'invalid JSON: {error.msg}' if isinstance(error, json.JSONDecodeError) else str(error))
        # Without a status, the file is left alone, and the exporter notices its age.
        if resources is not None:
            log.log_recovery()
            history.load()
            history.annotate(resources, now)
            history.save()
            text = json.dumps(resources)
            digest_line = format_digest_line(resources, text)
            overwrite(f'{output_directory}/drbd', f'{now}\nformat {FORMAT}\n{text}\n==> {now}\n{digest_line}')
        sleep(RETRY_SECONDS if failures == 1 else INTERVAL_SECONDS)


if __name__ == '__main__':
    main(*sys.argv[1:4])
