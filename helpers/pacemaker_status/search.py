"""Runs Pacemaker's scheduler on edited copies of the CIB, to find out why resources do not run."""
from contextlib import suppress
from functools import partial
from time import time
from typing import Dict, Iterable, Iterator, List, Optional, Sequence, Set, Tuple
from xml.etree.ElementTree import Element, SubElement, tostring

from .cib import add_transient_attribute_set
from .cib_edits import CibCopy
from .placement import ResourcePlacement, strip_instance_number
from .system import run_tool, used_cpu_seconds
from .transition import Action, describe_actions, parse_transition

CPU_LIMIT_SECONDS = 7
# One of the first few repairs usually helps, so the search tries a prefix of this length first.
FIRST_PREFIX_LENGTH = 8
# The cause that is reported while a start waits for one of these actions.
FENCING_CAUSES = {'Fence': 'unclean', 'Unfence': 'unfenced'}


class CauseSearch:
    """Simulations of one snapshot of the cluster. Repairs are identified by their index in `repairs`.

    Without `failed_node`, the search explains the current state. With it, the search explains the state after that node
    has failed. helpers/README.md describes the XML elements that the methods yield.
    """

    def __init__(self, report: bytes, cib: bytes, corosync_node_ids: Set[str], failed_node: str = '') -> None:
        self.placement = ResourcePlacement(report)
        self.copy_cib = partial(CibCopy, cib, self.placement, corosync_node_ids, failed_node)
        self.failed_node = failed_node
        # Guest nodes fail with their host.
        guest_nodes = [guest for guest, hosts in self.placement.hosts_by_guest_node.items() if failed_node in hosts]
        self.lost_nodes = {failed_node, *guest_nodes}
        # Resources without a promoted instance that run only on the failed node. They survive if they start elsewhere.
        on_lost_nodes = {resource for node, resource in self.placement.active if node in self.lost_nodes}
        on_other_nodes = {resource for node, resource in self.placement.active if node not in self.lost_nodes}
        self.lone_replicas = {each for each in on_lost_nodes - on_other_nodes if not self.placement.serving_nodes[each]}
        self.repairs = self.copy_cib().repairs
        self.cached_transitions: Dict[Tuple[str, ...], List[Action]] = {}
        self.cpu_deadline_seconds = float('inf')

    def explain(self) -> Iterator[Element]:
        """Yields the causes and, for the current state, the other findings, until the CPU limit is reached."""
        self.cpu_deadline_seconds = used_cpu_seconds() + CPU_LIMIT_SECONDS
        if not self.failed_node:
            yield from self.find_duplicates_after_shutdown()
        # A large cluster can need more simulations than the limit allows.
        with suppress(TimeoutError):
            yield from self.find_causes()
            if not self.failed_node:
                yield from [*self.find_missing_instances(), *self.find_restarts_on_rejoin()]

    def simulate(self, cib: CibCopy, *options: str) -> List[Action]:
        """Returns the actions that Pacemaker would execute for a CIB. `options` are passed to crm_simulate."""
        return parse_transition(self.run_scheduler(cib, *options), self.placement.resolve_resource)

    def run_scheduler(self, cib: CibCopy, *options: str) -> str:
        """Returns the summary and the graph of the next transition, as crm_simulate prints them."""
        command = ['crm_simulate', '--xml-pipe', *options, '--run', '--save-graph=/dev/stdout']
        return run_tool(*command, stdin=tostring(cib.root), timeout_seconds=60).decode()

    def copy_cib_for_shutdown(self) -> CibCopy:
        """Returns a copy of the CIB in which `failed_node` has requested a clean shutdown."""
        cib = self.copy_cib()
        for state in cib.root.iterfind(f'status/node_state[@uname="{self.failed_node}"]'):
            attributes = add_transient_attribute_set(state, 'leaving')
            SubElement(attributes, 'nvpair', id='leaving', name='shutdown', value=str(int(time())))
        return cib

    def simulate_repairs(self, repairs: Sequence[int], *options: str) -> List[Action]:
        """Like simulate(), after applying repairs. Caches the result. Raises TimeoutError above the CPU limit."""
        key = (*options, *map(str, sorted(repairs)))
        if key not in self.cached_transitions:
            if used_cpu_seconds() > self.cpu_deadline_seconds:
                raise TimeoutError
            cib = self.copy_cib()
            for index in repairs:
                for edit in cib.repairs[index].edits:
                    edit()
            self.cached_transitions[key] = self.simulate(cib, *options)
        return self.cached_transitions[key]

    def is_serving_with(self, resource: str, repairs: Sequence[int]) -> bool:
        """Returns whether a resource would be serving after the repairs and the node failure, if there is one."""
        options = [f'--node-fail={self.failed_node}'] if self.failed_node else []
        return self.is_serving_after(resource, self.simulate_repairs(repairs, *options))

    def is_serving_after(self, resource: str, transition: Iterable[Action]) -> bool:
        """Returns whether a resource would be serving on any node after a transition. Unpromoted instances do not count."""
        actions = [action for action in transition if action.subject == resource and action.kind not in FENCING_CAUSES]
        if resource in self.lone_replicas:
            return any(action.kind in ('Start', 'Move', 'Promote') for action in actions)
        stops = [action for action in actions if action.kind in ('Stop', 'Demote')]
        if self.placement.serving_nodes[resource] - self.lost_nodes - {action.node for action in stops}:
            return True
        needs_promotion = resource in self.placement.promotable
        return any(action.is_promoted or not needs_promotion for action in actions if action not in stops)

    def find_required_repairs(self, resource: str) -> Optional[List[int]]:
        """Returns the repairs that a resource needs in order to serve, usually one. Returns None if no repairs help.

        A binary search finds the shortest prefix of the repair list that helps. The last repair of that prefix is
        required. If it is not sufficient by itself, the search is repeated on the repairs before it.
        """
        required: List[int] = []
        candidate_count = len(self.repairs)

        def prefix_helps(length: int) -> bool:
            return self.is_serving_with(resource, [*range(length), *required])

        while not prefix_helps(0):
            # In rare cases a shorter prefix helps although the whole list does not, so the halves are tried too.
            halves = [candidate_count >> shift for shift in range(candidate_count.bit_length())]
            sufficient = next(filter(prefix_helps, [min(FIRST_PREFIX_LENGTH, candidate_count), *halves]), 0)
            if sufficient == 0:
                return None
            insufficient = FIRST_PREFIX_LENGTH if sufficient > FIRST_PREFIX_LENGTH else 0
            while sufficient - insufficient > 1:
                middle = (insufficient + sufficient) // 2
                if prefix_helps(middle):
                    sufficient = middle
                else:
                    insufficient = middle
            candidate_count = sufficient - 1
            required.append(candidate_count)
        return required

    def find_causes(self) -> Iterator[Element]:
        """Yields why resources are not serving or, with a failed node, why serving resources could not fail over."""
        for resource, serving_nodes in self.placement.serving_nodes.items():
            if bool(serving_nodes or resource in self.lone_replicas) != bool(self.failed_node):
                continue
            try:
                required = self.find_required_repairs(resource)
                effects = self.simulate_repairs(required) if required else []
            except TimeoutError:
                if not self.failed_node:
                    raise
                # The first simulation has shown that the resource cannot fail over. Only the cause is unknown.
                required, effects = None, []
            cause = Element('reason', resource=resource)
            if required:
                first, *others = (self.repairs[index].to_attributes() for index in required)
                cause.attrib.update(first, effects=describe_actions(effects))
                for other in others:
                    SubElement(cause, 'also', other)
            elif required is None:
                cause.set('kind', 'noNode')
            elif self.failed_node:
                continue
            else:
                # The resource needs no repair: it is about to start, possibly after fencing.
                fencing = [action for action in self.simulate_repairs([]) if action.kind in FENCING_CAUSES]
                kind, name = (FENCING_CAUSES[fencing[-1].kind], fencing[-1].subject) if fencing else ('soon', '')
                cause.attrib.update(kind=kind, name=name)
            yield cause

    def find_duplicates_after_shutdown(self) -> Iterator[Element]:
        """Yields unmanaged resources that a clean shutdown of their node would leave running and also start elsewhere."""
        if self.placement.is_maintenance_mode:
            return
        for node in sorted({node for node, _ in self.placement.unmanaged}):
            for action in self.simulate_repairs([], f'--node-down={node}'):
                if (node, action.subject) in self.placement.unmanaged and action.kind in ('Start', 'Promote'):
                    yield Element('twin', resource=action.subject, node=node, other=action.node)

    def find_missing_instances(self) -> Iterator[Element]:
        """Yields clone instances that are stopped only because of a failure, or unpromoted only because of their score."""
        for cause_kind, action_kind in (('failed', 'Start'), ('unfit', 'Promote')):
            repairs = [index for index, repair in enumerate(self.repairs) if repair.kind == cause_kind]
            transition = self.simulate_repairs(repairs) if repairs else []
            demoted = {action.subject for action in transition if action.kind == 'Demote'}
            for action in transition:
                is_additional = self.placement.serving_nodes.get(action.subject) and action.subject not in demoted
                if is_additional and action.kind == action_kind and action not in self.simulate_repairs([]):
                    yield Element(cause_kind, resource=action.subject, node=action.node)

    def find_restarts_on_rejoin(self) -> Iterator[Element]:
        """Yields the clones that would restart on the other nodes when one node rejoins.

        To simulate a rejoin, this removes from one node the history of the clones that also run elsewhere.
        """
        serving_nodes = self.placement.serving_nodes
        clones = {clone: serving_nodes[clone] for clone in self.placement.cloned if len(serving_nodes[clone]) > 1}
        if len(clones) < 2:
            return
        node = min(set().union(*clones.values()))
        cib = self.copy_cib()
        for history in cib.root.findall(f'status/node_state[@uname="{node}"]/lrm/lrm_resources/lrm_resource'):
            if strip_instance_number(history.get('id', '')) in clones:
                cib.parents[history].remove(history)
        restarted = {action.subject for action in self.simulate(cib) if action.kind == 'Restart'}
        for resource in sorted(restarted & {*clones}):
            yield Element('restart', resource=resource)

    def find_stopped_by_shutdown(self) -> Iterator[Element]:
        """Yields the resources that a clean shutdown of `failed_node` would stop.

        Resources that run on that node and could not fail over after a crash either are left to find_causes().
        """
        transition = self.simulate(self.copy_cib_for_shutdown())
        for resource, nodes in self.placement.serving_nodes.items():
            if not nodes or self.is_serving_after(resource, transition):
                continue
            if not nodes & self.lost_nodes or self.is_serving_with(resource, []):
                yield Element('stops', resource=resource, node=self.failed_node)
