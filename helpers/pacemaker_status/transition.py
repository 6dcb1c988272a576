"""Parses the output of crm_simulate into the actions that Pacemaker would execute."""
import re
from typing import Callable, Dict, Iterable, List, Match, NamedTuple, Optional, Set, Tuple
from xml.etree.ElementTree import Element, fromstring

# Maps the ID of a clone instance or a bundle's container to the ID of its resource.
ResourceResolver = Callable[[str], str]


class Action(NamedTuple):
    """One line of the transition summary: something that Pacemaker would do immediately."""

    # A key of ACTION_PHRASES, such as "Start".
    kind: str
    # The resource or, for fencing and unfencing, the node.
    subject: str
    # The node on which the action takes effect. For a move, this is the destination.
    node: str
    # Whether the resource is promoted after the action.
    is_promoted: bool
    # The subject with its instance number, such as "db:0".
    instance: str
    # Whether the action adds an instance. The summary omits the start of one that is promoted at once.
    adds_instance: bool = False


ROLES = {'Promoted', 'Master', 'Unpromoted', 'Slave', 'Started', 'Stopped'}
# "*" stands for the subjects, and "{}" for the node.
ACTION_PHRASES = {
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
ACTION_LINE = re.compile(rf' +\* ({"|".join(ACTION_PHRASES)}) +(?:\(\w+\) )?(\S+)(?: +\( *(.*?) +\))?')
GRAPH_XML = re.compile(r'<transition_graph (?:[^>]*/>|.*</transition_graph>)\n?', re.DOTALL)


def parse_transition(output: str, resolve: ResourceResolver) -> List[Action]:
    """Returns the executable actions in the output of `crm_simulate --run --save-graph=/dev/stdout`."""
    # The graph can appear in the middle of a line of the summary.
    return remove_blocked_actions(parse_summary(GRAPH_XML.sub('', output), resolve), parse_graph(output), resolve)


def parse_graph(output: str, keeps_attributes: bool = False) -> Element:
    """Returns the transition graph in the output of `crm_simulate --save-graph=/dev/stdout`."""
    def quote(match: Match[str]) -> str:
        return f'<attributes text="{escape_attribute(match.group(1))}"' if keeps_attributes else '<attributes'

    # Resource parameters become XML attributes, even if their names are not valid in XML.
    return fromstring(re.sub('<attributes( .*")', quote, ''.join(GRAPH_XML.findall(output))))


def read_step_attributes(step: Element) -> Dict[str, str]:
    """Returns the parameters and options of a step in a graph that has kept them. The values remain escaped."""
    return dict(re.findall(' ([^"]+?)="([^"]*)"', ''.join(each.get('text', '') for each in step.iterfind('attributes'))))


def escape_attribute(value: str) -> str:
    """Escapes the value of an XML attribute."""
    return value.replace('&', '&amp;').replace('<', '&lt;').replace('>', '&gt;').replace('"', '&quot;')


def parse_summary(summary: str, resolve: ResourceResolver) -> List[Action]:
    """Parses lines such as `  * Move    db:0    ( Unpromoted node1 -> Promoted node2 )`."""
    actions = []
    for line in summary.replace('Fence (on)', 'Unfence').splitlines():
        match = ACTION_LINE.match(line)
        if match and not line.endswith(('(blocked)', ' blocked')):
            kind, subject, change = match.groups('')
            destination = change.split('->')[-1].split()
            nodes = [word for word in destination if word not in ROLES]
            is_promoted = 'Promoted' in destination or 'Master' in destination
            resolved = subject if kind == 'Fence' else resolve(subject)
            adds_instance = kind == 'Start' or change.startswith('Stopped ->')
            actions.append(Action(kind, resolved, ''.join(nodes[-1:]), is_promoted, subject, adds_instance))
    return actions


def split_graph_steps(graph: Element) -> Tuple[List[Element], List[Element]]:
    """Returns the steps of a transition graph that can complete, and those that would wait forever."""
    pending = {
        step: {trigger.get('id') for trigger in synapse.iterfind('inputs/trigger/*')}
        for synapse in graph
        for step in synapse.iterfind('action_set/*')
    }
    completed: Dict[Optional[str], Element] = {}
    previous_count = 0
    while previous_count != len(pending):
        previous_count = len(pending)
        for step, prerequisites in [*pending.items()]:
            if prerequisites <= completed.keys():
                completed[step.get('id')] = step
                del pending[step]
    return [*completed.values()], [*pending]


def remove_blocked_actions(actions: List[Action], graph: Element, resolve: ResourceResolver) -> List[Action]:
    """Removes the actions whose prerequisites in the transition graph can never complete.

    The summary lists a start even if it waits for something that never happens, such as the stop of an unmanaged
    resource. `crm_simulate --simulate` would detect that, but it takes minutes on a large cluster.
    """
    completed, pending = split_graph_steps(graph)

    def find_instances_and_nodes(steps: Iterable[Element], *operations: str) -> Set[Tuple[str, str]]:
        return {
            (resource.get('id', ''), step.get('on_node', ''))
            for step in steps
            for resource in step.iterfind('primitive')
            if step.get('operation') in operations
        }

    waiting = find_instances_and_nodes(pending, 'start', 'promote', 'migrate_from')
    blocked = {(resolve(instance), node) for instance, node in waiting}
    blocked_resources = {resource for resource, _ in blocked}
    executable = [each for each in actions if each.kind in ('Stop', 'Demote') or (each.subject, each.node) not in blocked]
    # A move whose start is blocked can still stop the resource.
    stopped = sorted(find_instances_and_nodes(completed, 'stop'))
    stops = [Action('Stop', resolve(instance), node, False, instance) for instance, node in stopped]
    return executable + [each for each in stops if each.subject in blocked_resources]


def count_growth(resource: str, transition: List[Action]) -> int:
    """Returns by how many instances a transition increases those of a resource. The result can be negative."""
    actions = [each for each in transition if each.subject == resource]
    return sum(each.adds_instance for each in actions) - sum(each.kind == 'Stop' for each in actions)


def index_arrivals(transition: List[Action]) -> Dict[Tuple[str, str], Action]:
    """Returns the actions that can bring an instance to a node, by node and resource."""
    # Pacemaker can fill a gap by moving an instance there, and starting a new one in its place.
    return {(each.node, each.subject): each for each in transition if each.kind in ('Start', 'Promote', 'Move')}


def list_added_promotions(transition: List[Action]) -> List[Action]:
    """Returns the promotions that replace no other primary."""
    demoted = {action.subject for action in transition if action.kind == 'Demote'}
    return [action for action in transition if action.kind == 'Promote' and action.subject not in demoted]


def group_by_subject(actions: Iterable[Action]) -> Dict[str, List[Action]]:
    """Returns the actions of each resource or fenced node."""
    groups: Dict[str, List[Action]] = {}
    for action in actions:
        groups.setdefault(action.subject, []).append(action)
    return groups


def describe_actions(actions: Iterable[Action]) -> str:
    """Returns a text such as "starts vip and nginx on node1, stops test"."""
    subjects_by_phrase: Dict[str, List[str]] = {}
    for action in actions:
        subjects = subjects_by_phrase.setdefault(ACTION_PHRASES[action.kind].format(action.node), [])
        if action.subject not in subjects:
            subjects.append(action.subject)
    return ', '.join(phrase.replace('*', format_names(subjects)) for phrase, subjects in subjects_by_phrase.items())


def format_names(names: List[str]) -> str:
    """Returns "a, b and c". Five or more names are shortened to "a, b, c and 2 others"."""
    shown = names if len(names) < 5 else [*names[:3], f'{len(names) - 3} others']
    return ' and '.join(filter(None, [', '.join(shown[:-1]), shown[-1]]))
