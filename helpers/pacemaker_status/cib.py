"""Interprets CIB values, and prepares a copy of the CIB for editing and simulation."""
import re
from copy import deepcopy
from typing import Set
from xml.etree.ElementTree import Element, SubElement, fromstring


def is_true(value: str) -> bool:
    """Returns whether Pacemaker reads a value as true."""
    return value.lower() in ('true', 'yes', 'on', 'y', '1')


def is_false(value: str) -> bool:
    """Returns whether Pacemaker reads a value as false. An empty or invalid value is neither true nor false."""
    return value.lower() in ('false', 'no', 'off', 'n', '0')


def is_negative(score: str) -> bool:
    """Returns whether a score, such as "-INFINITY", is below zero."""
    return re.match('-0*[^0]', score) is not None


def is_positive(score: str) -> bool:
    """Returns whether a score, such as "INFINITY", is above zero."""
    return re.match(r'\+?([1-9]|INF)', score) is not None


def add_transient_attribute_set(node_state: Element, set_id: str) -> Element:
    """Adds an empty set of transient attributes to a node_state element, and returns the set."""
    attributes = node_state.find('transient_attributes')
    if attributes is None:
        attributes = SubElement(node_state, 'transient_attributes', id=node_state.get('id', ''))
    return SubElement(attributes, 'instance_attributes', id=set_id)


def parse_editable_cib(xml: bytes, corosync_node_ids: Set[str]) -> Element:
    """Parses the CIB into a tree from which constraints and attributes can be removed without making it invalid."""
    root = fromstring(xml)
    if corosync_node_ids:
        remove_deleted_nodes(root, corosync_node_ids)
    remove_references(root)
    return root


def remove_deleted_nodes(root: Element, corosync_node_ids: Set[str]) -> None:
    """Removes the nodes that are no longer in Corosync's nodelist. Pacemaker still lists them, but they cannot rejoin."""
    for parent in root.findall('.//nodes') + root.findall('status'):
        for node in parent.findall('*[@uname]'):
            if node.get('id', '').isdigit() and node.get('id') not in corosync_node_ids:
                parent.remove(node)


def remove_references(root: Element) -> None:
    """Removes the ACLs, and replaces each reference to a rule or a resource set with a copy.

    Pacemaker rejects a CIB in which one of these refers to an element that an edit has removed.
    """
    for acls in root.iterfind('configuration/acls'):
        acls.clear()
    queue = [*root.iter('rule'), *root.iter('resource_set')]
    originals = {element.get('id'): element for element in queue if 'id' in element.attrib}
    for number, reference in enumerate(queue):
        if reference.get('id-ref') in originals:
            copy = deepcopy(originals[reference.get('id-ref')])
            reference.attrib, reference[:] = copy.attrib, list(copy)
            for element in reference.iter():
                if 'id' in element.attrib and element.tag != 'resource_ref':
                    element.attrib['id'] += f'-copy-{number}'
            # The copy can contain further references.
            queue += reference.iterfind('.//*[@id-ref]')
