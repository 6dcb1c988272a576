"""Determines what a reboot or a crash really does to a world, by replaying every action of every transition.

This file must not use any code of the product.
"""
from collections import Counter
from copy import deepcopy
from xml.etree.ElementTree import SubElement

from world import ONLINE, list_serving


class Replay:
    """Follows the instances of a world through a sequence of actions."""

    def __init__(self, world, leaving_node=None):
        self.roles = {(service, node): role for service, node, role in world.running}
        self.promotable = {service for service, _, role in world.running if role != 'started'}
        self.replicated = world.replicated
        # The scheduler can promote a returning instance by mistake, and demote it again. That ends no service.
        self.serving = list_serving(world.running)
        # The instances that have no reason to stop.
        self.bystanders = {key for key in self.roles if world.get_host(key[1]) != leaving_node}
        # Services that were without a serving instance at some moment, have migrated, or have had a bystander stopped.
        self.interrupted = set()
        self.duplicated, self.fenced = set(), set()

    def list_nodes(self, service):
        """Returns the nodes on which a service is serving."""
        return [node for (name, node), role in self.roles.items() if name == service and role != 'replica']

    def apply(self, actions):
        """Replays the actions in their order."""
        for operation, service, node in actions:
            if operation == 'fence':
                self.fenced.add(node)
            if service is None:
                continue
            was_serving = self.list_nodes(service)
            if operation in ('stop', 'migrate_to'):
                self.roles.pop((service, node), None)
            elif operation == 'promote':
                self.roles[service, node] = 'primary'
            else:
                self.roles[service, node] = 'replica' if service in self.promotable else 'started'
            is_bystander_hit = operation in ('stop', 'demote', 'migrate_to') and (service, node) in self.bystanders
            if is_bystander_hit or service in self.serving and not self.list_nodes(service) and was_serving:
                self.interrupted.add(service)
            if service not in self.replicated and len(self.list_nodes(service)) > max(1, len(was_serving)):
                self.duplicated.add(service)


def judge_reboot(original, node):
    """Returns the effects of a clean reboot, and the other facts that justify a refusal."""
    world, before = deepcopy(original), original.working
    services = {each.service for each in before}

    leaving = Replay(world, node)
    locks = add_shutdown_locks(world, node) if world.get_option('shutdown-lock') == 'true' else []
    world.set_attribute(node, 'shutdown', '1')
    leaving.apply(world.settle())
    hangs = not world.can_shut_down
    left = {each for each in world.running if each.node == node}
    # The node does not stop these. A further primary, or a second copy of a plain resource, is one too many.
    exclusive = {each.service for each in left if each.role == 'primary' or each.service not in world.replicated}
    exclusive -= list_serving(world.running - left)
    leaving.apply(world.settle(f'--node-down={node}', f'--quorum={str(world.keeps_quorum).lower()}'))
    absent = world.working

    returning = Replay(world)
    constraints = world.cib.find('configuration/constraints')
    constraints[:] = [each for each in constraints if each.get('id') not in locks]
    for name, value in {**original.list_returning_attributes(node), 'shutdown': None}.items():
        world.set_attribute(node, name, value)
    # --node-up would also add remote and guest nodes to the configuration, as cluster nodes.
    world.get_state(node).attrib.update(ONLINE)
    returning.apply(world.settle('--quorum=true'))

    inactive = services - {each.service for each in absent}
    stopped = (list_serving(before) - list_serving(absent)) | (inactive - world.replicated)
    return {
        'hangs': hangs,
        'fenced': sorted(leaving.fenced | returning.fenced),
        'duplicated': sorted((exclusive & list_serving(absent)) | leaving.duplicated | returning.duplicated),
        'stopped': sorted(stopped),
        'remains_down': sorted({service for service, _ in count_instances(before) - count_instances(world.working)}),
        'interrupted': sorted((leaving.interrupted | returning.interrupted) & services - stopped),
        # A replica that stops is no outage, but an approval may name it.
        'inactive': sorted(inactive),
        **original.find_further_harms(node, stopped),
    }


def count_instances(instances):
    """Counts the active and the serving instances of each service."""
    serving = Counter((each.service, 'serving') for each in instances if each.role != 'replica')
    return serving + Counter((each.service, 'active') for each in instances)


def add_shutdown_locks(world, node):
    """Imitates shutdown-lock with constraints, because crm_simulate does not record the locks. Returns their IDs."""
    constraints = world.cib.find('configuration/constraints')
    paths = ('clone//primitive', 'master//primitive', 'bundle', 'bundle/primitive', 'primitive[@type="remote"]')
    exempt = {each.get('id') for path in paths for each in world.cib.iterfind(f'.//{path}')}
    local = {each.service.split(':')[0] for each in world.running if each.node == node}
    return [
        SubElement(constraints, 'rsc_location', id=f'lock-{name}-{other}', rsc=name, node=other, score='-INFINITY').get('id')
        for name in sorted(local - exempt) for other in sorted(world.online - {node})
    ]


def judge_crash(original, node):
    """Returns for each resource on a node whether all its services run elsewhere after a crash, in at least their role."""
    world = deepcopy(original)
    local = [each for each in original.running if original.get_host(each.node) == node]
    if local and world.can_fence(node):
        world.settle(f'--node-fail={node}', f'--quorum={str(world.keeps_quorum).lower()}')
    elsewhere = {(each.service, each.role) for each in world.working if world.get_host(each.node) != node}
    lost = {each.service for each in local if elsewhere.isdisjoint({(each.service, 'primary'), (each.service, each.role)})}
    return {each.service.split(':')[0]: True for each in local} | {service.split(':')[0]: False for service in lost}
