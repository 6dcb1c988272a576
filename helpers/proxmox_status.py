"""Publishes the state of Proxmox VE's HA manager and guests for corosync-exporter, which may not read /etc/pve.

Usage: proxmox-status [OUTPUT_DIRECTORY] [PVE_DIRECTORY] [REPLICATION_STATE_FILE]

Configuration files are reduced to an allow-list. The output has no notes, passwords, keys, guest names or file names, and
of a guest's configuration only what can restrict it to a node, or identify it as the quorum server. The helper starts no
other process. helpers/README.md specifies the output.
"""
import errno
import json
import os
import re
import sys
from time import monotonic, sleep, time
from typing import Any, Callable, Dict, Iterator, List, NamedTuple, Optional, Set, Tuple, TypeVar

Json = Dict[str, Any]
# The name and the text of one section of the output file.
Section = Tuple[str, str]
# What a filter keeps of a file.
Filtered = TypeVar('Filtered')

# The number of the output format. helpers/README.md says when it increases.
FORMAT = 1
INTERVAL_SECONDS = 10
# pmxcfs returns ENOENT while a file is being replaced, and often for an immediate retry as well.
RETRY_PAUSES_SECONDS = 0.02, 0.1
# Retries end this long after the start of an iteration, in case thousands of files are missing.
RETRY_PERIOD_SECONDS = 3
# ENOTCONN means that pmxcfs has exited without unmounting /etc/pve.
ABSENT_ERRORS = errno.ENOENT, errno.ENOTCONN


def read_file(path: str) -> str:
    """Reads a file with a single system call.

    The file must be open only briefly: if the HA manager replaces an open file, all nodes have to write. No file in
    /etc/pve except .rrd can exceed 1 MiB.
    """
    descriptor = os.open(path, os.O_RDONLY)
    try:
        return os.read(descriptor, 1 << 23).decode(errors='surrogateescape')
    finally:
        os.close(descriptor)


def parse_object(text: str) -> Json:
    """Parses a JSON object. An empty text gives an empty object, and any other raises ValueError."""
    value = json.loads(text.strip() or '{}')
    if not isinstance(value, dict):
        raise ValueError('not a JSON object')
    return value


def validate_object(text: str) -> str:
    """Returns a text unchanged if parse_object() accepts it."""
    parse_object(text)
    return text


class UnreadableFile(Exception):
    """The content of a file is unknown. The message has its path and the reason."""


class CachedFile(NamedTuple):
    """The last result for a file."""

    filtered: Any
    # The version for which the result holds. None if the file must be read again.
    version: object
    exists: bool
    # Whether the result was kept after a failed read.
    is_kept: bool = False


class ClusterFilesystem:
    """Reads and caches the files of pmxcfs, the file system at /etc/pve."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        # The content of .version: a change counter for each well-known file.
        self.versions: Json = {}
        self.cache: Dict[str, CachedFile] = {}
        self.retry_until = 0.0
        # The timestamp in a status file and the local time of its last change, by file name.
        self.heartbeats: Dict[str, Tuple[int, int]] = {}

    def start_iteration(self) -> None:
        """Reads the change counters that read_cached() compares."""
        self.retry_until = monotonic() + RETRY_PERIOD_SECONDS
        self.versions = self.read('.version', parse_object)

    def read(self, name: str, filter_text: Callable[[str], Filtered], version: object = None, key: str = '') -> Filtered:
        """Returns the filtered content of a file. An absent file counts as empty.

        One failed read gives the previous result. After that, UnreadableFile is raised unless the file is absent. `key`
        identifies a file that can move.
        """
        key = key or name
        result = self.cache.get(key)
        if result is None or not version or result.version != version:
            result = self.cache[key] = self.load(os.path.join(self.directory, name), filter_text, version, result)
        filtered: Filtered = result.filtered
        return filtered

    def load(self, path: str, filter_text: Callable[[str], Any], version: object, last: Optional[CachedFile]) -> CachedFile:
        """Reads a file, and decides what a failure means."""
        was_absent = last is not None and not last.exists
        pauses = [] if was_absent else list(RETRY_PAUSES_SECONDS)
        while True:
            try:
                # Proxmox VE accepts Windows line endings.
                return CachedFile(filter_text(read_file(path).replace('\r\n', '\n')), version, exists=True)
            except OSError as error:
                is_absent, reason = error.errno in ABSENT_ERRORS, error.strerror
            except ValueError:
                is_absent, reason = False, 'Invalid content'
            if not pauses or monotonic() > self.retry_until:
                break
            sleep(pauses.pop(0))
        if last is not None and not last.is_kept and not (was_absent and is_absent):
            return last._replace(version=None, is_kept=True)
        if not is_absent:
            raise UnreadableFile(f'{path}: {reason}')
        # The absence of a file is cached only when a second iteration has confirmed it.
        return CachedFile(filter_text(''), version if last else None, exists=False)

    def read_cached(
        self, name: str, filter_text: Callable[[str], Filtered], version: object = None, key: str = ''
    ) -> Filtered:
        """Returns the filtered content of a file, which is read again only if its version has changed or is unknown.

        The cache also avoids most lookups of missing files, which hang while Corosync hangs.
        """
        version = version or self.versions.get(name)
        return self.read(name, filter_text, version and (self.versions.get('starttime'), version), key)

    def read_daemon_status(self, name: str, is_quorate: bool) -> str:
        """Returns the status file of the CRM or of an LRM.

        The timestamp is replaced with the local time of its last change, because another node's clock can be wrong.
        """
        text, now = self.read(name, validate_object), int(time())
        status = parse_object(text)
        timestamp = status.get('timestamp')
        if not isinstance(timestamp, int):
            return text
        previous_timestamp, changed_at = self.heartbeats.get(name, (timestamp, min(timestamp, now)))
        # Without quorum the daemon cannot write, so that time does not count as a missed heartbeat.
        if previous_timestamp != timestamp or not is_quorate:
            changed_at = now
        self.heartbeats[name] = timestamp, changed_at
        return json.dumps({**status, 'results': {}, 'timestamp': changed_at}, sort_keys=True)


ALLOWED_PROPERTIES = '(?:state|group|max_relocate|nodes|restricted|resources|affinity|strict|disable|shared|target|schedule)'
ALLOWED_CONFIG_LINE = re.compile(rf'^([^\s#=]\S*(?: +\S+)? *$|[ \t]+{ALLOWED_PROPERTIES}(?!\S).*|\tmap [^,\n]+)', re.M)
# The files that are published through filter_section_config(), apart from ha/resources.cfg.
SECTION_CONFIGS = 'ha/groups ha/rules storage replication mapping/pci mapping/usb mapping/directory'.split()


def filter_section_config(text: str) -> str:
    """Keeps section headers ("vm: 100"), allowed properties ("state started") and the node of each device mapping."""
    return '\n'.join(ALLOWED_CONFIG_LINE.findall(re.sub(r'^\s+map .*?(?=node=)', '\tmap ', text, flags=re.M)))


def parse_qnetd_host(corosync_conf: str) -> str:
    """Returns the address of the quorum device's server, or an empty string. The server can be a guest of this cluster."""
    match = re.search(r'\bdevice\s*\{.*?^\s*host:\s*(\S+)', corosync_conf, re.M | re.S)
    return match.group(1) if match else ''


# Guest options that can depend on the node.
DEPENDENCY_OPTION = re.compile(
    r'^(lock|rootfs|hookscript|cicustom'
    r'|(?:hostpci|usb|virtiofs|dev|serial|parallel|ide|sata|scsi|virtio|efidisk|tpmstate|mp)\d+): *(.*)',
    re.M,
)
# A raw LXC mount is another way to pass a directory or a device to a container.
REQUIRED_LXC_MOUNT = re.compile(r'^(lxc\.mount\.entry)(?::|\s*=)\s*(/\S+)(?!.*optional)', re.M)
# Directories and devices that exist on every node.
UNIVERSAL_PATH = re.compile(
    r'/(?:dev/(?:cuse|dri|fuse|kvm|loop-control|net|null|ppp|shm|u?random|uhid|uinput|vhost-net|zero)'
    r'|etc/(?:localtime|timezone)|lib/modules|proc|sys)(?![^/])'
)
# Guest options for a disk or a mount point, which a running guest uses constantly.
DISK_OPTION = re.compile(r'rootfs|(?:ide|sata|scsi|virtio|mp)\d+')
# The storage in a redacted volume or path.
STORAGE_OF_VALUE = re.compile(r'/mnt/pve/([\w.-]+)|([\w.-]+):')
# The address of a network device, as in "net0: virtio=BC:24:11:00:00:01" or "net0: name=eth0,hwaddr=BC:24:11:00:00:01".
MAC_ADDRESS = re.compile(r'^net\d+:.*?=((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|\s*$)', re.M)


class FilteredGuestConfig(NamedTuple):
    """The public facts in a guest's configuration."""

    # The options that can restrict the guest to a node, one per line.
    dependencies: str
    # The IDs of the storages that hold its disks and mount points, but not its CD-ROM images.
    disk_storages: List[str]
    # Whether the guest has the address or the name of the quorum device's server.
    runs_qnetd: bool
    # Its MAC addresses, by which the exporter recognizes that server. Empty without a quorum device.
    mac_addresses: List[str]


def filter_guest_config(text: str, qnetd_host: str) -> FilteredGuestConfig:
    """Keeps what a guest needs from its node."""
    # The snapshots follow the current configuration.
    text = re.split(r'^\[', text, maxsplit=1, flags=re.M)[0]
    address = rf'^(?:(?:net|ipconfig)\d+: .*\bip6?=|(?:host)?name: *){re.escape(qnetd_host)}(?:[/,\s]|$)'
    lines = []
    storages: Set[str] = set()
    for option, values in DEPENDENCY_OPTION.findall(text) + REQUIRED_LXC_MOUNT.findall(text):
        redacted = (redact_guest_value(option, value) for value in values.split(','))
        public_values = [value for value in redacted if value is not None]
        lines.append(f"{option}: {','.join(public_values)}")
        if DISK_OPTION.fullmatch(option) and 'media=cdrom' not in values.split(','):
            matches = map(STORAGE_OF_VALUE.match, public_values)
            storages.update(match.group(1) or match.group(2) for match in matches if match)
    runs_qnetd = bool(qnetd_host and re.search(address, text, re.M))
    mac_addresses = MAC_ADDRESS.findall(text.lower()) if qnetd_host else []
    return FilteredGuestConfig('\n'.join(lines), sorted(storages), runs_qnetd, mac_addresses)


def redact_guest_value(option: str, value: str) -> Optional[str]:
    """Returns the public part of one comma-separated value of a guest option, or None if it has none.

    A volume such as "tank:iso/debian.iso" becomes "tank:", and a device such as "/dev/ttyUSB0" becomes "/dev/".
    """
    if re.match(r'(?:mapping|dirid)=|(?:replicate=0|shared=1)$', value):
        return value
    value = re.sub('^(?:file|volume|path|host|user|network|meta|vendor)=', '', value)
    # Storages are mounted in /mnt/pve.
    path = re.match(r'/dev/|/mnt/pve/[\w.-]+|/', value)
    if path:
        return None if UNIVERSAL_PATH.match(value) else path.group()
    storage, colon, volume = value.partition(':')
    if colon and '=' not in storage:
        # LINSTOR names a DRBD resource after its disk: "pm-1a2b3c4d_100", or "vm-100-disk-1" before 2024.
        disk = re.search(r'^pm-[0-9a-f]{8}_|vm-\d+-(?:disk-\d+|cloudinit)', volume)
        return f"{storage}:{disk.group() if disk else ''}"
    return value if option.startswith(('lock', 'virtiofs')) and '=' not in value else None


RRD_NODE_LINE = re.compile(r'pve[\w.-]*-node[\w.-]*/([^:]+):\w*:[^:]*:(\d+):')
RRD_GUEST_LINE = re.compile(r'pve[\w.-]*-vm[\w.-]*/(\d+):\w*:[^:]*:([\w-]+):([01]):(\d+):')
RRD_STORAGE_LINE = re.compile(r'pve[\w.-]*-storage[\w.-]*/([^/]+)/([^:]+):(\d+):')
# The ordinary states, and the errors that halt a guest.
PUBLISHED_GUEST_STATES = 'running stopped shutdown io-error internal-error guest-panicked'.split()
# A node's lines are ignored if its own line has not changed for this long.
NODE_TIMEOUT_SECONDS = 60
# A guest or storage line is ignored if it is this much older than the line of its node.
MAX_LAG_SECONDS = 120


class PvestatdReports:
    """The guest states and active storages that pvestatd on each node has recently reported in /etc/pve/.rrd.

    A timestamp is compared only with others from the same clock.
    """

    def __init__(self) -> None:
        # The newest timestamp of a node and the local time at which it appeared, by node name.
        self.heartbeats: Dict[str, Tuple[int, float]] = {}
        # The local time since which a node has been online, by node name.
        self.online_since: Dict[str, float] = {}
        self.states_by_vmid: Dict[str, str] = {}
        self.storages_by_node: Dict[str, List[str]] = {}

    def update(self, rrd: str, vmlist: Json) -> None:
        """Replaces the states and storages with those in the text of .rrd."""
        self.states_by_vmid, self.storages_by_node = {}, {}
        lines = rrd.splitlines()
        for node, timestamp in (match.groups() for match in map(RRD_NODE_LINE.match, lines) if match):
            if self.heartbeats.get(node, (0,))[0] != int(timestamp):
                self.heartbeats[node] = int(timestamp), time()
        for vmid, state, template, timestamp in (match.groups() for match in map(RRD_GUEST_LINE.match, lines) if match):
            if self.is_recent(vmlist.get(vmid, {}).get('node', ''), timestamp):
                published_state = state if state in PUBLISHED_GUEST_STATES else ''
                self.states_by_vmid[vmid] = 'template' if template == '1' else published_state
        for node, storage, timestamp in (match.groups() for match in map(RRD_STORAGE_LINE.match, lines) if match):
            if self.is_recent(node, timestamp):
                self.storages_by_node.setdefault(node, []).append(storage)

    def list_silent_nodes(self, online_nodes: List[str]) -> List[str]:
        """Returns the nodes that have been online for long enough to report, but have no recent report."""
        now = time()
        self.online_since = {node: self.online_since.get(node, now) for node in online_nodes}
        return [
            node
            for node, since in sorted(self.online_since.items())
            if now - max(since, self.heartbeats.get(node, (0, 0.0))[1]) > NODE_TIMEOUT_SECONDS
        ]

    def is_recent(self, node: str, timestamp: str) -> bool:
        """Returns whether a node still reports, and a line with this timestamp belongs to one of its recent reports."""
        newest_timestamp, seen_at = self.heartbeats.get(node, (0, 0.0))
        return time() - seen_at <= NODE_TIMEOUT_SECONDS and newest_timestamp - int(timestamp) <= MAX_LAG_SECONDS


def format_replication_jobs(jobs: Json) -> str:
    """Returns a line per replication job of this node: guest, target, age in days, last result and age in minutes."""
    lines = []
    for vmid, targets in jobs.items():
        for target, job in targets.items():
            last_sync = int(job.get('last_sync') or 0)
            age_seconds = max(0, int(time()) - last_sync)
            age_days = age_seconds // 86400 if last_sync else 'never'
            # The exporter parses the configuration again whenever this text changes.
            age_minutes = age_seconds // 300 * 5 if last_sync else 'never'
            result = 'failed' if int(job.get('fail_count') or 0) else 'good'
            lines.append(f"{vmid} {target.replace('local/', '')} {age_days} {result} {age_minutes}")
    return '\n'.join(sorted(lines))


def collect_sections(pve: ClusterFilesystem, reports: PvestatdReports, replication_path: str) -> Iterator[Section]:
    """Yields the sections of the output file. The exporter relies on their order."""
    pve.start_iteration()
    members_text = pve.read('.members', validate_object)
    members = parse_object(members_text)
    is_quorate = members.get('cluster', {}).get('quorate') == 1
    yield '.members', members_text
    manager_status = pve.read_daemon_status('ha/manager_status', is_quorate)
    yield 'ha/manager_status', manager_status
    for node in members.get('nodelist', {}):
        yield f'nodes/{node}/lrm_status', pve.read_daemon_status(f'nodes/{node}/lrm_status', is_quorate)
    vmlist: Json = pve.read_cached('.vmlist', parse_object, pve.versions.get('vmlist')).get('ids', {})
    reports.update(pve.read('.rrd', str), vmlist)
    # A service ID is the HA manager's name for a guest, such as "vm:100".
    vmids_by_service_id = {
        f"{'ct' if vmlist[vmid].get('type') == 'lxc' else 'vm'}:{vmid}": vmid for vmid in sorted(vmlist, key=int)
    }
    yield 'guests', '\n'.join(
        f"{service_id} {vmlist[vmid]['node']} {reports.states_by_vmid.get(vmid, '')}"
        for service_id, vmid in vmids_by_service_id.items()
    )
    online_nodes = [node for node, entry in members.get('nodelist', {}).items() if is_quorate and entry.get('online')]
    yield 'silent', '\n'.join(reports.list_silent_nodes(online_nodes))

    # The remaining sections rarely change.
    ha_resources = pve.read_cached('ha/resources.cfg', filter_section_config)
    yield 'ha/resources.cfg', ha_resources
    for name in SECTION_CONFIGS:
        yield f'{name}.cfg', pve.read_cached(f'{name}.cfg', filter_section_config)
    yield 'reached', '\n'.join(' '.join([node, *sorted(names)]) for node, names in sorted(reports.storages_by_node.items()))
    try:
        jobs = format_replication_jobs(pve.read(os.path.abspath(replication_path), parse_object))
        if 'nodename' in members:
            yield 'replicas', f"{members['nodename']}\n{jobs}"
    except UnreadableFile:
        # Without replication jobs, their results do not matter.
        if pve.read_cached('replication.cfg', filter_section_config):
            raise
    ha_services: Json = dict.fromkeys(map(':'.join, re.findall(r'^(vm|ct): *(\d+)', ha_resources, re.M)), {})
    ha_services.update(parse_object(manager_status).get('service_status', {}))
    yield from collect_guest_sections(pve, vmlist, ha_services, list(vmids_by_service_id), reports.states_by_vmid)


def collect_guest_sections(
    pve: ClusterFilesystem, vmlist: Json, ha_services: Json, all_ids: List[str], states_by_vmid: Dict[str, str]
) -> Iterator[Section]:
    """Yields each HA guest's filtered configuration, the quorum server's guest, and the guests of each storage."""
    qnetd_host = pve.read_cached('corosync.conf', parse_qnetd_host)
    qnetd_guest = ''
    mac_lines = []
    guests_by_storage: Dict[str, List[str]] = {}
    for service_id in sorted({*ha_services, *all_ids}):
        kind, vmid = service_id.split(':')
        entry = vmlist.get(vmid) or ha_services[service_id]
        if not entry.get('node'):
            continue
        name = f"nodes/{entry['node']}/{'qemu-server' if kind == 'vm' else 'lxc'}/{vmid}.conf"
        # A guest's entry in .vmlist contains the change counter of its configuration.
        version = pve.versions.get('vmlist') and (str(entry), qnetd_host)
        config = pve.read_cached(name, lambda text: filter_guest_config(text, qnetd_host), version, service_id)
        if config.runs_qnetd:
            qnetd_guest = f"{service_id} {entry['node']}"
        # A guest that was restored from a backup has the addresses of the original.
        if config.mac_addresses and states_by_vmid.get(vmid) not in ('stopped', 'template'):
            mac_lines.append(' '.join([service_id, entry['node'], *config.mac_addresses]))
        for storage in config.disk_storages:
            guests_by_storage.setdefault(storage, []).append(service_id)
        if service_id in ha_services:
            yield f'{vmid}.conf', config.dependencies
    yield 'device', qnetd_guest
    yield 'macs', '\n'.join(mac_lines)
    yield 'disks', '\n'.join(' '.join([storage, *guests]) for storage, guests in sorted(guests_by_storage.items()))


def main(
    output_directory: str = '/run/corosync-exporter',
    pve_directory: str = '/etc/pve',
    replication_path: str = '/var/lib/pve-manager/pve-replication-state.json',
) -> None:
    """Writes the output file every ten seconds."""
    pve, reports = ClusterFilesystem(pve_directory), PvestatdReports()
    logged_errors: Set[str] = set()
    while True:
        now = int(time())
        try:
            sections = ''.join(f'==> {name}\n{text}\n' for name, text in collect_sections(pve, reports, replication_path))
            if logged_errors:
                print('Can read all files again', file=sys.stderr, flush=True)
            logged_errors.clear()
        except UnreadableFile as error:
            # Every release of the exporter takes an output without .members for an unknown status.
            sections = f'==> unreadable\n{error}\n'
            if str(error) not in logged_errors:
                print(f'Cannot read {error}', file=sys.stderr, flush=True)
            logged_errors.add(str(error))
        # The exporter can read the file during the write. It is complete if it begins and ends with the same time.
        content = f'{now}\n{sections}==> format\n{FORMAT}\n==> {now}'.encode(errors='surrogateescape')
        # An atomic rename is impossible, because the directory belongs to another user.
        with open(os.open(f'{output_directory}/proxmox', os.O_WRONLY | os.O_CREAT, 0o640), 'wb') as file:
            file.write(content)
            file.truncate()
        sleep(INTERVAL_SECONDS)


if __name__ == '__main__':
    main(*sys.argv[1:4])
