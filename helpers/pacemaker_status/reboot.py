"""Simulates a whole reboot of the local node: its clean shutdown, its absence and its return."""
import os
import re
import subprocess
from contextlib import suppress
from time import time
from typing import Dict, Iterator, Set, Tuple
from xml.etree.ElementTree import Element, SubElement, fromstring, tostring

from .cib import add_transient_attribute_set, is_positive, is_true, parse_editable_cib
from .cib_edits import ONLINE_NODE_STATE, is_promoted_late
from .placement import ResourcePlacement
from .search import CPU_LIMIT_SECONDS, CauseSearch
from .system import EXPECTED_ERRORS, run_tool, used_cpu_seconds
from .transition import parse_graph, parse_transition, split_graph_steps

# The cost of executing a transition grows with the square of the operation history, and one run cannot be interrupted
# at the CPU limit. So a cluster with more pairs of node and resource than this gets only an estimate.
MAX_HISTORY_ENTRIES = 400
# One transition can enable another. A cluster that needs more than this many in a row does not settle.
MAX_TRANSITIONS = 6
SIMULATED_CIB_FILE = 'shadow.reboot'

# With these causes, the operator has chosen the nodes of a resource permanently.
PINNING_CAUSES = ('constraint', 'optIn', 'schedule')
# These causes take an instance from a clone, or keep it from returning. A node that is offline, in standby or in
# maintenance refuses other reboots by itself.
DEGRADING_CAUSES = ('ban', 'failed', 'unfit', 'unhealthy', 'unmanaged', 'maintenanceMode')
# Transient attributes that do not return with a node after its reboot.
FORGOTTEN_ATTRIBUTE = re.compile('(shutdown|terminate|standby|maintenance|(fail-count|last-failure)-.*)$')

# Node attributes by name.
Attributes = Dict[str, str]


class SimulatedCluster:
    """A copy of the CIB on which crm_simulate executes transitions. No resource agent runs."""

    def __init__(self, root: Element) -> None:
        self.root = root
        self.cpu_deadline_seconds = used_cpu_seconds() + CPU_LIMIT_SECONDS
        # The operations of the last transition that could be executed.
        self.operations: Set[str] = set()

    def execute_transition(self, *options: str) -> None:
        """Executes the next transition. `options` are passed to crm_simulate. Raises TimeoutError above the CPU limit."""
        if used_cpu_seconds() > self.cpu_deadline_seconds:
            raise TimeoutError
        with suppress(FileNotFoundError):
            os.remove(SIMULATED_CIB_FILE)
        command = ['crm_simulate', '--xml-pipe', *options, '--simulate', '--save-graph=/dev/stdout']
        try:
            output = run_tool(*command, f'--save-output={SIMULATED_CIB_FILE}', stdin=tostring(self.root), timeout_seconds=60)
        except subprocess.CalledProcessError as error:
            # crm_simulate fails if some actions wait forever, but it has executed and saved the others.
            output = error.output
        completed, _ = split_graph_steps(parse_graph(output.decode()))
        self.operations = {step.get('operation', '') for step in completed if step.tag != 'pseudo_event'}
        with open(SIMULATED_CIB_FILE, 'rb') as file:
            self.root = fromstring(file.read())

    def settle(self, *options: str) -> None:
        """Executes transitions until one changes nothing. Raises TimeoutError if that does not happen."""
        for _ in range(MAX_TRANSITIONS):
            self.execute_transition(*options)
            if not self.operations & {'start', 'stop', 'promote', 'demote', 'migrate_to', 'stonith'}:
                return
            options = ()
        raise TimeoutError

    def read_placement(self) -> ResourcePlacement:
        """Returns where the resources are after the last transition."""
        command = ['env', f'CIB_file={SIMULATED_CIB_FILE}', 'crm_mon', '--inactive', '--output-as=xml']
        # The other sections can crash crm_mon 2.1, and version 2.0.3 cannot leave them out.
        with suppress(subprocess.CalledProcessError):
            return ResourcePlacement(run_tool(*command, '--exclude=all', '--include=nodes,resources', timeout_seconds=60))
        return ResourcePlacement(run_tool(*command, timeout_seconds=60))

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


class RebootSimulation:
    """One reboot of the node whose failure `after_failure` simulates. It assumes that the other nodes keep quorum."""

    def __init__(self, cib: bytes, corosync_node_ids: Set[str], current: CauseSearch, after_failure: CauseSearch) -> None:
        self.current, self.after_failure = current, after_failure
        self.node, self.before = after_failure.failed_node, current.placement
        self.cluster = SimulatedCluster(parse_editable_cib(cib, corosync_node_ids))

    def run(self) -> Element:
        """Returns the `reboot` element that helpers/README.md describes."""
        result = Element('reboot', node=self.node, complete='false')
        # The scheduler never shuts down a node that has not joined yet, which would look like a hanging shutdown.
        if self.node not in self.before.online_nodes:
            return result
        risks = [*self.find_degraded_clones(), *self.find_unrecovered_clones()]
        if len(self.cluster.root.findall('status//lrm_resource')) <= MAX_HISTORY_ENTRIES:
            # TimeoutError is an OSError. The risks that were found before an error are still valid.
            with suppress(*EXPECTED_ERRORS):
                for risk in self.simulate_cycle():
                    risks.append(risk)
                result.set('complete', 'true')
        if result.get('complete') == 'false':
            risks += self.estimate_cycle()
        result.extend({tostring(risk): risk for risk in risks}.values())
        return result

    def estimate_cycle(self) -> Iterator[Element]:
        """Yields the risks that the first transition of the shutdown shows. This is cheap even in a large cluster."""
        search = self.after_failure
        output = search.run_scheduler(search.copy_cib_for_shutdown())
        completed, _ = split_graph_steps(parse_graph(output))
        if not any(step.get('operation') == 'do_shutdown' for step in completed):
            yield Element('hangs')
            return
        transition = parse_transition(output, self.before.resolve_resource)
        # An unmanaged clone does not start again, and its node attribute does not return.
        may_lose_attribute = bool(
            self.list_local_clones(self.before.unmanaged)
            and self.list_tested_attributes() & set(self.cluster.get_attributes(self.node))
        )
        for resource, nodes in self.before.serving_nodes.items():
            if not nodes or resource in self.before.auxiliary or search.is_serving_after(resource, transition):
                continue
            yield Element('pinned' if self.is_pinned(resource) else 'stops', resource=resource)
            if (self.node, resource) in self.before.unmanaged:
                yield Element('remainsDown', resource=resource)
            elif may_lose_attribute:
                yield Element('uncertain', resource=resource)

    def simulate_cycle(self) -> Iterator[Element]:
        """Yields the risks of the shutdown, the absence and the return, in that order."""
        cluster, node = self.cluster, self.node
        own_attributes = cluster.get_attributes(node)
        self.assume_late_promotions()
        cluster.set_attributes(node, {**own_attributes, 'shutdown': str(int(time()))})
        stopped: Set[str] = set()
        if any(is_true(pair.get('value', '')) for pair in cluster.root.iterfind('.//nvpair[@name="shutdown-lock"]')):
            # The controller records the locks and crm_simulate does not, so they hold for one transition only.
            cluster.execute_transition()
            stopped = self.find_lost(cluster.read_placement())
        cluster.settle()
        if 'do_shutdown' not in cluster.operations:
            yield Element('hangs')
            return

        cluster.settle(f'--node-down={node}')
        absent = cluster.read_placement()
        stopped |= self.find_lost(absent)
        for resource in sorted(stopped):
            yield Element('pinned' if self.is_pinned(resource) else 'stops', resource=resource)
        returning_attributes = self.exchange_role_attributes(own_attributes, absent)
        if returning_attributes != own_attributes:
            cluster.settle()
            for resource in sorted(self.find_lost(cluster.read_placement()) - stopped):
                yield Element('uncertain', resource=resource)

        # The node returns as a replica, so its promotion scores must not displace the new primaries.
        cluster.set_attributes(node, {
            name: '1' if name.startswith('master-') and is_positive(value) else value
            for name, value in returning_attributes.items()
            if not FORGOTTEN_ATTRIBUTE.match(name)
        })
        # With --node-up, crm_simulate would also turn each remote or guest node that it acts on into a cluster node.
        for state in cluster.root.iterfind(f'status/node_state[@uname="{node}"]'):
            state.attrib.update(ONLINE_NODE_STATE)
        cluster.settle()
        returned = cluster.read_placement()
        remaining_down = self.find_lost(returned)
        for resource in sorted(remaining_down):
            yield Element('remainsDown', resource=resource)
        if self.list_local_clones(self.before.active - returned.active):
            for resource in sorted(self.find_lost_without_tested_attributes() - remaining_down):
                yield Element('uncertain', resource=resource)

    def list_local_clones(self, instances: Set[Tuple[str, str]]) -> Set[str]:
        """Returns the clones on this node. `instances` are the pairs of node and resource to search."""
        return {resource for node, resource in instances if node == self.node and resource in self.before.cloned}

    def list_tested_attributes(self) -> Set[str]:
        """Returns the names of the node attributes that the rules of constraints test."""
        return {each.get('attribute', '') for each in self.cluster.root.iterfind('configuration/constraints//expression')}

    def find_lost_without_tested_attributes(self) -> Set[str]:
        """Returns the resources that are lost if the returned node lacks the transient attributes that rules test.

        A clone that does not start again, such as an unmanaged ping, does not set its attribute again. Only its agent
        knows which attribute that is.
        """
        attributes, tested = self.cluster.get_attributes(self.node), self.list_tested_attributes()
        if tested.isdisjoint(attributes):
            return set()
        self.cluster.set_attributes(self.node, {name: value for name, value in attributes.items() if name not in tested})
        self.cluster.settle()
        return self.find_lost(self.cluster.read_placement())

    def find_lost(self, placement: ResourcePlacement) -> Set[str]:
        """Returns the resources that are serving now, but not in a simulated placement."""
        serving = {resource for resource, nodes in self.before.serving_nodes.items() if nodes}
        return {resource for resource in serving - self.before.auxiliary if not placement.serving_nodes.get(resource)}

    def is_pinned(self, resource: str) -> bool:
        """Returns whether its own location keeps a resource on this node, even without any dependency or fault."""
        search = self.after_failure
        repairs = [index for index, repair in enumerate(search.repairs) if repair.kind not in PINNING_CAUSES]
        return not search.is_serving_with(resource, repairs)

    def assume_late_promotions(self) -> None:
        """Gives a promotion score to the replicas whose agent sets it only after the primary has stopped."""
        root = self.cluster.root
        for primitive in root.iterfind('configuration/resources//primitive'):
            resource = primitive.get('id', '')
            for node in sorted(node for node, active in self.before.active if active == resource and node != self.node):
                if not is_promoted_late(root, primitive, node, if_unknown=False):
                    continue
                attributes = self.cluster.get_attributes(node)
                if not is_positive(attributes.get(f'master-{resource}', '')):
                    self.cluster.set_attributes(node, {**attributes, f'master-{resource}': '1'})

    def exchange_role_attributes(self, own_attributes: Attributes, absent: ResourcePlacement) -> Attributes:
        """Imitates agents that publish their role in a node attribute, and returns the attributes of the rebooted node.

        Only the agent knows which attributes it changes. So each node that takes over a resource gets this node's values
        of all transient attributes that a rule tests, and this node gets the previous values of that node.
        """
        root = self.cluster.root
        tested = self.list_tested_attributes()
        # Connectivity and health belong to a node, whatever it runs.
        tested -= {pair.get('value', '') for pair in root.iterfind('.//primitive[@type="ping"]/*/nvpair[@name="name"]')}
        names = {name for name in tested if name != 'pingd' and not name.startswith(('#', 'ethmonitor-'))}
        successors = {
            successor
            for resource, nodes in self.before.serving_nodes.items()
            if nodes & self.after_failure.lost_nodes and resource not in self.before.auxiliary
            for successor in absent.serving_nodes.get(resource, set()) - nodes
        }

        def combine(kept: Attributes, taken: Attributes) -> Attributes:
            return {
                **{name: value for name, value in kept.items() if name not in names},
                **{name: value for name, value in taken.items() if name in names},
            }

        returning_attributes = own_attributes
        for successor in sorted(successors):
            previous = self.cluster.get_attributes(successor)
            if combine(previous, own_attributes) != previous:
                self.cluster.set_attributes(successor, combine(previous, own_attributes))
                returning_attributes = combine(own_attributes, previous)
        return returning_attributes

    def find_degraded_clones(self) -> Iterator[Element]:
        """Yields the clones and bundles that run on this node, and have already lost an instance on another one."""
        before, search = self.before, self.current
        replicated = before.cloned | before.bundled
        local = sorted(resource for node, resource in before.active if node == self.node and resource in replicated)
        repairs = [index for index, repair in enumerate(search.repairs) if repair.kind in DEGRADING_CAUSES]
        transition = search.simulate_repairs(repairs) if local and repairs else []
        for resource in local:
            actions = [action for action in transition if action.subject == resource]
            # The first promotion of a resource adds no redundancy.
            changes = [('Start', 'Stop'), ('Promote', 'Demote')] if before.serving_nodes[resource] else [('Start', 'Stop')]
            for gain, loss in changes:
                gained = [each.node for each in actions if each.kind == gain]
                # Pacemaker can fill the gap by moving this node's instance there, and starting a new one here.
                moved = [each.node for each in actions if each.kind in ('Move', 'Migrate')]
                # A stopped container has no host, and is reported as an instance of its bundle.
                hosts = [host for node in gained + moved for host in sorted(before.hosts_by_guest_node.get(node, {node}))]
                others = [host for host in hosts if host != self.node]
                # The message names the first node, so those without an instance come first.
                others.sort(key=lambda host: (host, resource) in before.active)
                if others and len(gained) > sum(each.kind == loss for each in actions):
                    yield Element('degraded', resource=resource, other=others[0])
                    break

    def find_unrecovered_clones(self) -> Iterator[Element]:
        """Yields the unmanaged clones and bundles on this node whose instance on another node has failed and is gone.

        The scheduler does not reveal these: without its failure, such an instance looks as if it were still running.
        """
        before = self.before
        unmanaged = {resource for _, resource in before.unmanaged} & (before.cloned | before.bundled)
        for repair in self.current.repairs:
            resource = before.resolve_resource(repair.name)
            if repair.kind != 'failed' or resource not in unmanaged or (self.node, resource) not in before.active:
                continue
            others = sorted(node for node in repair.nodes if (node, resource) not in before.active)
            if others:
                yield Element('degraded', resource=resource, other=others[0])
