"""Determines what can affect a resource.

With that, one simulation can test the repairs of many resources, and a reboot can announce what follows a role.
"""
from typing import Dict, List, Set
from xml.etree.ElementTree import Element

from .attribute_sets import merge_attribute_sets
from .cib import is_negative, is_true
from .cib_edits import CibCopy

RESOURCE_TAGS = ('primitive', 'group', 'clone', 'master', 'bundle')
# Repairs of these kinds are named after the resource, tag, template or constraint that they change. "unmanaged" is not
# listed, because an unmanaged resource also blocks the resources that it depends on.
RESOURCE_CAUSES = (
    'ban', 'failed', 'outdated', 'attribute', 'noNotify', 'noElection', 'unfit', 'rival', 'schedule', 'disabled', 'refused',
    'constraint', 'order',
)


class InfluenceGraph:
    """For each resource, the resources and constraints that can decide whether it runs. In doubt, it has an edge."""

    def __init__(self, cib: CibCopy) -> None:
        root = cib.root
        self.influences_by_id: Dict[str, Set[str]] = {}
        # The resources that a template or a tag stands for in a constraint.
        self.members_by_id: Dict[str, Set[str]] = {}
        # Resources that provide a remote or guest node, on which any other resource might run.
        self.node_providers: Set[str] = set()
        self.plain_clones: Set[str] = set()
        for resource in root.iterfind('configuration/resources//*'):
            if resource.tag in RESOURCE_TAGS:
                self.add_resource(resource, cib.parents[resource])
        for tag in root.iterfind('configuration/tags/tag'):
            self.add_members(tag.get('id', ''), self.expand([each.get('id', '') for each in tag]))
        for constraint in root.iterfind('configuration/constraints/*'):
            if constraint.tag in ('rsc_order', 'rsc_colocation'):
                self.add_constraint(constraint)

        # Resources that compete for capacity all influence each other. Their location constraints can still be tested
        # together, because the search has applied the repair "full" by the time it reaches them.
        competes = any(repair.kind == 'full' for repair in cib.repairs)
        separable_kinds = ('constraint',) if competes else RESOURCE_CAUSES
        self.repair_count = len(cib.repairs)
        self.cluster_wide_repairs: List[int] = []
        self.repairs_by_id: Dict[str, List[int]] = {}
        for index, repair in enumerate(cib.repairs):
            if repair.kind in separable_kinds and repair.name in self.influences_by_id:
                self.repairs_by_id.setdefault(repair.name, []).append(index)
            else:
                self.cluster_wide_repairs.append(index)

    def add_influences(self, influenced: Set[str], influences: Set[str]) -> None:
        """Records that each of `influences` can decide whether each of `influenced` runs."""
        for each in influenced:
            self.influences_by_id.setdefault(each, set()).update(influences)

    def add_members(self, template_or_tag: str, members: Set[str]) -> None:
        """Records that a template or a tag stands for some resources."""
        self.members_by_id.setdefault(template_or_tag, set()).update(members)
        self.add_influences({template_or_tag, *members}, {template_or_tag})

    def expand(self, references: List[str]) -> Set[str]:
        """Replaces each template and tag in a list of IDs with its resources."""
        return {member for each in references for member in self.members_by_id.get(each, {each})}

    def add_resource(self, resource: Element, parent: Element) -> None:
        """Adds a resource, which shares all influences with the group, clone or bundle that contains it."""
        resource_id = resource.get('id', '')
        family = {resource_id, parent.get('id', resource_id)}
        self.add_influences(family, family)
        if 'template' in resource.attrib:
            self.add_members(resource.get('template', ''), {resource_id})
        options = merge_attribute_sets(resource.iterfind('meta_attributes'))
        if resource.get('type') == 'remote' or 'remote-node' in options:
            self.node_providers.add(resource_id)
        if resource.tag == 'clone' and not is_true(options.get('promotable', '')) and 'clone-max' not in options:
            self.plain_clones.add(resource_id)

    def add_constraint(self, constraint: Element) -> None:
        """Adds an ordering or a colocation."""
        get = constraint.get
        dependents = self.expand([get(name, '') for name in ('rsc', 'then') if get(name)])
        primaries = self.expand([get(name, '') for name in ('with-rsc', 'first') if get(name)])
        set_members = self.expand([each.get('id', '') for each in constraint.iter('resource_ref')])
        if constraint.tag == 'rsc_order':
            is_one_way = not {get('first-action'), get('then-action')} & {'stop', 'demote'}
        else:
            # Pacemaker places a resource where its dependents can run, unless it runs on every node anyway.
            is_one_way = primaries <= self.plain_clones and not is_negative(get('score', ''))
        everything = dependents | primaries | set_members
        self.add_influences(dependents | set_members if is_one_way else everything, {get('id', '')})
        self.add_influences({get('id', '')}, primaries | set_members if is_one_way else everything)

    def list_relevant_repairs(self, resource: str) -> List[int]:
        """Returns the sorted indexes of the repairs that can affect a resource."""
        # Pacemaker creates some resources implicitly, such as the connection to a guest node.
        if resource not in self.influences_by_id:
            return [*range(self.repair_count)]
        reached = find_reachable({resource, *self.node_providers}, self.influences_by_id)
        return sorted(self.cluster_wide_repairs + [index for each in reached for index in self.repairs_by_id.get(each, [])])

    def find_influenced(self, resources: Set[str]) -> Set[str]:
        """Returns the resources, and the IDs of everything that they influence, directly or not."""
        influenced_by_id: Dict[str, Set[str]] = {}
        for influenced, influences in self.influences_by_id.items():
            for each in influences:
                influenced_by_id.setdefault(each, set()).add(influenced)
        return find_reachable(resources, influenced_by_id)


def find_reachable(start: Set[str], edges: Dict[str, Set[str]]) -> Set[str]:
    """Returns the vertices of a directed graph that can be reached from `start`, including those."""
    reached, queue = {*start}, [*start]
    for each in queue:
        new = edges.get(each, set()) - reached
        reached |= new
        queue += new
    return reached
