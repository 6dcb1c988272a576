# Writes what Pacemaker knows for corosync-exporter, which has no access to Pacemaker: pacemaker-status [FOLDER]
#   status.xml         the cluster now
#   configuration.xml  its configuration, without passwords
#   reasons.xml        why services do not run, and what would stop or run twice after a clean stop of a node
#   losses.xml         why services would not run again if this node failed now
#   alive              the pid of its controller, written every ten seconds if no daemon is frozen. Then a line for each
#                      SBD device: 1 if sbd watches it, and it answers, else 0
#   questions          a socket: who connects hears "done" as soon as Pacemaker has been asked again, and all is written
# Each XML file but the configuration ends in a comment. It is the same if the reasons belong to this status.
import os
import re
import shutil
import signal
import subprocess
import sys
from contextlib import suppress
from copy import deepcopy
from functools import partial
from select import select
from socket import AF_UNIX, SHUT_RDWR, socket
from time import monotonic, time
from typing import Callable, Dict, Iterable, Iterator, List, NamedTuple, Optional, Set, Tuple
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

SECTIONS = '--include=summary,options,nodes,resources,attributes,bans,tickets'
# crm_mon hides attributes such as #health-cpu, so they count as a part of the configuration.
CONFIGURATION = '--xpath=/cib/configuration | /cib/status/*/transient_attributes/*/nvpair[starts-with(@name, "#")]'
# Seconds.
PATIENCE = 60
QUIET = 3
CPU_TIME = 7
FAILURES = (OSError, subprocess.SubprocessError, ParseError)


def ask(*command: str, text: Optional[bytes] = None, seconds: float = 5, **environment: str) -> bytes:
    """What a program of Pacemaker says. They never return while a daemon of Pacemaker is frozen."""
    return subprocess.run(
        command,
        input=text,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        timeout=seconds,
        check=True,
        env={**os.environ, **environment},
    ).stdout


def read(path: str) -> str:
    with open(path, encoding='utf-8', errors='replace') as file:
        return file.read()


def write(name: str, text: bytes) -> None:
    """Nobody reads half a file. This process works in the private folder, which is in that of the exporter."""
    with open(name, 'wb') as file:
        file.write(text)
    os.rename(name, f'../{name}')


def cpu_time() -> float:
    """Seconds that this process and what it has started have used."""
    return sum(os.times()[:4])


def kill(group: int) -> None:
    with suppress(ProcessLookupError):
        os.killpg(group, signal.SIGKILL)


def main(folder: str = '/run/corosync-exporter') -> None:
    os.umask(0o027)
    private = os.path.join(os.path.abspath(folder), 'private')
    # Pacemaker's programs leave copies of the configuration here, with the passwords of fence devices. They write some
    # dates in words, and without a time zone.
    os.environ.update(CIB_shadow_dir=private, LC_ALL='C', TZ='UTC')
    shutil.rmtree(private, ignore_errors=True)
    os.mkdir(private, 0o700)
    os.chdir(private)
    # An exporter that finds no such file says that this one is too old for it.
    for name in ('reasons.xml', 'losses.xml'):
        write(name, b'')
    # Version 0.5 wrote this one. Its exporter would take the old prediction for a new one.
    with suppress(FileNotFoundError):
        os.remove('../failover.xml')
    for each in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(each, lambda *_: sys.exit())

    daemons, sbd, status, follower = Daemons(), Sbd(), Status(), Follower()
    predictor = Predictor(status)
    checked = 0.0
    try:
        while True:
            # Two turns can be milliseconds apart.
            if monotonic() >= checked + 5:
                checked = monotonic()
                if daemons.have_changed():
                    # Their earlier answers are outdated.
                    status.forget()
                    if daemons.controller:
                        # Predictions have failed while the last one stopped.
                        follower.restart, predictor.budget = 0, 600
                # The folder can be full, and a daemon can end at any time.
                with suppress(OSError):
                    devices = sbd.check()
                    if daemons.are_awake():
                        write('alive', '\n'.join([daemons.controller, *devices, '']).encode())
            if monotonic() >= follower.restart:
                follower.start()
            try:
                answer = follower.next_answer(predictor.pause())
                if answer and status.take(answer, is_strict=follower.client is not None):
                    follower.reply()
                elif answer:
                    follower.restart = monotonic() + 30
            except EOFError:
                status.forget()
            except FAILURES:
                status.forget()
                follower.restart = monotonic() + 30
            predictor.start_if_due()
    finally:
        follower.end()
        if predictor.child:
            kill(predictor.child)


def turns_of(pid: str) -> str:
    """How often a process got the CPU. To look at that costs less than to ask it."""
    return read(f'/proc/{pid}/schedstat').split()[2]


class Daemons:
    """Those of Pacemaker on this node. Each one sleeps at least twice a second, unless it is frozen."""

    def __init__(self) -> None:
        self.turns: Dict[str, str] = {}
        self.controller = ''

    def have_changed(self) -> bool:
        if self.controller and all(os.path.exists(f'/proc/{pid}') for pid in self.turns):
            return False
        self.turns, self.controller = {}, ''
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with suppress(OSError):
                name = read(f'/proc/{pid}/comm')
                is_daemon = re.match('pacemaker(d|-based|-fence|-execd|-attrd|-sched|-contr)', name)
                # Others can run in containers.
                if is_daemon and os.path.samefile(f'/proc/{pid}/net/unix', '/proc/self/net/unix'):
                    self.turns[pid] = ''
                    if name.startswith('pacemaker-contr'):
                        self.controller = pid
        return True

    def are_awake(self) -> bool:
        before, self.turns = self.turns, {pid: turns_of(pid) for pid in self.turns}
        return self.controller != '' and all(self.turns[pid] != before[pid] for pid in before)


class Sbd:
    """sbd has a process for each device, with the path in its title. It sleeps several times a second, unless the device
    hangs. If the device is lost, it ends, and sbd tries again for a moment every few seconds."""

    def __init__(self) -> None:
        self.pid = ''
        self.turns: Dict[str, str] = {}
        self.devices: List[str] = []

    def check(self) -> List[str]:
        try:
            pid = read('/run/sbd.pid').strip()
            # Where processes are hidden (hidepid=), nothing is known.
            watchers = read(f'/proc/{pid}/task/{pid}/children').split()
        except OSError:
            return []
        before, self.turns = self.turns, {}
        awake = set()
        for watcher in watchers:
            with suppress(OSError):
                self.turns[watcher] = turns_of(watcher)
                title = re.match('sbd: watcher: (.*?) - ', read(f'/proc/{watcher}/cmdline'))
                if title and self.turns[watcher] != before.get(watcher, self.turns[watcher]):
                    awake.add(title.group(1))
        if pid == self.pid:
            return [f'{int(device in awake)} {device}' for device in self.devices]
        # The first look at this sbd has nothing to compare with. Like sbd, it reads the configuration only once.
        self.pid, self.devices = pid, configured_devices()
        return []


def configured_devices() -> List[str]:
    for path in ('/etc/sysconfig/sbd', '/etc/default/sbd'):
        with suppress(OSError):
            settings = dict(re.findall(r'^ *(\w+)=["\']?([^"\'\n]*)', read(path), re.MULTILINE))
            devices: List[str] = settings.get('SBD_DEVICE', '').replace(';', ' ').split()
            devices += re.findall(r'(?:^| )-d *(\S+)', settings.get('SBD_OPTS', ''))
            if devices:
                return devices
    return []


class Follower:
    """A crm_mon that writes everything again after each change, but up to twenty seconds late. A new one knows the truth."""

    def __init__(self) -> None:
        known = ask('crm_mon', '--help-all')
        # Pacemaker 2.0.3 always writes everything.
        self.sections = ['--exclude=all', SECTIONS] if b'--exclude' in known else []
        # Pacemaker 3.0.2 has no such file any more.
        self.pid_file = ['--pid-file', 'pid'] if b'--pid-file' in known else []
        self.process: Optional['subprocess.Popen[bytes]'] = None
        self.pipe = -1
        self.text = b''
        self.is_careful = self.has_answered = False
        self.started = self.restart = 0.0
        with suppress(FileNotFoundError):
            os.remove('../questions')
        self.questions = socket(AF_UNIX)
        self.questions.bind('../questions')
        os.chmod('../questions', 0o660)
        self.questions.listen()
        # Somebody who waits for the truth. The next one has to wait, too.
        self.client: Optional[socket] = None

    def reply(self) -> None:
        if self.client:
            with suppress(OSError):
                self.client.sendall(b'done')
                # A search that has just begun has it, too.
                self.client.shutdown(SHUT_RDWR)
            self.client.close()
            self.client = None

    def start(self, is_careful: bool = False) -> None:
        self.end()
        with suppress(FileNotFoundError):
            os.remove('pid')
        sections = self.sections[:]
        if sections:
            # The last two can crash crm_mon 2.1.0 to 2.1.8.
            sections[1] += ',failures,fencing,times' + ('' if is_careful else ',failcounts,operations')
        self.pipe, output = os.pipe()
        command = ['crm_mon', '--daemonize', *self.pid_file, '--interval=1', '--inactive', '--fence-history=2', *sections]
        self.process = subprocess.Popen(
            [*command, '--output-as=xml', f'--output-to=/dev/fd/{output}'],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            pass_fds=[output],
            # The daemon is nobody's child, but stays in this process group.
            start_new_session=True,
        )
        os.close(output)
        self.text, self.is_careful, self.has_answered = b'', is_careful, False
        self.started = monotonic()
        self.restart = self.started + 3600

    def end(self) -> None:
        if self.process:
            kill(self.process.pid)
            self.process.wait()
            os.close(self.pipe)
            self.process = None

    def next_answer(self, seconds: float) -> Optional[bytes]:
        """Waits that long at most. While Pacemaker starts, answers are empty, and so is the last one of 2.0."""
        pipes = [self.pipe] if self.process else []
        questions = [] if self.client else [self.questions]
        readable = select([*pipes, *questions], [], [], seconds)[0]
        if self.process:
            # The first process ends at once.
            self.process.poll()
        if self.questions in readable:
            client, _ = self.questions.accept()
            if select([client], [], [], 0)[0]:
                # It has given up meanwhile.
                client.close()
            else:
                self.client = client
                self.start(self.is_careful)
            return None
        if not readable:
            return None
        text = os.read(self.pipe, 1 << 20)
        if not text:
            # crm_mon has ended, as it always does before 2.1.0.
            self.end()
            self.restart = self.started + 30
            if self.has_answered:
                return None
            if not self.is_careful:
                self.start(is_careful=True)
            raise EOFError
        end = b'</pacemaker-result>\n'
        *answers, self.text = (self.text + text).split(end)
        complete = [answer + end for answer in answers if b'<node ' in answer]
        self.has_answered = self.has_answered or complete != []
        return complete[-1] if complete else None


# Other attributes can change all the time, but those decide where something runs: the scores for promotion, and what
# ocf:pacemaker:ping measures. The agents of SAP HANA write the time into the configuration, as ..._lpt, once a minute.
DECIDES = re.compile(b'"master-| expected=')
CHANGES = re.compile(
    b'<(!--|(attribute|last_update|last_change|operation_history|failure|fence_event) )| name="[^"]*_lpt'
)
DECIDES_MOST = re.compile(b'<(cluster_options|ban|node .* online=)')


class Status:
    """What was written last. Its number changes with everything that a prediction depends on."""

    def __init__(self) -> None:
        self.text = self.configuration = b''
        self.number = 0
        self.since = 0.0
        self.state: List[bytes] = []
        self.conditions: List[bytes] = []
        # The conditions of the last prediction, if it was made while something always changed.
        self.restless: Optional[List[bytes]] = None

    def forget(self) -> None:
        self.state = []
        # Each write wakes the exporter. The folder can be full.
        with suppress(OSError):
            if not os.path.exists('../status.xml') or os.path.getsize('../status.xml') > 0:
                write('status.xml', b'')

    def take(self, status: bytes, is_strict: bool) -> bool:
        """An answer says too late when the configuration was changed, so that is read each time. The status does not wait
        for it. False if the configuration could not be read. `is_strict`: no prediction for an earlier state counts."""
        if is_strict and self.restless is not None:
            self.restless, self.state = None, []
        if not self.configuration:
            self.read_configuration()
        self.publish(status)
        try:
            if self.read_configuration():
                self.publish(status)
        except FAILURES:
            return False
        return True

    def read_configuration(self) -> bool:
        """Whether it has changed."""
        configuration = ask('cibadmin', '--query', CONFIGURATION)
        if configuration == self.configuration:
            return False
        write('configuration.xml', clean(configuration))
        self.configuration = configuration
        return True

    def publish(self, status: bytes) -> None:
        configuration = self.configuration.splitlines()
        lines = status.splitlines() + configuration
        # Constraints can ask for any attribute, such as the state of a network card.
        asked = [b' name="%s"' % name for name in set(re.findall(b'[ -]attribute="([^"]+)"', self.configuration))]
        state = [
            line
            for line in lines
            if DECIDES.search(line) or not CHANGES.search(line) or any(name in line for name in asked)
        ]
        if state != self.state:
            self.conditions = [line for line in lines if DECIDES_MOST.search(line)]
            self.conditions += [line for line in configuration if b'_lpt' not in line]
            if monotonic() >= self.since + QUIET or self.restless != self.conditions:
                self.restless = None
                self.number += 1
            self.state, self.since = state, monotonic()
        self.text = status
        write('status.xml', status + self.stamp())

    def stamp(self) -> bytes:
        return b'<!-- %d -->\n' % self.number


class Predictor:
    """A prediction can take seconds of CPU time. The budget grows by 1 a second, up to 600. A second of CPU time costs 30,
    a prediction at most 60, and a failure 300 more: a large cluster gets ten in a row, then one a minute. Constraints can
    depend on the time, so the last one is repeated after ten minutes.

    It waits until nothing has changed for some seconds. If something always changes, such as a resource that fails again
    and again, it waits a minute at most. That prediction counts for the next minute, unless a node, a ban or the
    configuration changes, or somebody has to know the truth."""

    def __init__(self, status: Status) -> None:
        self.status = status
        self.child = 0
        self.predicted = 0
        self.budget = 600.0
        self.counted = self.repeat = 0.0
        self.last = monotonic()

    def pause(self) -> float:
        """For how many seconds it has nothing to do."""
        if self.status.number == self.predicted:
            return 10
        return min(10, max(1, self.status.since + QUIET - monotonic()))

    def start_if_due(self) -> None:
        status, now = self.status, monotonic()
        if self.child and not self.has_ended() or status.number == self.predicted and now < self.repeat:
            return
        self.budget, self.counted = min(600, self.budget + now - self.counted), now
        if self.budget <= 0 or not status.state:
            return
        if now >= status.since + QUIET:
            status.restless, self.repeat = None, now + 600
        elif now >= self.last + PATIENCE:
            status.restless, self.repeat = status.conditions, now + PATIENCE
        else:
            return
        self.predicted, self.last = status.number, now
        self.start()

    def has_ended(self) -> bool:
        pid, result, usage = os.wait4(self.child, os.WNOHANG)
        if pid == 0:
            return False
        self.budget -= min(60, 30 * (usage.ru_utime + usage.ru_stime))
        if result != 0:
            self.predicted = 0
            self.budget -= 300
        self.child = 0
        for name in os.listdir('.'):
            if name.startswith('shadow.'):
                os.remove(name)
        return True

    def start(self) -> None:
        """In a process of its own, which gives all memory back, and can be killed with everything that it has started."""
        self.child = os.fork()
        # Both do it, because nobody knows who is first.
        with suppress(OSError):
            os.setpgid(self.child, self.child)
        if self.child:
            return
        result = 1
        try:
            self.predict()
            result = 0
        except Exception as error:
            if not isinstance(error, FAILURES):
                sys.excepthook(type(error), error, error.__traceback__)
        finally:
            os._exit(result)

    def predict(self) -> None:
        node = ask('crm_node', '--name').decode().strip()
        cib = ask('cibadmin', '--query')
        listed = listed_nodes()
        os.nice(10)
        now, failure = Search(self.status.text, cib, listed), Search(self.status.text, cib, listed, node)
        write('reasons.xml', in_lines([*now.explain(), *failure.stops()]) + self.status.stamp())
        write('losses.xml', in_lines(failure.explain()) + self.status.stamp())


def listed_nodes() -> Set[str]:
    """The ids in corosync.conf. Pacemaker also lists nodes that were removed there. Empty if that is not known."""
    with suppress(OSError):
        return set(re.findall(r'^\s*nodeid:\s*(\d+)', read('/etc/corosync/corosync.conf'), re.MULTILINE))
    return set()


PUBLIC_ELEMENTS = (
    'configuration crm_config node nodes resources primitive template group clone master bundle constraints'
    ' cluster_property_set instance_attributes meta_attributes resource_set resource_ref tag tags obj_ref'
    ' rsc_colocation rsc_order rsc_location rsc_ticket rule fencing-topology fencing-level operations op utilization'
).split()
PUBLIC_VALUES = re.compile(
    '(promoted|master)-max|interleave|pcmk_(host|delay)_(list|map|check|base|max)|drbd_resource'
    '|hana_.*|node-health-.*|.*-watchdog-timeout|priority-fencing-delay|placement-strategy|is-managed|maintenance'
)
CAN_NAME_A_NODE = re.compile('(?i)port|plug|uuid|tag|ip|ipaddr|(.*_)?(node|host|server)_?(s|name|list)?')


def clean(configuration: bytes) -> bytes:
    """Only what is public can be read: no passwords, and nothing that people write, such as comments. A fence device can
    name its node in any parameter, and a fencing level can ask for any attribute of a node. An expression only says
    which attribute it reads, if some program measures that."""
    root = fromstring(configuration)
    nodes = {node.get('uname') for node in root.iter('node')}
    asked = {(level.get('target-attribute'), level.get('target-value')) for level in root.iter('fencing-level')}
    amounts = {pair for pair in root.iterfind('.//utilization/nvpair') if pair.get('value', '').isdigit()}
    permanent = {pair.get('name') for pair in root.iterfind('.//nodes//nvpair')}

    def is_public(element: Element) -> bool:
        name, value = element.get('name', ''), element.get('value')
        if element.tag != 'nvpair':
            return element.tag in PUBLIC_ELEMENTS
        if element in amounts or (name, value) in asked or PUBLIC_VALUES.fullmatch(name):
            return True
        return value in nodes and CAN_NAME_A_NODE.fullmatch(name) is not None

    def cleaned(element: Element) -> List[Element]:
        """What is public in an element that is not takes its place."""
        if element.tag in ('expression', 'date_expression'):
            name = element.get('attribute', '#date')
            is_measured = name == '#date' or name not in permanent and not name.startswith('#')
            return [Element('expression', attribute=name)] if is_measured else []
        element[:] = [each for child in element for each in cleaned(child)]
        element.text, element.tail = None, '\n'
        element.attrib.pop('description', None)
        return [element] if is_public(element) else list(element)

    return b''.join(map(tostring, cleaned(root)))


class Action(NamedTuple):
    """What Pacemaker would do at once."""

    kind: str
    about: str
    node: str
    # The resource is promoted afterwards.
    promoted: bool


ROLES = {'Promoted', 'Master', 'Unpromoted', 'Slave', 'Started', 'Stopped'}
VERBS = {
    'Start': 'starts * on {}',
    'Stop': 'stops *',
    'Move': 'moves * to {}',
    'Migrate': 'moves * to {}',
    'Restart': 'restarts *',
    'Recover': 'restarts *',
    'Promote': 'promotes * on {}',
    'Demote': 'demotes * on {}',
    'Fence': 'fences *',
    'Unfence': 'unfences *',
}
WAITS = {'Fence': 'unclean', 'Unfence': 'unfenced'}
ACTION = re.compile(rf' +\* ({"|".join(VERBS)}) +(?:\(\w+\) )?(\S+)(?: +\( *(.*?) +\))?')


def actions_in(plan: str, name_of: Callable[[str], str]) -> List[Action]:
    """Such as `  * Move    db:0    ( Unpromoted node1 -> Promoted node2 )`."""
    actions = []
    for line in plan.replace('Fence (on)', 'Unfence').splitlines():
        found = ACTION.match(line)
        if found and not line.endswith(('(blocked)', ' blocked')):
            kind, about, change = found.groups('')
            after = change.split('->')[-1].split()
            node = [word for word in after if word not in ROLES][-1:]
            promoted = bool({'Promoted', 'Master'} & {*after})
            actions.append(Action(kind, about if kind == 'Fence' else name_of(about), ''.join(node), promoted))
    return actions


def carried_out(actions: List[Action], graph: Element, name_of: Callable[[str], str]) -> List[Action]:
    """A start can wait for what never happens, such as the stop of a service that nobody manages. The plan lists it all
    the same. `crm_simulate --simulate` would tell, but needs minutes for a large cluster."""
    waiting = {
        action: {trigger.get('id') for trigger in synapse.iterfind('inputs/trigger/*')}
        for synapse in graph
        for action in synapse.iterfind('action_set/*')
    }
    done: Dict[Optional[str], Element] = {}
    count = 0
    while count != len(waiting):
        count = len(waiting)
        for action, needs in [*waiting.items()]:
            if needs <= done.keys():
                done[action.get('id')] = action
                del waiting[action]

    def places(steps: Iterable[Element], *tasks: str) -> Set[Tuple[str, str]]:
        return {
            (name_of(resource.get('id', '')), step.get('on_node', ''))
            for step in steps
            for resource in step.iterfind('primitive')
            if step.get('operation') in tasks
        }

    stuck = places(waiting, 'start', 'promote', 'migrate_from')
    # Of a move, only the stop can be left.
    names = {name for name, _ in stuck}
    stops = [Action('Stop', name, node, False) for name, node in sorted(places(done.values(), 'stop')) if name in names]
    return [each for each in actions if each.kind in ('Stop', 'Demote') or (each.about, each.node) not in stuck] + stops


def in_words(actions: Iterable[Action]) -> str:
    """Such as "starts vip and nginx on node1, stops test"."""
    phrases: Dict[str, List[str]] = {}
    for action in actions:
        names = phrases.setdefault(VERBS[action.kind].format(action.node), [])
        if action.about not in names:
            names.append(action.about)
    return ', '.join(phrase.replace('*', join(names)) for phrase, names in phrases.items())


def join(names: List[str]) -> str:
    shown = names if len(names) < 5 else [*names[:3], f'{len(names) - 3} others']
    return ' and '.join(filter(None, [', '.join(shown[:-1]), shown[-1]]))


ONLINE = {'in_ccm': 'true', 'crmd': 'online', 'join': 'member', 'expected': 'member'}
OFFLINE = ('', '0', 'false', 'offline')


def is_yes(value: str) -> bool:
    return value.lower() in ('true', 'yes', 'on', 'y', '1')


def is_no(value: str) -> bool:
    return value.lower() in ('false', 'no', 'off', 'n', '0')


def is_negative(score: str) -> bool:
    return re.match('-0*[^0]', score) is not None


def without_number(instance: str) -> str:
    return re.sub(r':\d+$', '', instance)


def new_attributes(state: Element, name: str) -> Element:
    attributes = state.find('transient_attributes')
    if attributes is None:
        attributes = SubElement(state, 'transient_attributes', id=state.get('id', ''))
    return SubElement(attributes, 'instance_attributes', id=name)


# What could be repaired or changed, from what is broken to what somebody wants. If several changes would help, the first
# one is the reason.
KINDS = (
    'noDevice ban failed outdated attribute unfit rival full schedule locked quorum offline shutdown standby unhealthy'
    ' maintenance maintenanceMode unmanaged ticketLost disabled stopAll ticket refused constraint optIn order'
).split()


class Change:
    """What one command could repair or change, such as a ban. `edits` do that in a copy of the configuration."""

    def __init__(self, kind: str, name: str, detail: str) -> None:
        self.kind, self.name, self.detail = kind, name, detail
        self.nodes: List[str] = []
        self.edits: List[Callable[[], object]] = []

    def in_xml(self) -> Dict[str, str]:
        return {'kind': self.kind, 'name': self.name, 'detail': self.detail, 'nodes': ' '.join(self.nodes)}


class Cib:
    """A copy of Pacemaker's configuration and status, in which things can be changed."""

    def __init__(self, xml: bytes, services: 'Services', listed: Set[str], failing: str) -> None:
        self.root = fromstring(xml)
        self.services, self.failing = services, failing
        for parent in self.root.findall('.//nodes') + self.root.findall('status'):
            for node in parent.findall('*[@uname]'):
                # Corosync's configuration lacks it, so it cannot come back.
                if listed and node.get('id', '').isdigit() and node.get('id') not in listed:
                    parent.remove(node)
        self.remove_references()
        self.parents = {child: parent for parent in self.root.iter() for child in parent}
        self.found: Dict[Tuple[str, str, str], Change] = {}
        self.find_options()
        self.find_resources()
        self.find_constraints()
        self.find_nodes()
        self.changes = sorted(self.found.values(), key=lambda change: KINDS.index(change.kind))

    def remove_references(self) -> None:
        """Pacemaker refuses a copy in which an ACL, a rule or a set refers to something that a change has removed."""
        for acls in self.root.iterfind('configuration/acls'):
            acls.clear()
        shared = [*self.root.iter('rule'), *self.root.iter('resource_set')]
        originals = {each.get('id'): each for each in shared if 'id' in each.attrib}
        for number, link in enumerate(shared):
            if link.get('id-ref') in originals:
                copy = deepcopy(originals[link.get('id-ref')])
                link.attrib, link[:] = copy.attrib, list(copy)
                for each in link.iter():
                    if 'id' in each.attrib and each.tag != 'resource_ref':
                        each.attrib['id'] += f'-copy-{number}'
                # It can have links, too.
                shared += link.iterfind('.//*[@id-ref]')

    def offer(self, edit: Callable[[], object], kind: str, name: str = '', detail: str = '', node: str = '') -> None:
        change = self.found.setdefault((kind, name, detail), Change(kind, name, detail))
        change.edits.append(edit)
        if node and node not in change.nodes:
            change.nodes.append(node)

    def drop(self, element: Element, kind: str, name: str = '', detail: str = '', node: str = '') -> None:
        self.offer(partial(self.parents[element].remove, element), kind, name, detail, node)

    def find_options(self) -> None:
        if is_no(self.root.get('have-quorum', '')):
            self.offer(partial(self.root.set, 'have-quorum', '1'), 'quorum')
        # Pacemaker's scheduler takes any watchdog for a fence device. Without this time, it is none.
        times = [each for each in self.root.iterfind('.//crm_config/*/nvpair') if 'watchdog-timeout' in each.get('name', '')]
        has_watchdog = any(not each.get('value', '').startswith('0') for each in times)
        switches = []
        for pair in self.root.iterfind('.//crm_config/*/nvpair'):
            name, value = pair.get('name', ''), pair.get('value', '')
            if name == 'maintenance-mode' and is_yes(value):
                self.drop(pair, 'maintenanceMode')
            elif name == 'stop-all-resources' and is_yes(value):
                self.drop(pair, 'stopAll')
            elif name == 'symmetric-cluster' and is_no(value):
                self.drop(pair, 'optIn')
            elif name == 'placement-strategy' and value != 'default':
                self.drop(pair, 'full')
            elif name == 'have-watchdog' and not has_watchdog:
                pair.set('value', 'false')
            elif name in ('stonith-enabled', 'fencing-enabled'):
                switches.append(pair)
        options = self.root.find('.//crm_config')
        if not switches and options is not None:
            block = SubElement(options, 'cluster_property_set', id='assumed-options')
            switches = [SubElement(block, 'nvpair', id='assumed-fencing', name='stonith-enabled', value='true')]
        # Without a fence device, nothing starts, unless somebody has disabled fencing.
        has_device = self.root.find('.//primitive[@class="stonith"]') is not None
        if not has_device and not any(is_no(switch.get('value', '')) for switch in switches):
            for switch in switches:
                self.offer(partial(switch.set, 'value', 'false'), 'noDevice')

    def find_resources(self) -> None:
        for pair in self.root.iterfind('.//meta_attributes/nvpair'):
            name, value = pair.get('name', ''), pair.get('value', '')
            owner = self.parents[self.parents[pair]]
            resource = owner.get('id', '')
            if name == 'target-role' and value.lower() in ('stopped', 'unpromoted', 'slave'):
                is_inherited = owner.tag in ('template', 'rsc_defaults')
                self.drop(pair, 'disabled', resource, pair.get('id', '') if is_inherited else '')
            elif re.fullmatch('(promoted|master)(-node)?-max', name) and value == '0':
                self.drop(pair, 'disabled', resource, pair.get('id', ''))
            elif name == 'is-managed' and is_no(value) or name == 'maintenance' and is_yes(value):
                self.drop(pair, 'unmanaged', resource)

    def find_constraints(self) -> None:
        permanent = {pair.get('name') for pair in self.root.iterfind('.//nodes//nvpair')}
        # Another site has them, or somebody has taken them away by hand, which leaves no owner.
        elsewhere = {each.get('id') for each in self.root.iter('ticket_state') if each.get('owner') != '-1'}
        for constraint in self.root.iterfind('.//constraints/*'):
            name, resource = constraint.get('id', ''), constraint.get('rsc', '')
            keeps_away = is_negative(constraint.get('score', ''))
            attributes = [each.get('attribute', '') for each in constraint.iter('expression')]
            # By an agent, such as the connection to a gateway.
            measured = [each for each in attributes if each not in permanent and not each.startswith('#')]
            about = ('order', name, '')
            if constraint.tag == 'rsc_ticket':
                ticket = constraint.get('ticket', '')
                about = 'ticket' if ticket in elsewhere else 'ticketLost', ticket, ''
            elif constraint.tag == 'rsc_colocation' and keeps_away:
                about = 'rival', resource or name, constraint.get('with-rsc', '')
            elif constraint.tag == 'rsc_location':
                if name.startswith('cli-'):
                    about = 'ban', resource, ''
                elif name.startswith('drbd-fence-by-handler'):
                    about = 'outdated', resource, ''
                elif constraint.find('.//date_expression') is not None:
                    about = 'schedule', resource, name
                elif measured:
                    about = 'attribute', resource, measured[-1]
                elif keeps_away or len(constraint) > 0:
                    about = 'constraint', resource, name
                else:
                    continue
            self.drop(constraint, *about, node=constraint.get('node', ''))

    def find_nodes(self) -> None:
        status = self.root.find('status')
        # Since 2.1.6, a node that was never seen has a state without its name.
        names = {node.get('id'): node.get('uname', '') for node in self.root.iterfind('.//nodes/node')}
        found = self.root.findall('status/node_state')
        states = {state.get('uname', names.get(state.get('id'), '')): state for state in found}
        for node in self.root.iterfind('.//nodes/node'):
            name = node.get('uname', '')
            for pair in node.iter('nvpair'):
                self.find_attribute(pair, name)
            if status is not None and name not in states and node.get('type') != 'remote':
                state = Element('node_state', {'id': node.get('id', ''), 'uname': name, **ONLINE})
                self.find_replicas(state, name)
                self.offer(partial(status.append, state), 'offline', name, node=name)
        for name, state in states.items():
            is_up = state.get('join') == 'member' and not {state.get('in_ccm', ''), state.get('crmd', '')} & {*OFFLINE}
            is_remote = is_yes(state.get('remote_node', '')) or name in self.services.hosts
            if not is_up and not is_remote:
                self.offer(partial(state.attrib.update, ONLINE), 'offline', name, node=name)
                for element in state.findall('lrm'):
                    self.drop(element, 'offline', name)
            for pair in state.findall('.//nvpair[@name="shutdown"]'):
                kind = 'shutdown' if is_up or is_remote else 'offline'
                self.drop(pair, kind, name, node=name)
                self.offer(partial(state.set, 'expected', 'member'), kind, name)
            for pair in state.iter('nvpair'):
                self.find_attribute(pair, name)
            for history in state.iter('lrm_resource'):
                self.find_failures(history, name)
            if name != self.failing:
                self.find_replicas(state, name)

    def find_attribute(self, pair: Element, node: str) -> None:
        name, value = pair.get('name', ''), pair.get('value', '')
        failure = re.match(r'(?:fail-count|last-failure)-(.*?)(:\d+)?(#.*)?$', name)
        if name in ('standby', 'maintenance') and is_yes(value):
            self.drop(pair, name, node, node=node)
        elif name.startswith('#health') and (is_negative(value) or value in ('red', 'yellow')):
            healthy = '0' if is_negative(value) else 'green'
            self.offer(partial(pair.set, 'value', healthy), 'unhealthy', node, node=node)
        elif failure:
            self.drop(pair, 'failed', failure.group(1), node=node)

    def find_failures(self, history: Element, node: str) -> None:
        resource = without_number(history.get('id', ''))
        if history.get('shutdown-lock'):
            self.offer(partial(history.set, 'shutdown-lock', '0'), 'locked', node, node=node)
        for result in history.iter('lrm_rsc_op'):
            code = result.get('rc-code', '')
            was_expected = result.get('op-status') in ('0', '-1') and code in ('0', '7', '8', '9', '190', '191')
            if was_expected and not result.get('id', '').endswith('_last_failure_0'):
                continue
            if result.get('operation') == 'monitor' and result.get('interval') == '0' and code in ('2', '3', '4', '5', '6'):
                # It cannot run there, so it does not.
                self.offer(partial(result.set, 'rc-code', '7'), 'refused', resource, node=node)
            else:
                self.drop(result, 'failed', resource, node=node)

    def find_replicas(self, state: Element, node: str) -> None:
        """An agent says only while it runs whether its replica may be promoted. Of the others, this assumes it, with a
        score that does not replace the primary."""
        owners = [each for each in self.root.iterfind('.//nodes/node') if each.get('uname') == node] + [state]
        scores = {pair.get('name'): pair for owner in owners for pair in owner.iter('nvpair')}
        block = new_attributes(state, f'assumed-{node}')
        for clone in self.root.iterfind('.//resources/*'):
            options = {pair.get('name'): pair.get('value', '') for pair in clone.iterfind('meta_attributes/nvpair')}
            is_bundle = any({'promoted-max', 'masters'} & {*each.attrib} for each in clone)
            if clone.tag != 'master' and not is_bundle and not is_yes(options.get('promotable', '')):
                continue
            # Only if they are unique, instances have scores of their own.
            numbers = range(len(self.root.findall('.//nodes/node'))) if is_yes(options.get('globally-unique', '')) else []
            for primitive in clone.iter('primitive'):
                resource = primitive.get('id', '')
                # These choose the new primary after the loss of the old one.
                is_late = self.failing and primitive.get('type') in ('mariadb', 'pgsql')
                for name in [f'master-{resource}', *(f'master-{resource}:{number}' for number in numbers)]:
                    score = scores.get(name)
                    if score is not None and re.match(r'\+?([1-9]|INF)', score.get('value', '')):
                        continue
                    allow: Callable[[], object] = partial(
                        SubElement, block, 'nvpair', id=f'{name}-{node}', name=name, value='1'
                    )
                    if score is not None:
                        allow = partial(score.set, 'value', '1')
                    if (node, resource) in self.services.running and not is_late:
                        # The score of a container is its own or that of its host. People know the host.
                        self.offer(allow, 'unfit', resource, node='' if node in self.services.hosts else node)
                    else:
                        allow()


class Services:
    """What crm_mon says about services: where they run, and which do not."""

    def __init__(self, status: bytes) -> None:
        root = fromstring(status)
        self.is_maintained = root.find('.//cluster_options[@maintenance-mode="true"]') is not None
        self.running: Set[Tuple[str, str]] = set()
        self.unmanaged: Set[Tuple[str, str]] = set()
        # The nodes on which a service serves, and is promoted if it can be.
        self.serving: Dict[str, Set[str]] = {}
        promotable = root.findall('.//clone[@multi_state="true"]//resource')
        # A bundle does not say that it promotes.
        promotable += [each for each in root.iter('resource') if each.get('role') in ROLES - {'Started', 'Stopped'}]
        self.promotable = {without_number(each.get('id', '')) for each in promotable}
        self.cloned = {without_number(each.get('id', '')) for each in root.iterfind('.//clone//resource')}
        # The containers of a bundle are its instances.
        self.bundles = {
            f"{bundle.get('id')}-{bundle.get('type')}-{replica.get('id')}": bundle.get('id', '')
            for bundle in root.iter('bundle')
            for replica in bundle
        }
        # Containers and virtual machines that are nodes themselves, and the nodes on which they run.
        guests = {node.get('id_as_resource'): node.get('name', '') for node in root.iterfind('nodes/node[@id_as_resource]')}
        self.hosts: Dict[str, Set[str]] = {}
        for resource in root.iter('resource'):
            name = self.name_of(resource.get('id', ''))
            serving = self.serving.setdefault(name, set())
            # Nobody knows what runs on the others.
            nodes = {node.get('name', '') for node in resource.iterfind('node[@cached="true"]')}
            self.running |= {(node, name) for node in nodes}
            if resource.get('id') in guests:
                self.hosts[guests[resource.get('id')]] = nodes
            if resource.get('role') not in ('Unpromoted', 'Slave'):
                serving |= nodes
            if resource.get('managed') == 'false' and not resource.get('resource_agent', '').startswith('stonith:'):
                self.unmanaged |= {(node, name) for node in nodes}
        self.running |= {(host, name) for node, name in self.running for host in self.hosts.get(node, ())}

    def name_of(self, instance: str) -> str:
        return self.bundles.get(instance, without_number(instance))


class Search:
    """Pacemaker's scheduler says what would happen after which changes. `failing` is a node that fails."""

    def __init__(self, status: bytes, cib: bytes, listed: Set[str], failing: str = '') -> None:
        self.services = Services(status)
        self.copy = partial(Cib, cib, self.services, listed, failing)
        self.failing = failing
        self.lost = {failing, *(guest for guest, hosts in self.services.hosts.items() if failing in hosts)}
        self.changes = self.copy().changes
        self.plans: Dict[Tuple[str, ...], List[Action]] = {}
        self.limit = float('inf')

    def simulate(self, cib: Cib, *options: str) -> List[Action]:
        command = ['crm_simulate', '--xml-pipe', *options, '--run', '--save-graph=/dev/stdout']
        output = ask(*command, text=tostring(cib.root), seconds=60).decode()
        # The graph can be in the middle of a line of the plan.
        graph = ''.join(re.findall(r'<transition_graph (?:[^>]*/>|.*</transition_graph>)\n?', output, re.DOTALL))
        # The parameters of resources can have names that XML does not allow.
        steps = fromstring(re.sub('<attributes .*"', '<attributes', graph))
        name_of = self.services.name_of
        return carried_out(actions_in(output.replace(graph, ''), name_of), steps, name_of)

    def plan(self, changes: Iterable[int], *options: str) -> List[Action]:
        key = (*options, *map(str, sorted(changes)))
        if key not in self.plans:
            if cpu_time() > self.limit:
                raise TimeoutError
            cib = self.copy()
            for index in changes:
                for edit in cib.changes[index].edits:
                    edit()
            self.plans[key] = self.simulate(cib, *options)
        return self.plans[key]

    def helps(self, resource: str, changes: Iterable[int]) -> bool:
        failure = [f'--node-fail={self.failing}'] if self.failing else []
        return self.serves(resource, self.plan(changes, *failure))

    def serves(self, resource: str, plan: List[Action]) -> bool:
        """Whether it would serve anywhere afterwards, which a replica does not."""
        actions = [each for each in plan if each.about == resource and each.kind not in WAITS]
        ends = [action for action in actions if action.kind in ('Stop', 'Demote')]
        goes_on = self.services.serving[resource] - self.lost - {action.node for action in ends}
        is_plain = resource not in self.services.promotable
        return bool(goes_on) or any(is_plain or action.promoted for action in actions if action not in ends)

    def cure(self, resource: str) -> Optional[List[int]]:
        """The changes that are needed for it, mostly one: the last one of the shortest beginning of the list that helps.
        If that does not help alone, the same again for the rest of the list."""
        needed: List[int] = []
        count = len(self.changes)
        while not self.helps(resource, needed):
            # Mostly, one of the first changes helps. Rarely, fewer changes help more.
            sizes = [min(8, count), *(count >> halves for halves in range(count.bit_length()))]
            most = next((size for size in sizes if self.helps(resource, [*range(size), *needed])), 0)
            if most == 0:
                return None
            least = 8 if most > 8 else 0
            while most - least > 1:
                middle = (least + most) // 2
                if self.helps(resource, [*range(middle), *needed]):
                    most = middle
                else:
                    least = middle
            count = most - 1
            needed.append(count)
        return needed

    def reasons(self) -> Iterator[Element]:
        """Why services do not run, or would not run again after the failure."""
        for resource, nodes in self.services.serving.items():
            if bool(nodes) != bool(self.failing):
                continue
            try:
                needed = self.cure(resource)
                if needed:
                    self.plan(needed)
            except TimeoutError:
                # The first plan has said that it would not run again.
                if not self.failing:
                    raise
                needed = None
            reason = Element('reason', resource=resource)
            if needed:
                first, *others = (self.changes[index].in_xml() for index in needed)
                reason.attrib.update(first, effects=in_words(self.plan(needed)))
                for other in others:
                    SubElement(reason, 'also', other)
            elif needed is None:
                reason.set('kind', 'noNode')
            elif self.failing:
                continue
            else:
                waits = [(WAITS[action.kind], action.about) for action in self.plan([]) if action.kind in WAITS]
                kind, name = [('soon', ''), *waits][-1]
                reason.attrib.update(kind=kind, name=name)
            yield reason

    def twins(self) -> Iterator[Element]:
        """What a clean stop of its node would leave running there, and start elsewhere."""
        if self.services.is_maintained:
            return
        for node in sorted({node for node, _ in self.services.unmanaged}):
            for action in self.plan([], f'--node-down={node}'):
                if (node, action.about) in self.services.unmanaged and action.kind in ('Start', 'Promote'):
                    yield Element('twin', resource=action.about, node=node, other=action.node)

    def missing(self) -> Iterator[Element]:
        """Instances of clones that only a failure keeps away, and replicas that only their agent does not promote."""
        for kind, wanted in (('failed', 'Start'), ('unfit', 'Promote')):
            changes = [index for index, change in enumerate(self.changes) if change.kind == kind]
            plan = self.plan(changes) if changes else []
            demoted = {action.about for action in plan if action.kind == 'Demote'}
            for action in plan:
                is_needed = self.services.serving.get(action.about) and action.about not in demoted
                if is_needed and action.kind == wanted and action not in self.plan([]):
                    yield Element(kind, resource=action.about, node=action.node)

    def restarts(self) -> Iterator[Element]:
        """Clones that restart everywhere when a node comes back. This forgets what runs on one that others have, too."""
        serving = self.services.serving
        clones = {resource: serving[resource] for resource in self.services.cloned if len(serving[resource]) > 1}
        if len(clones) < 2:
            return
        node = min(set().union(*clones.values()))
        cib = self.copy()
        for history in cib.root.findall(f'status/node_state[@uname="{node}"]/lrm/lrm_resources/lrm_resource'):
            if without_number(history.get('id', '')) in clones:
                cib.parents[history].remove(history)
        restarted = {action.about for action in self.simulate(cib) if action.kind == 'Restart'}
        for resource in sorted(restarted & {*clones}):
            yield Element('restart', resource=resource)

    def stops(self) -> Iterator[Element]:
        """What a shutdown of the node takes away, apart from what runs there and would not survive its failure either."""
        cib = self.copy()
        for state in cib.root.iterfind(f'status/node_state[@uname="{self.failing}"]'):
            SubElement(new_attributes(state, 'leaving'), 'nvpair', id='leaving', name='shutdown', value=str(int(time())))
        plan = self.simulate(cib)
        for resource, nodes in self.services.serving.items():
            if nodes and not self.serves(resource, plan) and (not nodes & self.lost or self.helps(resource, [])):
                yield Element('stops', resource=resource, node=self.failing)

    def explain(self) -> Iterator[Element]:
        self.limit = cpu_time() + CPU_TIME
        if not self.failing:
            yield from self.twins()
        # Large clusters can have too many questions.
        with suppress(TimeoutError):
            yield from self.reasons()
            if not self.failing:
                yield from [*self.missing(), *self.restarts()]


def in_lines(elements: Iterable[Element]) -> bytes:
    return b''.join(tostring(each) + b'\n' for each in elements)


if __name__ == '__main__':
    main(*sys.argv[1:2])
