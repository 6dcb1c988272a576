# Writes what Proxmox VE knows about its guests for corosync-exporter, which may not read /etc/pve:
# proxmox-status [FOLDER] [PVE] [REPLICATION]
# Only what is picked below can be read: no notes, passwords, keys or names of guests and files, and of a guest only what
# can keep it on its node. It is one process that starts no other.
import json
import os
import re
import sys
from contextlib import suppress
from time import sleep, time
from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple

Json = Dict[str, Any]


def read(path: str) -> str:
    """Open for a moment only: if the HA manager replaces a file that is open, all nodes have to write. Only .rrd can be
    larger than 1 MiB."""
    file = os.open(path, os.O_RDONLY)
    try:
        return os.read(file, 1 << 23).decode(errors='surrogateescape')
    finally:
        os.close(file)


def parse(text: str) -> Json:
    with suppress(ValueError):
        found = json.loads(text)
        if isinstance(found, dict):
            return found
    return {}


class Pve:
    """The files in /etc/pve."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        self.versions: Json = {}
        self.kept: Dict[str, Tuple[object, str]] = {}
        self.written: Dict[str, Tuple[int, int]] = {}

    def content(self, name: str) -> str:
        with suppress(OSError):
            return read(f'{self.folder}/{name}')
        return ''

    def current(self, name: str, pick: Callable[[str], str], version: object = None) -> str:
        """Reads a file again if pmxcfs has counted a change. So it seldom looks for one that is missing, which hangs
        while Corosync does."""
        version = version or self.versions.get(name)
        key = version and (self.versions.get('starttime'), version)
        if not key or self.kept.get(name, ('',))[0] != key:
            # Proxmox VE accepts the line ends of Windows.
            self.kept[name] = key, pick(self.content(name).replace('\r\n', '\n'))
        return self.kept[name][1]

    def status(self, name: str, quorate: bool) -> str:
        """That of a daemon. Its time becomes that of the change here, because the clock of another node can be wrong."""
        text, now = self.content(name), int(time())
        status = parse(text)
        stamp = status.get('timestamp')
        if not isinstance(stamp, int):
            return text
        last, seen = self.written.get(name, (stamp, min(stamp, now)))
        # Without quorum, nobody can write it.
        if last != stamp or not quorate:
            seen = now
        self.written[name] = stamp, seen
        return json.dumps({**status, 'results': {}, 'timestamp': seen}, sort_keys=True)


SETTING = '(?:state|group|max_relocate|nodes|restricted|resources|affinity|strict|disable|shared|target)'
SECTION = re.compile(rf'^([^\s#=]\S*(?: +\S+)? *$|[ \t]+{SETTING}(?!\S).*|\tmap [^,\n]+)', re.M)


def sections(text: str) -> str:
    """Such as "vm: 100", and the settings that matter, such as "state started"."""
    return '\n'.join(SECTION.findall(re.sub(r'^\s+map .*?(?=node=)', '\tmap ', text, flags=re.M)))


def server(text: str) -> str:
    """That of the quorum device. It can be a guest of this cluster."""
    found = re.search(r'\bdevice\s*\{.*?^\s*host:\s*(\S+)', text, re.M | re.S)
    return found.group(1) if found else ''


NEED = re.compile(
    r'^(lock|rootfs|hookscript|cicustom'
    r'|(?:hostpci|usb|virtiofs|dev|serial|parallel|ide|sata|scsi|virtio|efidisk|tpmstate|mp)\d+): *(.*)',
    re.M,
)
# Another way to give folders and devices to a container.
MOUNT = re.compile(r'^(lxc\.mount\.entry)(?::|\s*=)\s*(/\S+)(?!.*optional)', re.M)
# Every machine has these folders and devices.
COMMON = re.compile(
    r'/(?:dev/(?:cuse|dri|fuse|kvm|loop-control|net|null|ppp|shm|u?random|uhid|uinput|vhost-net|zero)'
    r'|etc/(?:localtime|timezone)|lib/modules|proc|sys)(?![^/])'
)


def needs(text: str, host: str) -> str:
    """What a guest needs of its node, without the snapshots that follow."""
    text = re.split(r'^\[', text, maxsplit=1, flags=re.M)[0]
    address = rf'^(?:(?:net|ipconfig)\d+: .*\bip6?=|(?:host)?name: *){re.escape(host)}(?:[/,\s]|$)'
    found = ['quorum: device'] if host and re.search(address, text, re.M) else []
    for name, values in NEED.findall(text) + MOUNT.findall(text):
        found.append(f"{name}: {','.join(each for value in values.split(',') for each in public(name, value))}")
    return '\n'.join(found)


def public(name: str, value: str) -> Iterator[str]:
    """ "tank:iso/debian.iso" becomes "tank:", and "/dev/ttyUSB0" becomes "/dev/". Storages are in /mnt/pve. DRBD uses the
    names of disks that LINSTOR has made, such as "pm-1a2b3c4d_100", or "vm-100-disk-1" before 2024."""
    if re.match(r'(?:mapping|dirid)=|(?:replicate=0|shared=1)$', value):
        yield value
        return
    value = re.sub('^(?:file|volume|path|host|user|network|meta|vendor)=', '', value)
    path = re.match(r'/dev/|/mnt/pve/[\w.-]+|/', value)
    storage, colon, volume = value.partition(':')
    if path:
        if not COMMON.match(value):
            yield path.group()
    elif colon and '=' not in storage:
        disk = re.search(r'^pm-[0-9a-f]{8}_|vm-\d+-(?:disk-\d+|cloudinit)', volume)
        yield f"{storage}:{disk.group() if disk else ''}"
    elif name.startswith(('lock', 'virtiofs')) and '=' not in value:
        yield value


NODE = re.compile(r'pve[\w.-]*-node[\w.-]*/([^:]+):\w*:[^:]*:(\d+):')
GUEST = re.compile(r'pve[\w.-]*-vm[\w.-]*/(\d+):\w*:[^:]*:([\w-]+):([01]):(\d+):')
STORAGE = re.compile(r'pve[\w.-]*-storage[\w.-]*/([^/]+)/([^:]+):(\d+):')
# Those that need no explanation, and those in which a guest stands still.
CONDITIONS = 'running stopped shutdown io-error internal-error guest-panicked'.split()
SILENCE = 60
SLOW = 120


class Reports:
    """What pvestatd on each node says, as long as it does: the state of each guest, and the storages that the node
    reaches. Times are compared only with others of the same clock."""

    def __init__(self) -> None:
        self.beats: Dict[str, Tuple[int, float]] = {}
        self.conditions: Dict[str, str] = {}
        self.reached: Dict[str, List[str]] = {}

    def read(self, text: str, places: Json) -> None:
        self.conditions, self.reached = {}, {}
        lines = text.splitlines()
        for node, stamp in (found.groups() for found in map(NODE.match, lines) if found):
            if self.beats.get(node, (0,))[0] != int(stamp):
                self.beats[node] = int(stamp), time()
        for guest, state, template, stamp in (found.groups() for found in map(GUEST.match, lines) if found):
            if self.is_fresh(places.get(guest, {}).get('node', ''), stamp):
                self.conditions[guest] = 'template' if template == '1' else state if state in CONDITIONS else ''
        for node, storage, stamp in (found.groups() for found in map(STORAGE.match, lines) if found):
            if self.is_fresh(node, stamp):
                self.reached.setdefault(node, []).append(storage)

    def is_fresh(self, node: str, stamp: str) -> bool:
        last, seen = self.beats.get(node, (0, 0.0))
        return time() - seen <= SILENCE and last - int(stamp) <= SLOW


def replicas(path: str) -> Optional[str]:
    """Which replicas the guests of this node have, how many days old, and whether the last try to renew them failed."""
    try:
        jobs = parse(read(path))
    except FileNotFoundError:
        jobs = {}
    except OSError:
        return None
    found = []
    for guest, targets in jobs.items():
        for target, job in targets.items():
            last = int(job.get('last_sync') or 0)
            age = int((time() - last) / 86400) if last else 'never'
            result = 'failed' if int(job.get('fail_count') or 0) else 'good'
            found.append(f"{guest} {target.replace('local/', '')} {age} {result}")
    return '\n'.join(sorted(found))


def look(pve: Pve, reports: Reports, replication: str) -> Iterator[Tuple[str, str]]:
    """The parts of the file, in an order on which the exporter relies."""
    text = pve.content('.members')
    members = parse(text)
    quorate = members.get('cluster', {}).get('quorate') == 1
    pve.versions = parse(pve.content('.version'))
    yield '.members', text
    status = pve.status('ha/manager_status', quorate)
    yield 'ha/manager_status', status
    for node in members.get('nodelist', {}):
        yield f'nodes/{node}/lrm_status', pve.status(f'nodes/{node}/lrm_status', quorate)
    places: Json = parse(pve.current('.vmlist', str, pve.versions.get('vmlist'))).get('ids', {})
    reports.read(pve.content('.rrd'), places)
    guests = {f"{'ct' if places[id].get('type') == 'lxc' else 'vm'}:{id}": places[id] for id in sorted(places, key=int)}
    lines = [f"{id} {place['node']} {reports.conditions.get(id[3:], '')}" for id, place in guests.items()]
    yield 'guests', '\n'.join(lines)

    # From here on, it seldom changes.
    resources = pve.current('ha/resources.cfg', sections)
    yield 'ha/resources.cfg', resources
    for name in 'ha/groups ha/rules storage replication mapping/pci mapping/usb mapping/directory'.split():
        yield f'{name}.cfg', pve.current(f'{name}.cfg', sections)
    yield 'reached', '\n'.join(' '.join([node, *sorted(found)]) for node, found in sorted(reports.reached.items()))
    copies = replicas(replication)
    if copies is not None and 'nodename' in members:
        yield 'replicas', f"{members['nodename']}\n{copies}"

    managed: Json = dict.fromkeys(map(':'.join, re.findall(r'^(vm|ct): *(\d+)', resources, re.M)), {})
    managed.update(parse(status).get('service_status', {}))
    host = pve.current('corosync.conf', server)
    device = ''
    # Any guest can be the server.
    for guest in sorted({*managed, *(guests if host else ())}):
        kind, id = guest.split(':')
        place = places.get(id) or managed[guest]
        if place.get('node'):
            name = f"nodes/{place['node']}/{'qemu-server' if kind == 'vm' else 'lxc'}/{id}.conf"
            version = pve.versions.get('vmlist') and (str(place), host)
            found = pve.current(name, lambda text: needs(text, host), version)
            if found.startswith('quorum: device'):
                device, found = f"{guest} {place['node']}", found[15:]
            if guest in managed:
                yield f'{id}.conf', found
    yield 'device', device


def main(
    folder: str = '/run/corosync-exporter',
    pve: str = '/etc/pve',
    replication: str = '/var/lib/pve-manager/pve-replication-state.json',
) -> None:
    files, reports = Pve(pve), Reports()
    while True:
        now = int(time())
        parts = ''.join(f'==> {name}\n{text}\n' for name, text in look(files, reports, replication))
        # The exporter can read it meanwhile. It is complete if it begins and ends with the same time.
        text = f'{now}\n{parts}==> {now}'.encode(errors='surrogateescape')
        # The folder belongs to somebody else.
        with open(os.open(f'{folder}/proxmox', os.O_WRONLY | os.O_CREAT, 0o640), 'wb') as file:
            file.write(text)
            file.truncate()
        sleep(10)


if __name__ == '__main__':
    main(*sys.argv[1:4])
