"""Finds the inputs of the scheduler that can change during a reboot: node attributes and the date.

The simulation cannot know what resource agents will write.
"""
import re
from typing import Iterator, List, NamedTuple, Set
from xml.etree.ElementTree import Element

from .attribute_sets import merge_attribute_sets
from .cib import is_false, is_negative
from .placement import ResourcePlacement


class Dependency(NamedTuple):
    """A resource with a constraint on a node attribute that an agent may write."""

    resource: str
    attribute: str
    # Whether the attribute can stop the resource. Otherwise it can only move it.
    is_mandatory: bool


class AttributeRules:
    """The rules in a CIB, and the node attributes that they test."""

    def __init__(self, root: Element, placement: ResourcePlacement) -> None:
        self.root, self.placement = root, placement
        # Any set counts, whatever its precedence: a rule can make it apply during the reboot.
        symmetric = root.iterfind('configuration/crm_config/*/nvpair[@name="symmetric-cluster"]')
        self.is_opt_in = any(is_false(pair.get('value', '')) for pair in symmetric)
        self.transient = {pair.get('name', '') for pair in root.iterfind('status/*/transient_attributes/*/nvpair')}
        self.tested = {name for each in root.iterfind('configuration/constraints/*') for name in list_attributes(each)}
        # Connectivity and health belong to a node, whatever it runs. They return with the clone that measures them.
        self.measured = {name for name in self.tested if name == 'pingd' or self.list_measuring_resources(name)}
        self.role_dependent = {name for name in self.tested - self.measured if not name.startswith('#')}

    def affects_placement(self, attribute: str) -> bool:
        """Returns whether a transient attribute is a promotion score, a health attribute or tested by a constraint."""
        return attribute.startswith(('master-', '#health')) or attribute in self.tested

    def find_dependencies(
        self, local: Set[str], changed: Set[str], stopped_elsewhere: Set[str], have_clones_returned: bool,
    ) -> Iterator[Dependency]:
        """Yields the active resources with a constraint on an attribute that an agent may write during the reboot.

        `local` has the attributes of the rebooted node, `changed` the resources that the reboot acts on, and
        `stopped_elsewhere` those that it stops on other nodes.
        """
        # An agent deletes its measurement when it stops.
        names = self.role_dependent | {
            name for name in self.measured
            if not have_clones_returned or stopped_elsewhere & self.list_measuring_resources(name)
        }
        for constraint in self.root.iterfind('configuration/constraints/*'):
            for name in sorted(names & list_attributes(constraint)):
                writers = self.list_resources_named_in(name)
                if name not in self.transient and not writers:
                    continue
                # Without a hint in its name, any agent can be the one that writes a transient attribute.
                if name in local or (changed & writers if writers else changed):
                    for resource in self.list_active_resources(constraint):
                        yield Dependency(resource, name, self.is_mandatory(constraint))

    def find_remeasured(self, disturbed: Set[str]) -> Iterator[Dependency]:
        """Yields the active resources with a constraint on a measurement that may be taken anew, on any node.

        `disturbed` has the resources that stop on another node, or start where they did not run. If the agent of a
        measurement is not known, it can be that of any clone.
        """
        for constraint in self.root.iterfind('configuration/constraints/*'):
            for name in sorted(self.measured & list_attributes(constraint)):
                if not disturbed.isdisjoint(self.list_measuring_resources(name) or self.placement.cloned):
                    yield from (Dependency(each, name, False) for each in self.list_active_resources(constraint))

    def list_assumptions(self) -> Iterator[Element]:
        """Yields the node attributes and the dates that any rule depends on."""
        names = {name for each in self.root.iterfind('configuration') for name in list_attributes(each)}
        for name in sorted(names):
            if not name.startswith('#') or name.startswith('#health'):
                yield Element('assumes', kind='attribute', name=name)
        for owner in self.root.iterfind('configuration//rule/..'):
            if owner.tag != 'rule' and owner.find('.//date_expression') is not None:
                yield Element('assumes', kind='date', name=owner.get('id', ''))

    def is_mandatory(self, constraint: Element) -> bool:
        """Returns whether a node attribute can make a constraint forbid a node. Any negative score can be enough."""
        may_be_only_permission = self.is_opt_in and not self.is_allowed_everywhere(constraint.get('rsc', ''))
        return may_be_only_permission or constraint.tag == 'rsc_colocation' or any(
            is_negative(rule.get('score', '')) or 'score-attribute' in rule.attrib
            or constraint.get('resource-discovery') == 'exclusive' and not self.transient.isdisjoint(list_attributes(rule))
            for rule in constraint.iterfind('rule')
        )

    def is_allowed_everywhere(self, resource: str) -> bool:
        """Returns whether constraints without a rule or a role permit every online node for a resource or its group."""
        groups = self.root.iterfind(f'configuration/resources/group/primitive[@id="{resource}"]/..')
        subjects = {resource, *(each.get('id') for each in groups)}
        return self.placement.online_nodes <= {
            each.get('node') for each in self.root.iterfind('configuration/constraints/rsc_location[@node]')
            if each.get('rsc') in subjects and 'role' not in each.attrib and not is_negative(each.get('score', ''))
        }

    def list_measuring_resources(self, attribute: str) -> Set[str]:
        """Returns the resources that write their node's connectivity to an attribute."""
        resources = set()
        for primitive in self.root.iterfind('configuration/resources//primitive'):
            parameters = merge_attribute_sets(primitive.iterfind('instance_attributes'))
            default_names = {'ping': 'pingd', 'pingd': 'pingd', 'ethmonitor': f'ethmonitor-{parameters.get("interface")}'}
            default_name = default_names.get(primitive.get('type', ''))
            if default_name and parameters.get('name', default_name) == attribute:
                resources.add(primitive.get('id', ''))
        return resources

    def list_resources_named_in(self, attribute: str) -> Set[str]:
        """Returns the resources that an attribute is named after, as "db-data-status" is after "db"."""
        words = '-%s-' % re.sub('[_.:]', '-', attribute)
        return {each for each in self.placement.serving_nodes if '-%s-' % re.sub('[_.]', '-', each) in words}

    def list_active_resources(self, constraint: Element) -> List[str]:
        """Returns the active resources that a constraint applies to. For a pattern, tag or template, these are all."""
        active = {resource for _, resource in self.placement.active} - self.placement.auxiliary
        references = [constraint.get('rsc', '')] if 'rsc' in constraint.attrib else []
        references += [each.get('id', '') for each in constraint.iter('resource_ref')]
        subjects = [self.root.find(f'configuration/resources//*[@id="{each}"]') for each in references]
        if not subjects or any(each is None or each.tag == 'template' for each in subjects):
            return sorted(active)
        return sorted(active & {member.get('id') for each in subjects if each is not None for member in each.iter()})


def list_attributes(element: Element) -> Set[str]:
    """Returns the names of the node attributes that an element or its descendants refer to."""
    keys = {'expression': 'attribute', 'rule': 'score-attribute', 'rsc_colocation': 'node-attribute'}
    return {each.attrib[keys[each.tag]] for each in element.iter() if keys.get(each.tag) in each.attrib}
