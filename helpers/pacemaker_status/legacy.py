"""Compatibility with exporters of older releases."""
import os
from contextlib import suppress
from xml.etree.ElementTree import Element, tostring

from .placement import ResourcePlacement, strip_instance_number
from .system import output_path

# The children of the `reboot` element that an exporter of version 0.7.0 knows.
LEGACY_RISKS = ('hangs', 'stops', 'pinned', 'uncertain', 'remainsDown', 'degraded')


def remove_legacy_files() -> None:
    """Removes the prediction file of version 0.5. An exporter of that version would mistake it for a current one."""
    with suppress(FileNotFoundError):
        os.remove(output_path('failover.xml'))


def create_legacy_reboot_element(proof: Element, placement: ResourcePlacement) -> Element:
    """Returns the `reboot` element, from which an exporter of version 0.7.0 learns the result of a `proof` element.

    That exporter approves after an incomplete simulation unless it is told of a risk. So whatever is not proven, and
    each risk that it does not know, becomes an uncertain resource.
    """
    is_complete = proof.get('state') == 'complete'
    # No resource is at fault for an incomplete simulation, but the exporter's message needs a name.
    names = [resource for _, resource in sorted(placement.active) if resource not in placement.auxiliary]
    fallback = [*names, *placement.serving_nodes, ''][0]
    risks = []
    for child in proof:
        resource = strip_instance_number(child.get('resource', fallback))
        if child.tag == 'hangs':
            risks.append(Element('hangs'))
        elif child.tag == 'degraded':
            risks.append(Element('degraded', resource=resource, other=child.get('other', '')))
        elif child.tag in (*LEGACY_RISKS, 'fences', 'twice'):
            risks.append(Element(child.tag if child.tag in LEGACY_RISKS else 'uncertain', resource=resource))
    if not is_complete and fallback and proof.get('node') in placement.online_nodes:
        risks.append(Element('uncertain', resource=fallback))
    element = Element('reboot', node=proof.get('node', ''), complete=str(is_complete).lower())
    element.extend({tostring(risk): risk for risk in risks}.values())
    return element
