"""A copy of the CIB on which the scheduler's transitions are executed. No resource agent runs."""
import re
import subprocess
from contextlib import suppress
from typing import Callable, Dict, List, NamedTuple
from xml.etree.ElementTree import Element, SubElement, tostring

from .cib import add_transient_attribute_set
from .cib_edits import ONLINE_NODE_STATE
from .operation_history import OperationHistory
from .placement import ResourcePlacement
from .system import run_tool, used_cpu_seconds
from .transition import parse_graph, read_step_attributes, split_graph_steps

# One transition can enable another. A cluster that needs more than this many in a row does not settle.
MAX_TRANSITIONS = 8
SIMULATED_CIB_FILE = 'shadow.reboot'
TOOL_TIMEOUT_SECONDS = 120
OFFLINE_NODE_STATE = {'in_ccm': 'false', 'crmd': 'offline', 'join': 'down', 'expected': 'down'}
# The operations that change where a resource runs, or in which role.
RESOURCE_CHANGES = ('start', 'stop', 'promote', 'demote', 'migrate_to', 'migrate_from')

# Node attributes by name.
Attributes = Dict[str, str]


class Operation(NamedTuple):
    """An executed step that changes the cluster."""

    # One of RESOURCE_CHANGES, "stonith" or "do_shutdown".
    name: str
    node: str
    # The ID of a resource or of a clone instance. Empty for an operation on the node itself.
    instance: str = ''


class NeverSettles(Exception):
    """The scheduler finds no stable placement."""


class NodeFenced(Exception):
    """The scheduler fences the node that the argument names. The effects of that are not simulated."""


class SimulatedCluster:
    """The simulated state. No transition starts after `cpu_limit_seconds`: that raises TimeoutError."""

    def __init__(self, root: Element, cpu_limit_seconds: float) -> None:
        self.root = root
        self.cpu_deadline_seconds = used_cpu_seconds() + cpu_limit_seconds

    def plan_transition(self) -> List[Element]:
        """Returns the steps of the next transition that can complete, each after its prerequisites."""
        if used_cpu_seconds() > self.cpu_deadline_seconds:
            raise TimeoutError
        command = ['crm_simulate', '--xml-pipe', '--run', '--save-graph=/dev/stdout']
        output = run_tool(*command, stdin=tostring(self.root), timeout_seconds=TOOL_TIMEOUT_SECONDS)
        return split_graph_steps(parse_graph(output.decode(), keeps_attributes=True))[0]

    def is_idle(self) -> bool:
        """Returns whether no operation is under way, and the scheduler has nothing to do."""
        online = self.root.findall('status/node_state[@join="member"]') + self.root.findall('status/*[@remote_node="true"]')
        if any(state.find('lrm/*/*/lrm_rsc_op[@op-status="-1"][@interval="0"]') is not None for state in online):
            return False
        return not list_operations(self.plan_transition())

    def settle(self, until: str = '', react: Callable[[List[Operation]], None] = lambda _: None) -> List[Operation]:
        """Executes transitions until one changes no resource or has the operation `until`. Returns their operations.

        `react` gets the operations of each transition, and can change attributes as the agents would.
        """
        executed: List[Operation] = []
        for _ in range(MAX_TRANSITIONS):
            steps, history = self.plan_transition(), OperationHistory(self.root)
            for step in steps:
                history.record(step)
            operations = list_operations(steps)
            for operation in operations:
                if operation.name == 'stonith':
                    raise NodeFenced(operation.node)
            executed += operations
            react(operations)
            names = {operation.name for operation in operations}
            if names.isdisjoint(RESOURCE_CHANGES) or until in names:
                return executed
        raise NeverSettles

    def read_placement(self) -> ResourcePlacement:
        """Returns where the resources are now."""
        with open(SIMULATED_CIB_FILE, 'wb') as file:
            file.write(tostring(self.root))
        command = ['env', f'CIB_file={SIMULATED_CIB_FILE}', 'crm_mon', '--inactive', '--output-as=xml']
        # The other sections can crash crm_mon 2.1, and version 2.0.3 cannot leave them out.
        with suppress(subprocess.CalledProcessError):
            sections = ['--exclude=all', '--include=nodes,resources']
            return ResourcePlacement(run_tool(*command, *sections, timeout_seconds=TOOL_TIMEOUT_SECONDS))
        return ResourcePlacement(run_tool(*command, timeout_seconds=TOOL_TIMEOUT_SECONDS))

    def take_offline(self, node: str) -> None:
        """Lets a node leave cleanly. Only its shutdown locks remain of its history."""
        self.set_attributes(node, {})
        for state in self.root.iterfind(f'status/node_state[@uname="{node}"]'):
            state.attrib.update(OFFLINE_NODE_STATE)
            for entries in state.iter('lrm_resources'):
                entries[:] = [each for each in entries if each.get('shutdown-lock', '0') != '0']

    def bring_online(self, node: str, attributes: Attributes) -> None:
        """Lets a node join with these transient attributes."""
        self.set_attributes(node, attributes)
        for state in self.root.iterfind(f'status/node_state[@uname="{node}"]'):
            state.attrib.update(ONLINE_NODE_STATE)

    def get_attributes(self, node: str) -> Attributes:
        """Returns the transient attributes of a node."""
        pairs = self.root.iterfind(f'status/node_state[@uname="{node}"]/transient_attributes/*/nvpair')
        return {pair.get('name', ''): pair.get('value', '') for pair in pairs}

    def set_attributes(self, node: str, attributes: Attributes) -> None:
        """Replaces all transient attributes of a node."""
        for state in self.root.iterfind(f'status/node_state[@uname="{node}"]'):
            for previous in state.findall('transient_attributes'):
                state.remove(previous)
            attribute_set = add_transient_attribute_set(state, f'simulated-{node}')
            for number, (name, value) in enumerate(attributes.items()):
                SubElement(attribute_set, 'nvpair', id=f'simulated-{node}-{number}', name=name, value=value)


def list_operations(steps: List[Element]) -> List[Operation]:
    """Returns the steps that change a resource, shut a node down or fence it."""
    operations = []
    for step in steps:
        name, node = step.get('operation', ''), step.get('on_node', '')
        if step.tag == 'rsc_op' and name in RESOURCE_CHANGES:
            operations.append(Operation(name, node, re.sub(f'_{name}_0$', '', step.get('operation_key', ''))))
        # A guest node is fenced by a pseudo-event. Unfencing does no harm.
        elif name in ('do_shutdown', 'stonith') and read_step_attributes(step).get('CRM_meta_stonith_action') != 'on':
            operations.append(Operation(name, node))
    return operations
