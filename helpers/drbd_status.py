# Writes what DRBD on this node knows for corosync-exporter: drbd-status [FOLDER] [MEMORY] [PROC]
#   the time
#   since TIME RESOURCE VOLUME NODE   for exporters before version 0.6.0; "-" is this node
#   what `drbdsetup status --json` of DRBD 9 says, or the same about DRBD 8.4, and more:
#     "since"  when a copy was up to date for the last time. The file MEMORY keeps that while the node is off
#     "still"  for how many seconds the difference to another copy has not changed
#     "votes"  which nodes a resource needs, if DRBD decides that
#   ==> the same time, so the exporter knows that the file is complete
# The kernel answers everybody, so this needs no privileges.
import json
import os
import re
import subprocess
import sys
from contextlib import suppress
from time import monotonic, sleep, time
from typing import Any, Callable, Dict, Iterator, List, Tuple

Json = Dict[str, Any]

KEEP = 90 * 86400


def ask(*options: str) -> str:
    """What drbdsetup says. It can hang in the kernel."""
    command = ['drbdsetup', *options]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, timeout=5, check=True)
    return done.stdout.decode()


def read(path: str) -> str:
    with suppress(FileNotFoundError), open(path, encoding='utf-8') as file:
        return file.read()
    return ''


def write(path: str, text: str) -> None:
    """Into the file that is there: the folder belongs to somebody else."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o640), 'w', encoding='utf-8') as file:
        file.write(text)
        file.truncate()


class Settings:
    """What seldom changes. Asked each minute, and when there is something new."""

    def __init__(self, learn: Callable[[], Json]) -> None:
        self.learn = learn
        self.about: List[str] = []
        self.until = 0.0
        self.known: Json = {}

    def of(self, about: List[str]) -> Json:
        if about != self.about or monotonic() > self.until:
            self.known = self.learn()
            self.about, self.until = about, monotonic() + 60
        return self.known


NO_VOTE = re.compile(r'\s(peer-tiebreaker|allow-remote-read)\s+no;')


def votes() -> Json:
    """The quorum that DRBD 9 can have, by resource. Before drbd-utils 9.33, `show --json` was no JSON in some cases."""
    found = {}
    for name, text in re.findall(r'^resource "?(.*?)"? \{\n(.*?)^\}', ask('show'), re.M | re.S):
        options = dict(re.findall(r'^\s+(quorum\S*)\s+(\S+);', text, re.M))
        peers = re.findall(r'_peer_node_id (\d+);(.*?)(?=_peer_node_id|\Z)', text, re.S)
        if options.get('quorum', 'off') != 'off':
            found[name] = {
                'needed': options['quorum'],
                'complete': options.get('quorum-minimum-redundancy', 'off'),
                'without': [int(id) for id, peer in peers if NO_VOTE.search(peer)],
            }
    return found


def status(settings: Settings) -> List[Json]:
    resources: List[Json] = json.loads(ask('status', '--json'))
    known = settings.of([resource['name'] for resource in resources])
    for resource in resources:
        resource['votes'] = known.get(resource['name'])
        for peer in resource['connections'] if resource['role'] == 'Primary' else []:
            for device in peer['peer_devices']:
                # After a reconnect, DRBD 9 can call a copy outdated for minutes that lacks nothing. It knows better.
                if (device['replication-state'], device['out-of-sync']) == ('Established', 0):
                    device['peer-disk-state'] = device['peer-disk-state'].replace('Outdated', 'UpToDate')
    return resources


def volumes() -> Json:
    """The name, the number and the size of each volume of DRBD 8.4, by its minor number."""
    return {
        minor: (name, int(volume), int(size))
        for name, text in re.findall(r'^(\S+) (.*?)(?=^\S|\Z)', ask('status', '--verbose', '--statistics'), re.M | re.S)
        for volume, minor, size in re.findall(r'volume:(\d+) minor:(\d+).*?\bsize:(\d+)', text, re.S)
    }


# What DRBD 8.4 calls a connection while there is none.
LOST = (
    'Unconfigured StandAlone Disconnecting Unconnected Timeout BrokenPipe NetworkFailure ProtocolError TearDown'
    ' WFConnection WFReportParams'
).split()


def status_84(text: str, settings: Settings) -> List[Json]:
    """DRBD 8.4 has a text without names, and two nodes."""
    found: Dict[str, Json] = {}
    lines = re.split(r'\n *(?=\d+: cs:)', text)[1:]
    known = settings.of([line.split(':')[0] for line in lines])
    for line in lines:
        minor, state = re.findall(r'(\d+): cs:(\w+)', line)[0]
        name, volume, size = known.get(minor, (f'drbd{minor}', 0, 0))
        # A volume without disk and connection has no more than that, such as after a start at which the disk was missing.
        states = re.search(r' ro:(\w+)/(\w+) ds:(\w+)/(\w+) . (\S+)', line)
        role, peer_role, disk, peer_disk, flags = states.groups() if states else ('', '', 'Diskless', 'DUnknown', '')
        missing = int((re.findall(r' oos:(\d+)', line) or [0])[0])
        peer: Json = {
            'name': 'peer',
            'connection-state': state if state in LOST else 'Connected',
            'peer-role': peer_role,
            'peer_devices': [],
        }
        new = {'name': name, 'role': role, 'votes': None, 'devices': [], 'connections': [peer]}
        resource = found.setdefault(name, new)
        resource['suspended'] = flags.startswith('s')
        resource['devices'].append({'volume': volume, 'minor': int(minor), 'disk-state': disk})
        resource['connections'][0]['peer_devices'].append(
            {
                'volume': volume,
                'replication-state': state,
                'peer-disk-state': peer_disk,
                'resync-suspended': 'user' if 'u' in flags else 'peer' if 'p' in flags else 'no',
                'out-of-sync': missing,
                # "sync'ed" is the part of what this copying has to do, and not there during a pause.
                'percent-in-sync': 100 * (1 - missing / (size or missing or 1)),
            }
        )
    return list(found.values())


def copies(resources: List[Json]) -> Iterator[Tuple[str, str, Json]]:
    """Each with its disk. Clients have none on purpose."""
    for resource in resources:
        for device in resource['devices']:
            if not device.get('client'):
                yield f"{resource['name']} {device['volume']} -", device['disk-state'], device
        for peer in resource['connections']:
            for device in peer['peer_devices']:
                if not device.get('peer-client'):
                    yield f"{resource['name']} {device['volume']} {peer['name']}", device['peer-disk-state'], device


def main(
    folder: str = '/run/corosync-exporter',
    memory: str = '/var/lib/corosync-exporter/drbd',
    proc: str = '/proc/drbd',
) -> None:
    settings = Settings(volumes), Settings(votes)
    differences: Dict[str, Tuple[int, float]] = {}
    before = read(memory)
    since = {copy: int(date) for date, copy in re.findall(r'^since (\d+) (.*)$', before, re.M)}
    while True:
        now = int(time())
        # drbdsetup would load the module.
        module = read(proc)
        resources = None
        # Without an answer, the file becomes too old.
        with suppress(OSError, ValueError, subprocess.SubprocessError):
            if module:
                resources = status_84(module, settings[0]) if module.startswith('version: 8') else status(settings[1])
        if resources is not None:
            seen = set()
            for copy, disk, device in copies(resources):
                seen.add(copy)
                difference = device.get('out-of-sync', 0)
                if differences.get(copy, (-1,))[0] != difference:
                    differences[copy] = difference, monotonic()
                device['still'] = int(monotonic() - differences[copy][1])
                if disk == 'UpToDate':
                    since.pop(copy, None)
                else:
                    device['since'] = since.setdefault(copy, now)
            # Those of a resource that is stopped stay.
            since = {copy: date for copy, date in since.items() if copy in seen or now - date < KEEP}
            after = ''.join(f'since {date} {copy}\n' for copy, date in sorted(since.items()))
            if after != before:
                write(memory, after)
            before = after
            write(f'{folder}/drbd', f'{now}\n{after}{json.dumps(resources)}\n==> {now}\n')
        sleep(10)


if __name__ == '__main__':
    main(*sys.argv[1:4])
