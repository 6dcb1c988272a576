"""Records the steps of a transition graph in a copy of the CIB, as the controller does after they have succeeded.

`crm_simulate --simulate` does the same, but it copies the whole CIB for each step, which takes minutes in a large cluster.
"""
from contextlib import suppress
from typing import Dict, Optional, Tuple
from xml.etree.ElementTree import Element, SubElement

from .transition import escape_attribute, read_step_attributes

# What the history says after each operation. The others do not change where a resource runs.
RECORDED_OPERATIONS = {
    'start': 'start', 'stop': 'stop', 'promote': 'promote', 'demote': 'demote', 'monitor': 'monitor',
    'migrate_from': 'start', 'reload': 'start', 'reload-agent': 'start',
}
# The attributes of a step that are not parameters of its resource, apart from those that start with CRM_meta_.
NON_PARAMETERS = ('id', 'crm_feature_set', 'op-digest', 'on_node', 'on_node_uuid', 'pcmk_external_ip')


class OperationHistory:
    """The `lrm_resource` elements in the status section of a CIB."""

    def __init__(self, root: Element) -> None:
        self.root = root
        self.states = {state.get('uname', ''): state for state in root.iterfind('status/node_state')}
        self.entries: Dict[Tuple[str, str], Element] = {
            (node, entry.get('id', '')): entry for node, state in self.states.items() for entry in state.iter('lrm_resource')
        }
        # The scheduler orders the operations of different nodes by their time, to see whether a migration has ended.
        self.timestamp = 1 + max([0, *(int(each.get('last-rc-change', '0')) for each in root.iter('lrm_rsc_op'))])

    def record(self, step: Element) -> None:
        """Records the expected result of a step, if it is a probe or changes the state of a resource."""
        primitive, operation = step.find('primitive'), RECORDED_OPERATIONS.get(step.get('operation', ''))
        if step.tag != 'rsc_op' or primitive is None or operation is None:
            return
        attributes = read_step_attributes(step)
        if attributes.get('CRM_meta_interval', '0') != '0':
            return
        entry = self.get_entry(step, primitive)
        # The scheduler marks the stops that shutdown-lock applies to. Any other operation ends the lock.
        entry.set('shutdown-lock', step.get('shutdown-lock', '0'))
        resource, exit_code = entry.get('id'), attributes.get('CRM_meta_op_target_rc', '0')
        call_id = 1 + max([0, *(int(each.get('call-id', '0')) for each in entry)])
        key = f'{step.get("id")}:0:{exit_code}:00000000-0000-0000-0000-000000000000'
        entry[:] = [each for each in entry if each.get('id') != f'{resource}_last_0']
        SubElement(entry, 'lrm_rsc_op', {
            'id': f'{resource}_last_0', 'operation_key': f'{resource}_{operation}_0', 'operation': operation,
            'crm_feature_set': attributes.get('crm_feature_set', ''), 'on_node': step.get('on_node', ''),
            'transition-key': key, 'transition-magic': f'0:{exit_code};{key}', 'call-id': str(call_id),
            'rc-code': exit_code, 'op-status': '0', 'interval': '0', 'last-rc-change': str(self.timestamp),
            'op-digest': calculate_parameter_digest(step, attributes),
        })

    def get_entry(self, step: Element, primitive: Element) -> Element:
        """Returns the history of a step's resource on its node, and creates it if there is none."""
        node, resource = step.get('on_node', ''), primitive.get('id', '')
        entry = self.entries.get((node, primitive.get('long-id', '')), self.entries.get((node, resource)))
        if entry is None:
            if node not in self.states:
                # Only a remote or guest node can become usable without having a state.
                status = get_child(self.root, 'status')
                self.states[node] = SubElement(status, 'node_state', id=node, uname=node, remote_node='true')
            state = self.states[node]
            parent = get_child(get_child(state, 'lrm', state.get('id')), 'lrm_resources')
            agent = {name: value for name, value in primitive.items() if name != 'long-id'}
            entry = self.entries[node, resource] = SubElement(parent, 'lrm_resource', agent)
        return entry


def get_child(parent: Element, tag: str, new_id: Optional[str] = None) -> Element:
    """Returns the child with this tag, and creates it if there is none."""
    child = parent.find(tag)
    return SubElement(parent, tag, {'id': new_id} if new_id else {}) if child is None else child


def calculate_parameter_digest(step: Element, attributes: Dict[str, str]) -> str:
    """Returns the `op-digest` of a step that does not recur. With another value, the scheduler restarts the resource.

    Pacemaker keeps this format in all releases, because a change would restart every resource during an upgrade.
    """
    # Only a prediction loads OpenSSL, so that the long-running process stays small.
    import hashlib

    parameters = {
        name: value for name, value in attributes.items() if name not in NON_PARAMETERS and not name.startswith('CRM_meta_')
    }
    # A parameter whose name starts with a digit is an element of its own.
    parameters.update((each.get('name', ''), escape_attribute(each.get('value', ''))) for each in step.iter('param'))
    text = ' <parameters%s/>\n' % ''.join(f' {name}="{value}"' for name, value in sorted(parameters.items()))
    # FIPS mode needs this argument. Before Python 3.9, only the systems that have such a mode accept it.
    with suppress(TypeError):
        return hashlib.md5(text.encode(), usedforsecurity=False).hexdigest()
    return hashlib.md5(text.encode()).hexdigest()
