"""Runs Pacemaker's scheduler on edited copies of the CIB, to find out why resources do not run."""
from contextlib import suppress
from functools import partial
from time import time
from typing import Collection, Dict, FrozenSet, Iterable, Iterator, List, Optional, Set, Tuple
from xml.etree.ElementTree import Element, SubElement, tostring

from .bisection import Experiment, combine_experiments, search_required_repairs
from .cib import add_transient_attribute_set, parse_editable_cib
from .cib_edits import CibCopy
from .influence import InfluenceGraph
from .placement import ResourcePlacement, strip_instance_number
from .system import run_tool, used_cpu_seconds
from .transition import (
    Action, count_growth, describe_actions, group_by_subject, index_arrivals, list_added_promotions, parse_transition,
)

# A search starts no further simulation after this CPU time.
CPU_LIMIT_SECONDS = 7
# The effects of a repair cost a simulation of their own. With more causes than this, those of constraints are omitted.
MAX_CAUSES_WITH_ALL_EFFECTS = 10
# The cause that is reported while a start waits for one of these actions.
FENCING_CAUSES = {'Fence': 'unclean', 'Unfence': 'unfenced'}

# The indexes of the repairs that each resource needs, or None if no repairs help.
RequiredRepairs = Dict[str, Optional[List[int]]]


class CauseSearch:
    """Simulations of one snapshot of the cluster. Repairs are identified by their index in `repairs`.

    Without `failed_node`, the search explains the current state. With it, the search explains the state after that node
    has failed. helpers/README.md describes the XML elements that the methods yield.
    """

    def __init__(self, report: bytes, cib: bytes, corosync_node_ids: Set[str], failed_node: str = '') -> None:
        self.placement = ResourcePlacement(report)
        self.copy_cib = partial(CibCopy, cib, self.placement, corosync_node_ids, failed_node)
        self.parse_cib = partial(parse_editable_cib, cib, corosync_node_ids)
        self.failed_node = failed_node
        # Guest nodes fail with their host.
        guest_nodes = [guest for guest, hosts in self.placement.hosts_by_guest_node.items() if failed_node in hosts]
        self.lost_nodes = {failed_node, *guest_nodes}
        # Resources on the failed node that have no promoted instance. They survive if any replica runs elsewhere.
        on_lost_nodes = {resource for node, resource in self.placement.active if node in self.lost_nodes}
        self.unpromoted = {each for each in on_lost_nodes if not self.placement.serving_nodes[each]}
        self.failure_options = (f'--node-fail={failed_node}',) if failed_node else ()
        copy = self.copy_cib()
        self.repairs, self.influences, self.databases = copy.repairs, InfluenceGraph(copy), copy.databases
        for repair in self.repairs:
            # The edits would keep this copy in memory. Each simulation uses those of its own copy.
            repair.edits.clear()
        # By options of crm_simulate and applied repairs.
        self.cached_transitions: Dict[Tuple[Tuple[str, ...], FrozenSet[int]], List[Action]] = {}
        self.cpu_deadline_seconds = float('inf')

    def explain(self) -> Iterator[Element]:
        """Yields the causes and, for the current state, the other findings. The CPU limit can leave some unknown."""
        if not self.failed_node:
            yield from self.databases.describe()
            yield from self.find_duplicates_after_shutdown()
        # Only this first simulation shows which resources are affected, so the limit does not apply to it.
        subjects = self.list_resources_to_explain()
        unrepaired = group_by_subject(self.simulate_repairs([], *self.failure_options) if subjects else [])
        unavailable = [each for each in subjects if not self.is_serving_after(each, unrepaired.get(each, []))]
        starting = {*subjects} - {*unavailable}
        if not self.failed_node:
            yield from self.explain_pending_starts(sorted(starting))

        self.cpu_deadline_seconds = used_cpu_seconds() + CPU_LIMIT_SECONDS
        required: RequiredRepairs = {}
        effects: Dict[Tuple[int, ...], str] = {}
        findings: List[Element] = []
        # A large cluster can need more simulations than the limit allows, so the most important ones come first.
        with suppress(TimeoutError):
            required = self.find_required_repairs(unavailable)
            if not self.failed_node:
                findings += self.find_missing_instances(starting)
                findings += self.find_restarts_on_rejoin()
            for repairs in self.select_repairs_with_effects(required):
                effects[repairs] = describe_actions(self.simulate_repairs(repairs))
        for resource in unavailable:
            yield self.create_reason(resource, required, effects)
        if self.failed_node:
            for resource in sorted({*self.databases.list_minorities(self.lost_nodes)} - {*unavailable}):
                yield Element('reason', resource=resource, kind='minority', name=resource)
        yield from findings

    def simulate(self, cib: CibCopy, *options: str) -> List[Action]:
        """Returns the actions that Pacemaker would execute for a CIB. `options` are passed to crm_simulate."""
        command = ['crm_simulate', '--xml-pipe', *options, '--run', '--save-graph=/dev/stdout']
        output = run_tool(*command, stdin=tostring(cib.root), timeout_seconds=60).decode()
        return parse_transition(output, self.placement.resolve_resource)

    def copy_cib_for_shutdown(self) -> CibCopy:
        """Returns a copy of the CIB in which `failed_node` has requested a clean shutdown."""
        cib = self.copy_cib()
        for state in cib.root.iterfind(f'status/node_state[@uname="{self.failed_node}"]'):
            attributes = add_transient_attribute_set(state, 'leaving')
            SubElement(attributes, 'nvpair', id='leaving', name='shutdown', value=str(int(time())))
        return cib

    def simulate_repairs(self, repairs: Collection[int], *options: str) -> List[Action]:
        """Like simulate(), after applying repairs. Caches the result. Raises TimeoutError above the CPU limit."""
        key = options, frozenset(repairs)
        if key not in self.cached_transitions:
            if used_cpu_seconds() > self.cpu_deadline_seconds:
                raise TimeoutError
            cib = self.copy_cib()
            for index in sorted(repairs):
                for edit in cib.repairs[index].edits:
                    edit()
            self.cached_transitions[key] = self.simulate(cib, *options)
        return self.cached_transitions[key]

    def is_serving_with(self, resource: str, repairs: Collection[int]) -> bool:
        """Returns whether a resource would be serving after the repairs and the node failure, if there is one."""
        return self.is_serving_after(resource, self.simulate_repairs(repairs, *self.failure_options))

    def is_serving_after(self, resource: str, transition: Iterable[Action]) -> bool:
        """Returns whether a resource would be serving after a transition. A unique clone must also lose no instance."""
        actions = [action for action in transition if action.subject == resource and action.kind not in FENCING_CAUSES]
        # The scheduler can choose a replica whose stop has failed as the next primary.
        if self.failed_node:
            blocked = self.placement.blocked
            actions = [each for each in actions if each.kind != 'Promote' or (each.node, resource) not in blocked]
        # Any instance of a fence device can do the work of the others.
        is_unique = resource in self.placement.unique and resource not in self.placement.auxiliary
        if self.failed_node and is_unique and self.loses_unique_instance(resource, actions):
            return False
        return self.is_serving_anywhere_after(resource, actions)

    def loses_unique_instance(self, resource: str, actions: List[Action]) -> bool:
        """Returns whether an active instance of a globally unique clone would stop or lose its role, after its actions."""
        for service, instances in self.placement.instances.items():
            if strip_instance_number(service) != resource:
                continue
            own = [action for action in actions if action.instance == service]
            is_promoted = resource in self.placement.promotable and instances[0].is_serving
            results = [action for action in own if action.kind not in ('Stop', 'Demote')]
            is_affected = instances[0].node in self.lost_nodes or len(results) < len(own)
            if is_affected and not any(action.is_promoted or not is_promoted for action in results):
                return True
        return False

    def is_serving_anywhere_after(self, resource: str, actions: List[Action]) -> bool:
        """Returns whether a resource would be serving on any node after its actions. Unpromoted instances do not count."""
        if resource in self.unpromoted:
            return self.has_replica_after(resource, actions)
        stops = [action for action in actions if action.kind in ('Stop', 'Demote')]
        if self.placement.serving_nodes[resource] - self.lost_nodes - {action.node for action in stops}:
            return True
        needs_promotion = resource in self.placement.promotable
        return any(action.is_promoted or not needs_promotion for action in actions if action not in stops)

    def has_replica_after(self, resource: str, actions: List[Action]) -> bool:
        """Returns whether a resource would be active in any role on a remaining node, after its own actions."""
        nodes = {node for node, name in self.placement.active if name == resource} - self.lost_nodes
        stopped = {action.node for action in actions if action.kind == 'Stop'}
        return bool(nodes - stopped) or any(action.kind in ('Start', 'Move', 'Promote') for action in actions)

    def list_resources_to_explain(self) -> List[str]:
        """Returns the resources that are not serving or, with a failed node, those that could be lost."""
        return [
            resource
            for resource, nodes in self.placement.serving_nodes.items()
            if bool(nodes or resource in self.unpromoted) == bool(self.failed_node)
        ]

    def explain_pending_starts(self, resources: List[str]) -> Iterator[Element]:
        """Yields the causes of resources that need no repair: they are about to start, possibly after fencing."""
        fencing = [action for action in self.simulate_repairs([]) if action.kind in FENCING_CAUSES] if resources else []
        kind, name = (FENCING_CAUSES[fencing[-1].kind], fencing[-1].subject) if fencing else ('soon', '')
        for resource in resources:
            yield Element('reason', resource=resource, kind=kind, name=name)

    def find_required_repairs(self, resources: List[str]) -> RequiredRepairs:
        """Returns the repairs that each resource needs. Resources whose search reaches the CPU limit are missing.

        All searches advance together, and share a simulation wherever their experiments do not conflict. So independent
        resources with the same kind of cause need as many simulations as one of them.
        """
        kinds = [repair.kind for repair in self.repairs]
        searches = {each: search_required_repairs(self.influences.list_relevant_repairs(each), kinds) for each in resources}
        required: RequiredRepairs = {}
        waiting: Dict[str, Experiment] = {}
        results: Dict[FrozenSet[int], Dict[str, List[Action]]] = {}

        def advance(resource: str) -> None:
            search = searches[resource]
            try:
                experiment = waiting.get(resource) or next(search)
                while True:
                    applied = next(filter(experiment.is_answered_by, results), None)
                    if applied is None:
                        waiting[resource] = experiment
                        return
                    experiment = search.send(self.is_serving_after(resource, results[applied].get(resource, [])))
            except StopIteration as end:
                required[resource] = end.value
                waiting.pop(resource, None)

        with suppress(TimeoutError):
            for resource in resources:
                advance(resource)
            while waiting:
                repairs = frozenset(combine_experiments(waiting.values()))
                results[repairs] = group_by_subject(self.simulate_repairs(repairs, *self.failure_options))
                for resource in [*waiting]:
                    advance(resource)
        return required

    def select_repairs_with_effects(self, required: RequiredRepairs) -> List[Tuple[int, ...]]:
        """Returns the sets of repairs whose effects are worth a simulation, faults first."""
        distinct = sorted({tuple(repairs) for repairs in required.values() if repairs})
        if len(distinct) <= MAX_CAUSES_WITH_ALL_EFFECTS:
            return distinct
        # The exporter never suggests removing a constraint.
        return [each for each in distinct if all(self.repairs[index].kind != 'constraint' for index in each)]

    def create_reason(self, resource: str, required: RequiredRepairs, effects: Dict[Tuple[int, ...], str]) -> Element:
        """Returns the `reason` element for a resource that is not serving, or could not fail over."""
        repairs = required.get(resource)
        if not repairs:
            return Element('reason', resource=resource, kind='noNode' if resource in required else 'timeout')
        first, *others = (self.repairs[index].to_attributes(self.placement) for index in repairs)
        reason = Element('reason', {'resource': resource, **first})
        if tuple(repairs) in effects:
            reason.set('effects', effects[tuple(repairs)])
        for other in others:
            SubElement(reason, 'also', other)
        return reason

    def find_duplicates_after_shutdown(self) -> Iterator[Element]:
        """Yields unmanaged resources that a clean shutdown of their node would leave running and also start elsewhere."""
        if self.placement.is_maintenance_mode:
            return
        for node in sorted({node for node, _ in self.placement.unmanaged}):
            for action in self.simulate_repairs([], f'--node-down={node}'):
                if (node, action.subject) in self.placement.unmanaged and action.kind in ('Start', 'Promote'):
                    yield Element('twin', resource=action.subject, node=node, other=action.node)

    def find_missing_instances(self, starting: Set[str]) -> Iterator[Element]:
        """Yields clone instances that are stopped only because of a failure, or unpromoted only because of their score.

        The resources in `starting` are about to serve. They can lack an instance, but their first promotion adds nothing.
        """
        serving = {resource for resource, nodes in self.placement.serving_nodes.items() if nodes} | self.placement.stopping
        for cause_kind, list_gains, resources in (
            ('failed', self.list_added_instances, serving | starting),
            ('unfit', list_added_promotions, serving),
        ):
            repairs = [index for index, repair in enumerate(self.repairs) if repair.kind == cause_kind]
            for action in list_gains(self.simulate_repairs(repairs) if repairs else []):
                if action.subject not in resources:
                    continue
                # A repair can renumber the instances.
                if action._replace(instance='') not in [each._replace(instance='') for each in self.simulate_repairs([])]:
                    yield Element(cause_kind, resource=action.subject, node=self.placement.resolve_host(action.node))

    def list_added_instances(self, transition: List[Action]) -> List[Action]:
        """Returns one action for each new node of a resource that gains more instances than it would without the repair."""
        if not transition:
            return []
        occupied = {*self.placement.running, *index_arrivals(self.simulate_repairs([]))}
        return [
            action
            for (node, resource), action in index_arrivals(transition).items()
            if (node, resource) not in occupied
            and count_growth(resource, transition) > count_growth(resource, self.simulate_repairs([]))
        ]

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

        Resources that run on that node and could not fail over after a crash either are left to explain().
        """
        actions = group_by_subject(self.simulate(self.copy_cib_for_shutdown()))
        for resource, nodes in self.placement.serving_nodes.items():
            if not nodes or self.is_serving_after(resource, actions.get(resource, [])):
                continue
            if not nodes & self.lost_nodes or self.is_serving_with(resource, []):
                yield Element('stops', resource=resource, node=self.failed_node)
