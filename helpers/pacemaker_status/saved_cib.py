"""Publishes in saved-cib.xml whether the CIB on disk asks for a service to run, while Pacemaker gives no status."""
import os
from math import inf
from time import monotonic
from typing import Dict, Optional, Tuple
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

from .attribute_sets import merge_attribute_sets
from .cib import is_false, is_true, resolve_references
from .failure_log import log_failure, log_recovery
from .limits import MAX_PREDICTION_CIB_MIB, MIB
from .system import EXPECTED_ERRORS, publish_file, run_tool
from .transition import parse_transition

SAVED_CIB_PATH = '/var/lib/pacemaker/cib/cib.xml'
# A rule can allow a resource at certain times only, so the scheduler's answer expires.
RECHECK_SECONDS = 300


def may_unmanage(pair: Element) -> bool:
    """Returns whether an nvpair takes a resource, or those of a node, out of Pacemaker's control."""
    name, value = pair.get('name'), pair.get('value', '')
    return name == 'is-managed' and is_false(value) or name == 'maintenance' and is_true(value)


class SavedCib:
    """The configuration that Pacemaker would start with."""

    def __init__(self, root: Element) -> None:
        resolve_references(root)
        self.root = root
        self.templates = {each.get('id', ''): each for each in root.iter('template')}

    def wants_services(self) -> bool:
        """Returns whether a resource other than a fence device is enabled, and a node is in service."""
        options = self.read_attributes('configuration/crm_config/cluster_property_set', self.root)
        if is_true(options.get('maintenance-mode', '')) or is_true(options.get('stop-all-resources', '')):
            return False
        nodes = [each for each in self.root.iterfind('configuration/nodes/node') if each.get('type') != 'remote']
        attributes = [self.read_attributes('instance_attributes', each) for each in nodes]
        if nodes and all(any(is_true(each.get(mode, '')) for mode in ('maintenance', 'standby')) for each in attributes):
            return False
        defaults = self.read_attributes('configuration/rsc_defaults/meta_attributes', self.root)
        return any(self.is_wanted(each, defaults) for each in self.root.iterfind('configuration/resources/*'))

    def is_kept_stopped(self) -> bool:
        """Returns whether the scheduler would start no service, even if all nodes were online and could be fenced."""
        nodes = [each for each in self.root.iterfind('configuration/nodes/node[@uname]') if each.get('type') != 'remote']
        # Tickets and transient attributes are not on disk. Pacemaker itself supplies the other names that start with "#".
        attributes = [each.get('attribute', '') for each in self.root.iter('expression')]
        attributes += [each.get('score-attribute', '') for each in self.root.iterfind('.//rule[@score-attribute]')]
        may_be_transient = any(not name.startswith('#') or name.startswith('#health') for name in attributes)
        if not nodes or may_be_transient or self.root.find('.//rsc_ticket') is not None:
            return False
        # The scheduler would take an unmanaged resource for stopped, although it may run, and let others start.
        if any(map(may_unmanage, self.root.iter('nvpair'))):
            return False
        root = fromstring(tostring(self.root))
        if root.find('status') is None:
            SubElement(root, 'status')
        for options in root.iterfind('configuration/crm_config'):
            sets = options.findall('*[@id="cib-bootstrap-options"]') or [
                SubElement(options, 'cluster_property_set', id='cib-bootstrap-options')
            ]
            sets[0].insert(0, Element('nvpair', id='assumed-fencing', name='stonith-enabled', value='false'))
        command = ['crm_simulate', '--xml-pipe', '--quorum=true', '--run', '--save-graph=/dev/stdout']
        try:
            output = run_tool(*command, *(f'--node-up={each.get("uname")}' for each in nodes), stdin=tostring(root))
            started = {each.subject for each in parse_transition(output.decode(), lambda name: name)}
        except EXPECTED_ERRORS:
            return False
        devices = {each.get('id') for each in root.iterfind('.//primitive[@class="stonith"]')}
        return {name.partition(':')[0] for name in started} <= devices

    def is_wanted(self, resource: Element, inherited: Dict[str, str]) -> bool:
        """Returns whether an element is, or contains, a service that is enabled and managed."""
        template = self.templates.get(resource.get('template', ''), resource)
        # The sets of a template compete with the resource's own, as if they were listed before them.
        owners = [resource] if template is resource else [template, resource]
        meta = {**inherited, **self.read_attributes('meta_attributes', *owners)}
        if resource.tag in ('group', 'clone', 'master'):
            return any(self.is_wanted(child, meta) for child in resource)
        return (
            resource.tag in ('primitive', 'bundle')
            and template.get('class') != 'stonith'
            and meta.get('target-role', '').lower() != 'stopped'
            and not is_false(meta.get('is-managed', ''))
            and not is_true(meta.get('maintenance', ''))
        )

    def read_attributes(self, path: str, *owners: Element) -> Dict[str, str]:
        """Returns the values in the attribute sets at a path."""
        return merge_attribute_sets(each for owner in owners for each in owner.iterfind(path))


def find_saved_cib() -> Optional[str]:
    """Returns the path of cib.xml, or else of the newest backup, which Pacemaker would load instead. None without either."""
    directory, cib_name = os.path.split(SAVED_CIB_PATH)
    try:
        names = os.listdir(directory)
    except FileNotFoundError:
        return None
    if cib_name in names:
        return SAVED_CIB_PATH
    # The numbers in the names wrap around, so Pacemaker goes by the ctime.
    paths = [os.path.join(directory, name) for name in names if name.startswith('cib-') and not name.endswith('.sig')]
    backups = [path for path in paths if os.path.isfile(path)]
    return max(backups, key=os.path.getctime) if backups else None


def classify_saved_cib(path: str) -> Tuple[str, float]:
    """Reads the CIB on disk. Returns the attribute `services` of saved-cib.xml, and for how many seconds it holds."""
    try:
        if os.path.getsize(path) > MAX_PREDICTION_CIB_MIB * MIB:
            raise OSError(f'it is larger than {MAX_PREDICTION_CIB_MIB} MiB')
        with open(path, 'rb') as file:
            cib = SavedCib(fromstring(file.read()))
        is_wanted = cib.wants_services()
        is_kept_stopped = is_wanted and cib.is_kept_stopped()
    # An unknown encoding raises LookupError or ValueError. The parser's messages can quote the file.
    except (OSError, ParseError, LookupError, ValueError, RecursionError) as error:
        log_failure('read the CIB on disk', error if isinstance(error, OSError) else 'it is malformed')
        return 'unreadable', inf
    log_recovery('read the CIB on disk')
    has_schedule = is_wanted and cib.root.find('.//date_expression') is not None
    return 'wanted' if is_wanted and not is_kept_stopped else 'none', RECHECK_SECONDS if has_schedule else inf


class SavedCibPublisher:
    """Keeps saved-cib.xml in line with the CIB on disk, and reads that again only if it has changed or has a schedule."""

    def __init__(self) -> None:
        self.file_version: Optional[Tuple[int, ...]] = None
        self.services, self.expires_at = '', inf
        self.published: Optional[str] = None

    def update(self, has_status: bool) -> None:
        """Writes the file if its content has changed. It is empty while Pacemaker gives a status."""
        services = '' if has_status else self.read_if_changed()
        if services != self.published:
            publish_file('saved-cib.xml', f'<saved-cib services="{services}" />\n'.encode() if services else b'')
            self.published = services

    def read_if_changed(self) -> str:
        """Returns the attribute `services`. It is empty if not even the existence of the CIB is known."""
        try:
            path = find_saved_cib()
            if path is None:
                return 'none'
            stat = os.stat(path)
        except OSError as error:
            log_failure('read the CIB on disk', error)
            self.file_version = None
            return ''
        version = (stat.st_ino, stat.st_size, stat.st_ctime_ns)
        if version != self.file_version or monotonic() > self.expires_at:
            self.services, seconds = classify_saved_cib(path)
            self.file_version, self.expires_at = version, monotonic() + seconds
        return self.services
