"""The cluster in a saved input of the scheduler, such as those of Pacemaker's own tests. Its agents are unknown."""
import re
from xml.etree.ElementTree import SubElement

from world import ONLINE, CannotJudge, World, read_pairs

MAX_NODES = 8
LOST_IN_REBOOT = re.compile('(shutdown|terminate|standby|maintenance|(fail-count|last-failure)-.*)$')


class SavedWorld(World):
    """The cluster after it has settled with all its nodes, because a missing node refuses every reboot.

    A promotion score exists while its instance runs, and keeps its value. Other attributes return with their node.
    """

    def __init__(self, cib):
        nodes = renumber_nodes(cib)
        if not 2 <= len(nodes) <= MAX_NODES:
            raise CannotJudge('node count')
        remove_instance_numbers(cib)
        super().__init__(cib, nodes, 'two_node' if len(nodes) == 2 else 'majority')
        self.scores = {}
        self.settle()
        away = [node for node in nodes if node not in self.online or self.get_attributes(node).get('shutdown', '0') != '0']
        for node in away:
            del self.get_state(node)[:]
            self.get_state(node).attrib.update(ONLINE)
        if away:
            self.settle()
        if not self.running or not self.online.issuperset(nodes):
            raise CannotJudge('a node is offline' if self.running else 'nothing runs')
        for service, node, role in self.running:
            if role != 'started' and node in nodes and f'master-{service}' in self.get_attributes(node):
                self.scores[service, node] = self.get_attributes(node)[f'master-{service}']

    def imitate_agents(self):
        active = {(service, node) for service, node, _ in self.running}
        return any([
            self.set_attribute(node, f'master-{service}', score if (service, node) in active else None)
            for (service, node), score in self.scores.items() if node in self.online
        ])

    def list_returning_attributes(self, node):
        return {name: value for name, value in self.get_attributes(node).items() if not LOST_IN_REBOOT.match(name)}


def remove_instance_numbers(cib):
    """Gives each anonymous clone one history per node, as since Pacemaker 1.1.8. crm_simulate cannot stop the others."""
    def is_active(history):
        last = max(history, key=lambda each: int(each.get('call-id', '0')), default=None)
        return last is not None and last.get('operation') != 'stop' and last.get('rc-code') != '7'

    anonymous = {
        primitive.get('id') for clone in [*cib.iter('clone'), *cib.iter('master')] for primitive in clone.iter('primitive')
        if read_pairs(clone, 'meta_attributes').get('globally-unique', 'false').lower() in ('false', 'no', 'off', '0')
    }
    for histories in cib.iter('lrm_resources'):
        kept = {}
        for history in sorted(histories, key=is_active):
            name = history.get('id').split(':')[0]
            history.set('id', name if name in anonymous else history.get('id'))
            kept[history.get('id')] = history
        histories[:] = kept.values()


def renumber_nodes(cib):
    """Gives the cluster nodes the IDs that Corosync would, and quorum. Returns their names."""
    for name in ('execution-date', 'no-quorum-panic'):
        cib.attrib.pop(name, None)
    cib.attrib.update({'have-quorum': '1', 'dc-uuid': '1'})
    status = SubElement(cib, 'status') if cib.find('status') is None else cib.find('status')
    remote = {each.get('uname') for each in status.iterfind('node_state[@remote_node="true"]')}
    nodes = [each for each in cib.iterfind('configuration/nodes/node') if each.get('type') != 'remote']
    names = [each.get('uname') for each in nodes if each.get('uname') not in remote]
    status[:] = [each for each in status if each.tag != 'node_state' or each.get('uname') in {*names, *remote}]
    for number, name in enumerate(names, 1):
        if status.find(f'node_state[@uname="{name}"]') is None:
            SubElement(status, 'node_state', uname=name, in_ccm='false', crmd='offline', join='down', expected='down')
        state = status.find(f'node_state[@uname="{name}"]')
        for element in (cib.find(f'configuration/nodes/node[@uname="{name}"]'), state, *state):
            element.set('id', str(number))
    return names
