"""Determines what a reboot or a crash really does to a case. This file must not use any code of the product.

It runs crm_simulate until nothing is left to do. Between two runs, it sets the node attributes that mock-agent would set.
"""
import os
import re
import subprocess
from collections import Counter
from copy import deepcopy
from xml.etree.ElementTree import Element, SubElement, fromstring, parse, tostring

MAX_ROUNDS = 12
ONLINE = {'in_ccm': 'true', 'crmd': 'online', 'join': 'member', 'expected': 'member'}
ROLES = {'Promoted': 'primary', 'Master': 'primary', 'Unpromoted': 'replica', 'Slave': 'replica'}
# The resources that Pacemaker creates for a bundle, apart from the one inside its containers.
BUNDLE_PART = re.compile(r'.*-bundle-(podman-)?\d+$')


class NeverSettles(Exception):
    """Pacemaker finds no stable placement."""


def read_pairs(element, tag='instance_attributes'):
    """Returns the name-value pairs in the attribute sets of an element."""
    return {pair.get('name'): pair.get('value') for pair in element.iterfind(f'{tag}/nvpair')}


def list_serving(running):
    """Returns the resources that serve clients, given instances of the form (resource, node, role)."""
    return {name for name, _, role in running if role != 'replica'}


class World:
    """The cluster of one case, after its steps and failures. A case can also hold the whole <cib> of a real cluster."""

    def __init__(self, case, directory):
        self.directory, self.file = directory, os.path.join(directory, 'world.xml')
        self.nodes = [f'node{i + 1}' for i in range(int(case.get('nodes')))]
        self.keeps_quorum = len(self.nodes) > 2 or case.get('quorum') != 'majority'
        self.cib = self.build_cib(case) if case.find('cib') is None else deepcopy(case.find('cib'))
        # Instances of the form (resource, node, role). The role is started, replica or primary.
        # The node of a resource in a bundle is the host of its container.
        self.running = set()
        self.container_by_instance = {}
        self.can_shut_down = False
        self.settle()
        self.initial = self.running
        for step in case:
            if step.tag == 'step':
                self.save()
                environment = {**os.environ, 'CIB_file': self.file}
                subprocess.run(step.text, shell=True, check=True, capture_output=True, env=environment)
                self.cib = parse(self.file).getroot()
                self.settle()
            if step.tag == 'fail':
                self.fail(step.get('resource'))

    def build_cib(self, case):
        """Returns a CIB with the configuration of a case, in which all nodes are online and nothing runs."""
        cib = Element('cib', {'crm_feature_set': '3.16.0', 'admin_epoch': '0', 'epoch': '1', 'num_updates': '0',
                              'have-quorum': '1', 'dc-uuid': '1'})
        cib.append(deepcopy(case.find('configuration')))
        status = SubElement(cib, 'status')
        for name in self.nodes:
            SubElement(status, 'node_state', id=name[4:], uname=name, **ONLINE)
        return cib

    def fail(self, resource):
        """Lets the monitor of one instance fail, preferably that of the primary."""
        for role, node in sorted((role, node) for name, node, role in self.running if name == resource)[:1]:
            node = self.container_by_instance.get((resource, node), node)
            self.settle(f'--op-inject={resource}_monitor_{9000 if role == "primary" else 10000}@{node}=7')

    def save(self, schema='pacemaker-3.7'):
        """Writes the CIB to `self.file`."""
        self.cib.set('validate-with', schema)
        with open(self.file, 'wb') as file:
            file.write(tostring(self.cib))

    def settle(self, *options):
        """Executes transitions until the cluster is stable. `options` are passed to crm_simulate for the first one."""
        unchanged_rounds = 0
        for _ in range(MAX_ROUNDS):
            previous = self.running
            result = self.execute_transition(options)
            self.read_instances(result)
            self.can_shut_down = result.find('transition/cluster_action[@task="do_shutdown"]') is not None
            has_acted = any(each.get('op') not in ('monitor', 'cancel') for each in result.iterfind('transition/rsc_action'))
            has_acted |= result.find('transition/fencing_action') is not None
            has_changed = self.imitate_agents()
            # Without quorum, Pacemaker can retry the same actions forever.
            unchanged_rounds = 0 if has_changed or previous != self.running else unchanged_rounds + 1
            if not (has_changed or has_acted) or unchanged_rounds == 3:
                return
            options = ()
        raise NeverSettles

    def execute_transition(self, options):
        """Runs crm_simulate once, and returns its XML output."""
        # Validation takes half of the time, so only the initial CIB is validated.
        self.save('pacemaker-3.7' if self.cib.find('.//lrm') is None else 'none')
        output = self.file + '.new'
        command = ['crm_simulate', '--xml-file', self.file, '--simulate', '--output-as=xml', '--save-output', output]
        done = subprocess.run([*command, *options], capture_output=True,
                              env={**os.environ, 'CIB_shadow_dir': self.directory})
        # If some actions wait forever, the others have been executed, as on a real cluster.
        if b'Transition failed: terminated' not in done.stdout:
            done.check_returncode()
        self.cib = parse(output).getroot()
        os.remove(output)
        return fromstring(done.stdout)

    def read_instances(self, result):
        """Updates `running` from the output of crm_simulate."""
        resources = result.findall('revised_cluster_status/resources//resource')
        hosts = {
            each.get('id').replace('-podman', ''): node.get('name')
            for each in resources if '-bundle-podman-' in each.get('id') for node in each.iterfind('node')
        }
        self.running, self.container_by_instance = set(), {}
        for resource in resources:
            name = resource.get('id').split(':')[0]
            if resource.get('resource_agent').startswith('stonith') or BUNDLE_PART.match(name):
                continue
            for node in (each.get('name') for each in resource.iterfind('node')):
                # After its host is fenced, a container's resource keeps its history until the container starts again.
                if BUNDLE_PART.match(node) and node not in hosts:
                    continue
                self.running.add((name, hosts.get(node, node), ROLES.get(resource.get('role'), 'started')))
                if node in hosts:
                    self.container_by_instance[name, hosts[node]] = node

    def set_attribute(self, node, name, value, is_permanent=False):
        """Sets a node attribute, or deletes it if the value is None. Returns whether it has changed."""
        if is_permanent:
            owner = self.cib.find(f'configuration/nodes/node[@uname="{node}"]')
        else:
            state = self.cib.find(f'status/node_state[@uname="{node}"]')
            if state.find('transient_attributes') is None:
                SubElement(state, 'transient_attributes', id=node[4:])
            owner = state.find('transient_attributes')
        if owner.find('instance_attributes') is None:
            SubElement(owner, 'instance_attributes', id=f'{owner.tag}-{node}')
        block = owner.find('instance_attributes')
        pair = block.find(f'nvpair[@name="{name}"]')
        if (None if pair is None else pair.get('value')) == value:
            return False
        if pair is not None:
            block.remove(pair)
        if value is not None:
            SubElement(block, 'nvpair', id=f'{node}-{name}', name=name, value=value)
        return True

    def imitate_agents(self):
        """Sets the node attributes that mock-agent would set. Returns whether any has changed."""
        roles = {(name, node): role for name, node, role in self.running}
        changed = False
        for primitive in self.cib.iterfind('configuration/resources//primitive'):
            name, agent, parameters = primitive.get('id'), primitive.get('type'), read_pairs(primitive)
            for node in self.nodes:
                role = roles.get((name, node))
                if agent in ('Database', 'pgsql'):
                    role = role and ('primary' if role == 'primary' else 'replica')
                    is_lagging = role == 'replica' and node in parameters.get('lagging', '').split()
                    changed |= self.set_attribute(node, f'master-{name}', role and parameters['bad' if is_lagging else role])
                    if 'attribute' in parameters:
                        changed |= self.set_attribute(node, parameters['attribute'], role)
                    if agent == 'pgsql' and role:
                        status = 'LATEST' if role == 'primary' else 'DISCONNECT' if is_lagging else 'STREAMING|SYNC'
                        changed |= self.set_attribute(node, f'{name}-data-status', status, is_permanent=True)
                if agent == 'Measure':
                    value = role and str(int(node not in parameters.get('deaf', '').split()))
                    changed |= self.set_attribute(node, parameters['attribute'], value)
        return changed

    def get_option(self, name):
        """Returns a cluster option, or None."""
        return read_pairs(self.cib.find('configuration/crm_config'), 'cluster_property_set').get(name)

    def reboot(self, node):
        """Returns the effects of a clean reboot, and the other facts that justify a refusal."""
        world, before = deepcopy(self), list_serving(self.running)
        if self.get_option('shutdown-lock') == 'true':
            world.add_shutdown_locks(node)
        world.set_attribute(node, 'shutdown', '1')
        world.settle()
        hangs = not world.can_shut_down
        elsewhere = {each for each in world.running if each[1] != node}
        left_running = list_serving(world.running - elsewhere) - list_serving(elsewhere)
        world.settle(f'--node-down={node}', f'--quorum={str(self.keeps_quorum).lower()}')
        absent = {each for each in world.running if each[1] != node}
        constraints = world.cib.find('configuration/constraints')
        constraints[:] = [each for each in constraints if not each.get('id').startswith('lock-')]
        world.set_attribute(node, 'shutdown', None)
        # --node-up would also add remote and guest nodes to the configuration, as cluster nodes.
        world.cib.find(f'status/node_state[@uname="{node}"]').attrib.update(ONLINE)
        world.settle('--quorum=true')
        stopped = before - list_serving(absent)
        has_resources = any(where == node for _, where, _ in self.running)
        return {
            'stopped': sorted(stopped),
            'unaccepted': sorted(name for name in stopped if not self.is_pinned(name, node)),
            'remains_down': sorted(before - list_serving(world.running)),
            'duplicated': sorted(left_running & list_serving(absent)),
            'degraded': self.list_degraded(node),
            'hangs': hangs,
            'unfenceable': has_resources and not self.can_fence(node),
            # A replica that stops is no outage, but an approval may name it.
            'inactive': sorted({name for name, _, _ in self.running} - {name for name, _, _ in absent}),
        }

    def add_shutdown_locks(self, node):
        """Imitates shutdown-lock with constraints, because only the real controller records the locks."""
        constraints = self.cib.find('configuration/constraints')
        exempt = {each.get('id') for path in ('clone//primitive', 'bundle/primitive', 'primitive[@type="remote"]')
                  for each in self.cib.iterfind(f'.//{path}')}
        for name in {name for name, where, _ in self.running if where == node} - exempt:
            for other in {*self.nodes, *(where for _, where, _ in self.running)} - {node}:
                SubElement(constraints, 'rsc_location', id=f'lock-{name}-{other}', rsc=name, node=other, score='-INFINITY')

    def is_pinned(self, resource, node):
        """Returns whether permanent location constraints on a resource, or on its group, allow no other cluster node."""
        top = next(each for each in self.cib.find('configuration/resources')
                   if resource in {member.get('id') for member in each.iter()})
        family = {each.get('id') for each in top.iter()}
        allowed, forbidden = set(), set()
        for location in self.cib.iterfind('configuration/constraints/rsc_location'):
            if location.get('rsc') not in family and location.get('rsc-pattern') != '.*':
                continue
            if location.get('id').startswith(('cli-', 'drbd-fence-by-handler')):
                continue
            for rule in location.findall('rule') or [location]:
                nodes = self.match_rule(rule) if rule.tag == 'rule' else {location.get('node')}
                (forbidden if rule.get('score') == '-INFINITY' else allowed).update(nodes)
        if self.get_option('symmetric-cluster') != 'false':
            allowed = set(self.nodes)
        return allowed & set(self.nodes) - forbidden <= {node}

    def match_rule(self, rule):
        """Returns the nodes that a rule selects by their name or site. Attributes that agents set are not permanent."""
        matches = set()
        for node in self.cib.iterfind('configuration/nodes/node'):
            attributes = {'#uname': node.get('uname'), 'site': read_pairs(node).get('site')}
            for expression in rule.iterfind('expression'):
                if expression.get('attribute') in attributes:
                    is_equal = attributes[expression.get('attribute')] == expression.get('value')
                    if is_equal == (expression.get('operation') == 'eq'):
                        matches.add(node.get('uname'))
        return matches

    def list_degraded(self, node):
        """Returns the clones and bundles on a node that have fewer instances than at first, and lost one elsewhere."""
        initial, current = (Counter(name for name, _, _ in each) for each in (self.initial, self.running))
        placed = {(name, where) for name, where, _ in self.running}
        return sorted({
            name for name, where, _ in self.initial
            if where != node and (name, where) not in placed and (name, node) in placed and current[name] < initial[name]
        })

    def can_fence(self, node):
        """Returns whether fencing is disabled, or an enabled device for the node may run on another node."""
        for device in self.cib.iterfind('.//primitive[@class="stonith"]'):
            bans = {each.get('node') for each in self.cib.iterfind('.//rsc_location[@score="-INFINITY"]')
                    if each.get('rsc') == device.get('id') or each.get('rsc-pattern') == '.*'}
            is_enabled = read_pairs(device, 'meta_attributes').get('target-role') != 'Stopped'
            targets = read_pairs(device).get('pcmk_host_list', node).split()
            if is_enabled and node in targets and set(self.nodes) - bans - {node}:
                return True
        return self.get_option('stonith-enabled') == 'false'

    def crash(self, node):
        """Returns for each resource on a node whether it runs elsewhere after a crash. A primary must be one again."""
        world = deepcopy(self)
        local = [(name, role) for name, where, role in self.running if where == node]
        if local and self.can_fence(node):
            world.settle(f'--node-fail={node}', f'--quorum={str(self.keeps_quorum).lower()}')
        elsewhere = {(name, role) for name, where, role in world.running if where != node}
        return {name: (name, 'primary') in elsewhere or (name, role) in elsewhere for name, role in local}
