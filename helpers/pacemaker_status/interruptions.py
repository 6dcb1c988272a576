"""Derives from the operations of a simulated reboot which services move, restart or are down."""
from typing import Dict, Iterable, Iterator, List, Set, Tuple
from xml.etree.ElementTree import Element

from .influence import InfluenceGraph
from .placement import Instance, ResourcePlacement, strip_instance_number
from .simulated_cluster import Operation


class Phase:
    """A part of the reboot: the placement at its start and at its end, and the operations in between.

    Every stop and demotion counts, in whichever order the cluster executes them.
    """

    def __init__(self, name: str, start: ResourcePlacement, operations: List[Operation], end: ResourcePlacement) -> None:
        self.name, self.start, self.end = name, start, end
        # The names of the operations, by service and node.
        self.operations: Dict[Tuple[str, str], Set[str]] = {}
        for operation in operations:
            service = start.resolve_service(operation.instance)
            self.operations.setdefault((service, operation.node), set()).add(operation.name)

    def list_interruptions(self, services: Iterable[str], leaving_nodes: Set[str]) -> Iterator[Element]:
        """Yields the `moves`, `restarts` and `down` elements of the services. helpers/README.md describes them."""
        for service in services:
            earlier, later = self.start.instances.get(service, []), self.end.instances.get(service, [])
            interrupted = [each for each in earlier if self.is_interrupted(service, each, later)]
            is_served_throughout = any(each.is_serving and each not in interrupted for each in earlier)
            # A clone is meant to do without the instance on the rebooted node, as long as the others can stand in for it.
            interrupted = [
                each for each in interrupted
                if each.node not in leaving_nodes or not later or each.is_serving and not is_served_throughout
            ]
            if interrupted:
                yield from self.classify(service, interrupted, earlier, later)

    def is_interrupted(self, service: str, instance: Instance, later: List[Instance]) -> bool:
        """Returns whether an instance stops or is demoted. An unmanaged one ends with its node, without an operation."""
        names = self.operations.get((service, instance.node), set())
        remains = any(each.node == instance.node and each.is_serving >= instance.is_serving for each in later)
        return not remains or not names.isdisjoint(('stop', 'demote'))

    def classify(
        self, service: str, interrupted: List[Instance], earlier: List[Instance], later: List[Instance],
    ) -> Iterator[Element]:
        """Yields what becomes of the interrupted instances of a service."""
        def describe(effect: str, instances: List[Instance], **attributes: str) -> Element:
            return Element(effect, {'resource': service, 'phase': self.name, 'nodes': join_hosts(instances), **attributes})

        was_serving = any(each.is_serving for each in earlier)
        if not any(each.is_serving >= was_serving for each in later):
            yield describe('down', interrupted)
            return
        restarted = [each for each in interrupted if has_equal_instance(later, each)]
        if restarted:
            yield describe('restarts', restarted)
        gained = [each for each in later if not has_equal_instance(earlier, each)]
        gone = [each for each in interrupted if each not in restarted]
        moved = [each for each in gone if any(other.is_serving >= each.is_serving for other in gained)]
        if moved:
            targets = [each for each in gained if each.is_serving >= all(other.is_serving for other in moved)]
            is_live = all('migrate_to' in self.operations.get((service, each.node), ()) for each in moved)
            yield describe('moves', moved, to=join_hosts(targets), **({'live': 'true'} if is_live else {}))
        if len(moved) < len(gone):
            yield describe('down', [each for each in gone if each not in moved], partial='true')


def list_dependents(
    resources: Set[str], influences: InfluenceGraph, services: Iterable[str], interruptions: List[Element],
) -> Iterator[Element]:
    """Yields `mayMove` for each service that one of the resources influences, unless it has an interruption already."""
    announced = {each.get('resource') for each in interruptions}
    influenced = influences.find_influenced(resources)
    for service in services:
        if service not in announced and strip_instance_number(service) in influenced:
            yield Element('mayMove', resource=service)


def has_equal_instance(instances: List[Instance], instance: Instance) -> bool:
    """Returns whether one of the instances is in the same place, in at least the same role."""
    return any(each.host == instance.host and each.is_serving >= instance.is_serving for each in instances)


def join_hosts(instances: List[Instance]) -> str:
    """Returns where the instances run, separated by spaces."""
    return ' '.join(sorted({each.host for each in instances}))
