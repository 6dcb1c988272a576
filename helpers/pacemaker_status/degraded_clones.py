"""Finds the clones and bundles that have already lost an instance. Their application may need a majority."""
from typing import Iterator
from xml.etree.ElementTree import Element

from .placement import ResourcePlacement
from .search import CauseSearch

# These causes take an instance from a clone, or keep it from returning. A node that is offline, in standby or in
# maintenance refuses other reboots by itself.
DEGRADING_CAUSES = ('ban', 'failed', 'unfit', 'unhealthy', 'unmanaged', 'maintenanceMode')


def find_degraded_clones(search: CauseSearch, local_node: str) -> Iterator[Element]:
    """Yields the clones and bundles that run on this node, and have already lost an instance on another one."""
    before = search.placement
    replicated = before.cloned | before.bundled
    local = sorted(resource for node, resource in before.active if node == local_node and resource in replicated)
    repairs = [index for index, repair in enumerate(search.repairs) if repair.kind in DEGRADING_CAUSES]
    transition = search.simulate_repairs(repairs) if local and repairs else []
    for resource in local:
        actions = [action for action in transition if action.subject == resource]
        # The summary has one line per instance, and so omits the start of one that is promoted at once.
        promotions = [each for each in actions if each.kind == 'Promote']
        actions += [each._replace(kind='Start') for each in promotions if (each.node, resource) not in before.active]
        # The first promotion of a resource adds no redundancy.
        changes = [('Start', 'Stop'), ('Promote', 'Demote')] if before.serving_nodes[resource] else [('Start', 'Stop')]
        for gain, loss in changes:
            gained = [each.node for each in actions if each.kind == gain]
            # Pacemaker can fill the gap by moving this node's instance there, and starting a new one here.
            moved = [each.node for each in actions if each.kind in ('Move', 'Migrate')]
            # A stopped container has no host, and is reported as an instance of its bundle.
            hosts = [host for node in gained + moved for host in sorted(before.hosts_by_guest_node.get(node, {node}))]
            others = [host for host in hosts if host != local_node]
            # The message names the first node, so those without an instance come first.
            others.sort(key=lambda host: (host, resource) in before.active)
            if others and len(gained) > sum(each.kind == loss for each in actions):
                yield Element('degraded', resource=resource, other=others[0])
                break


def find_unrecovered_clones(search: CauseSearch, local_node: str) -> Iterator[Element]:
    """Yields the unmanaged clones and bundles on this node whose instance on another node has failed and is gone.

    The scheduler does not reveal these: without its failure, such an instance looks as if it were still running.
    """
    before = search.placement
    unmanaged = {resource for _, resource in before.unmanaged} & (before.cloned | before.bundled)
    for repair in search.repairs:
        resource = before.resolve_resource(repair.name)
        if repair.kind != 'failed' or resource not in unmanaged or (local_node, resource) not in before.active:
            continue
        others = sorted(node for node in repair.nodes if (node, resource) not in before.active)
        if others:
            yield Element('degraded', resource=resource, other=others[0])


def find_blocked_clones(before: ResourcePlacement, local_node: str) -> Iterator[Element]:
    """Yields the clones and bundles on this node whose instance on another node has failed and is blocked.

    The scheduler counts such an instance as active, and even as promoted, although it serves no clients.
    """
    replicated = (before.cloned | before.bundled) - before.auxiliary
    for node, resource in sorted(before.blocked):
        host = min(before.hosts_by_guest_node.get(node) or {node}) if resource in before.bundled else node
        if resource in replicated and host != local_node and (local_node, resource) in before.active:
            yield Element('degraded', resource=resource, other=host)
