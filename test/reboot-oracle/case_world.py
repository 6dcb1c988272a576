"""The cluster of a case from generate.py or cases/, whose resources all use mock-agent."""
import os
import subprocess
from collections import Counter
from copy import deepcopy
from xml.etree.ElementTree import Element, SubElement, parse

from world import ONLINE, World, read_pairs


class CaseWorld(World):
    """The cluster after the steps and failures of its case. A case can also hold the whole <cib> of a real cluster."""

    def __init__(self, case):
        nodes = [f'node{i + 1}' for i in range(int(case.get('nodes')))]
        cib = build_cib(case, nodes) if case.find('cib') is None else deepcopy(case.find('cib'))
        super().__init__(cib, nodes, case.get('quorum'))
        self.settle()
        self.initial = self.list_instances_by_host()
        for step in case:
            if step.tag == 'step':
                self.run_command(step.text)
                # The answer is then asked for before Pacemaker has reacted.
                if step.get('settles') != 'false':
                    self.settle()
            if step.tag == 'fail':
                self.fail(step.get('resource'))

    def run_command(self, command):
        """Runs a shell command whose Pacemaker tools operate on the CIB."""
        path = os.path.join(os.environ['CIB_shadow_dir'], 'step.xml')
        with open(path, 'wb') as file:
            file.write(self.to_xml())
        subprocess.run(command, shell=True, check=True, capture_output=True, env={**os.environ, 'CIB_file': path})
        self.cib = parse(path).getroot()

    def fail(self, resource):
        """Lets the monitor of one instance fail, preferably that of the primary."""
        instances = sorted((role, self.get_host(node), node) for name, node, role in self.running if name == resource)
        for role, _, node in instances[:1]:
            self.settle(f'--op-inject={resource}_monitor_{9000 if role == "primary" else 10000}@{node}=7')

    def list_instances_by_host(self):
        """Returns the instances, with the host of its container as the node of a resource in a bundle."""
        return {each._replace(node=self.get_host(each.node)) for each in self.running}

    def imitate_agents(self):
        roles = {(name, node): role for name, node, role in self.list_instances_by_host()}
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

    def find_further_harms(self, node, stopped):
        has_resources = any(each.node == node for each in self.list_instances_by_host())
        return {
            'unaccepted': sorted(name for name in stopped if not self.is_pinned(name, node)),
            'degraded': self.list_degraded(node),
            'unfenceable': has_resources and not self.can_fence(node),
        }

    def is_pinned(self, resource, node):
        """Returns whether permanent location constraints on a resource, or on its group, allow no other cluster node."""
        top = next(each for each in self.cib.find('configuration/resources')
                   if resource.split(':')[0] in {member.get('id') for member in each.iter()})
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
        working = {each._replace(node=self.get_host(each.node)) for each in self.working}
        initial, current = (Counter(name for name, _, _ in each) for each in (self.initial, working))
        placed = {(name, where) for name, where, _ in working}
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


def build_cib(case, nodes):
    """Returns a CIB with the configuration of a case, in which all nodes are online and nothing runs."""
    cib = Element('cib', {'crm_feature_set': '3.16.0', 'validate-with': 'pacemaker-3.7', 'admin_epoch': '0', 'epoch': '1',
                          'num_updates': '0', 'have-quorum': '1', 'dc-uuid': '1'})
    cib.append(deepcopy(case.find('configuration')))
    status = SubElement(cib, 'status')
    for name in nodes:
        SubElement(status, 'node_state', id=name[4:], uname=name, **ONLINE)
    return cib
