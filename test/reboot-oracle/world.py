"""A cluster that exists only as a CIB, and on which `crm_simulate --simulate` executes the transitions.

This file must not use any code of the product.
"""
import os
import re
import subprocess
from collections import namedtuple
from xml.etree.ElementTree import SubElement, fromstring, parse, tostring

MAX_ROUNDS = 12
ONLINE = {'in_ccm': 'true', 'crmd': 'online', 'join': 'member', 'expected': 'member'}
ROLES = {'Promoted': 'primary', 'Master': 'primary', 'Unpromoted': 'replica', 'Slave': 'replica'}
CHANGES = ('start', 'stop', 'promote', 'demote', 'migrate_to', 'migrate_from')

# The role is started, replica or primary. Each instance of a globally unique clone is a service of its own.
Instance = namedtuple('Instance', 'service node role')
# The operation is one of CHANGES, or "fence" without a service.
Action = namedtuple('Action', 'operation service node')


class CannotJudge(Exception):
    """The oracle has no result, for the reason in the argument."""


def read_pairs(element, tag='instance_attributes'):
    """Returns the name-value pairs in the attribute sets of an element."""
    return {pair.get('name'): pair.get('value') for pair in element.iterfind(f'{tag}/nvpair')}


def list_serving(instances):
    """Returns the services that serve clients."""
    return {each.service for each in instances if each.role != 'replica'}


class World:
    """The state of a cluster. Subclasses know where it comes from, and what its agents do."""

    def __init__(self, cib, nodes, quorum):
        self.cib, self.nodes, self.quorum = cib, nodes, quorum
        self.keeps_quorum = len(nodes) > 2 or quorum != 'majority'
        self.schema, self.is_validated = cib.get('validate-with'), False
        self.running, self.online = set(), set()
        # The running instances, without those that have failed and that Pacemaker has blocked.
        self.working = set()
        # The host of each guest node.
        self.hosts = {}
        # By the ID of a resource, an instance or a container. Fence devices and the other parts of a bundle are missing.
        self.services = {}
        # The services that may have several instances.
        self.replicated = set()
        self.can_shut_down = False

    def imitate_agents(self):
        """Sets the node attributes that the agents would set. Returns whether any has changed."""
        raise NotImplementedError

    def list_returning_attributes(self, node):
        """Returns the transient attributes that a node has after its reboot, before imitate_agents()."""
        return {}

    def find_further_harms(self, node, stopped):
        """Returns the reasons to refuse a reboot that no action shows."""
        return {}

    def can_fence(self, node):
        """Returns whether a crashed node would be fenced."""
        return True

    def to_xml(self, validates=True):
        """Returns the CIB."""
        self.cib.set('validate-with', self.schema if validates else 'none')
        return tostring(self.cib)

    def settle(self, *options):
        """Executes transitions until the cluster is stable, and returns their actions. `options` apply to the first one."""
        actions, unchanged_rounds = [], 0
        for _ in range(MAX_ROUNDS):
            previous = self.running
            executed = self.execute_transition(options)
            actions += executed
            has_changed = self.imitate_agents()
            # Without quorum, Pacemaker can retry the same actions forever.
            unchanged_rounds = 0 if has_changed or previous != self.running else unchanged_rounds + 1
            if not (has_changed or executed) or unchanged_rounds == 3 and not self.keeps_quorum:
                return actions
            options = ()
        raise CannotJudge('never settles')

    def execute_transition(self, options):
        """Runs crm_simulate once, and returns the actions in the order of their execution."""
        output = os.path.join(os.environ['CIB_shadow_dir'], 'world.xml')
        command = ['crm_simulate', '--xml-pipe', '--simulate', '--output-as=xml', '--save-output', output, *options]
        # Validation takes half of the time, so only the first run validates the CIB, and upgrades its schema.
        done = subprocess.run(command, input=self.to_xml(not self.is_validated), capture_output=True)
        # If some actions wait forever, the others have been executed, as on a real cluster.
        if done.returncode and b'Transition failed: terminated' not in done.stdout:
            raise CannotJudge('crm_simulate fails')
        self.cib, result = parse(output).getroot(), fromstring(done.stdout)
        os.remove(output)
        # The scheduler compares the times of a migration's operations, so the next transition must be later.
        for entry in self.cib.iterfind('status//lrm_rsc_op[@last-rc-change]'):
            entry.set('last-rc-change', str(max(0, int(entry.get('last-rc-change')) - 1)))
        if not self.is_validated:
            self.schema, self.is_validated = self.cib.get('validate-with'), True
        self.read_status([*result.iterfind('cluster_status'), *result.iterfind('revised_cluster_status')][-1])
        self.can_shut_down = result.find('transition/cluster_action[@task="do_shutdown"]') is not None
        actions = []
        for each in result.iterfind('transition/*'):
            name = each.get('resource', '')
            if each.tag == 'fencing_action' and each.get('op') != 'on':
                actions.append(Action('fence', None, each.get('target')))
            elif each.tag == 'rsc_action' and each.get('op') in CHANGES:
                service = self.services.get(name) or self.services.get(name.split(':')[0])
                actions.append(Action(each.get('op'), service, each.get('node')))
        return actions

    def read_status(self, status):
        """Updates what runs where from a status in the output of crm_simulate."""
        located = {each.get('id'): node.get('name') for each in status.iter('resource') for node in each.iterfind('node')}
        guests = status.iterfind('nodes/node[@id_as_resource]')
        self.hosts = {each.get('name'): located.get(each.get('id_as_resource')) for each in guests}
        self.online = {each.get('name') for each in status.iterfind('nodes/node[@online="true"][@pending="false"]')}
        # After its host is fenced, a container's resource keeps its history until the container starts again.
        self.online -= {guest for guest, host in self.hosts.items() if host is None}
        self.running, self.working = set(), set()
        for top in status.iterfind('resources/*'):
            for resource in top.iter('resource'):
                service = self.name_service(resource, top)
                if service is None:
                    continue
                self.services[service if ':' in service else resource.get('id').split(':')[0]] = service
                if top.tag == 'bundle' or top.tag == 'clone' and top.get('unique') != 'true':
                    self.replicated.add(service)
                nodes = self.online & {each.get('name') for each in resource.iterfind('node')}
                instances = {Instance(service, node, ROLES.get(resource.get('role'), 'started')) for node in nodes}
                self.running |= instances
                if not resource.get('failed') == resource.get('blocked') == 'true':
                    self.working |= instances

    def name_service(self, resource, top):
        """Returns the service of a resource in a status. The containers stand for a bundle only if it has no resource."""
        name = resource.get('id')
        if resource.get('resource_agent').startswith('stonith') or resource.get('orphaned') == 'true':
            return None
        if top.tag == 'bundle' and re.fullmatch(re.escape(top.get('id')) + r'-(\d+|ip-.*|(docker|podman|rkt)-\d+)', name):
            is_empty = self.cib.find(f'.//bundle[@id="{top.get("id")}"]/primitive') is None
            return top.get('id') if is_empty and f'-{top.get("type")}-' in name else None
        return name if top.tag == 'clone' and top.get('unique') == 'true' else name.split(':')[0]

    def get_host(self, node):
        """Returns the cluster or remote node on which a node runs."""
        return self.hosts.get(node, node)

    def get_state(self, node):
        """Returns the node_state element of a node."""
        return self.cib.find(f'status/node_state[@uname="{node}"]')

    def get_attributes(self, node):
        """Returns the transient attributes of a node."""
        return read_pairs(self.get_state(node), 'transient_attributes/instance_attributes')

    def set_attribute(self, node, name, value, is_permanent=False):
        """Sets a node attribute, or deletes it if the value is None. Returns whether it has changed."""
        state = self.get_state(node)
        if state.find('transient_attributes') is None:
            SubElement(state, 'transient_attributes', id=state.get('id'))
        owner = state.find('transient_attributes')
        if is_permanent:
            owner = self.cib.find(f'configuration/nodes/node[@uname="{node}"]')
        if read_pairs(owner).get(name) == value:
            return False
        if owner.find('instance_attributes') is None:
            SubElement(owner, 'instance_attributes', id=f'{owner.tag}-{state.get("id")}')
        for block in owner.iterfind('instance_attributes'):
            block[:] = [pair for pair in block if pair.get('name') != name]
        if value is not None:
            pair_id = re.sub(r'[^\w.-]', '.', f'oracle-{node}-{name}')
            SubElement(owner.find('instance_attributes'), 'nvpair', id=pair_id, name=name, value=value)
        return True

    def get_option(self, name):
        """Returns a cluster option, or None."""
        return read_pairs(self.cib.find('configuration/crm_config'), 'cluster_property_set').get(name)
