"""Extracts from a crm_mon report where each resource is active."""
import re
from typing import Dict, List, NamedTuple, Set, Tuple
from xml.etree.ElementTree import fromstring

PROMOTED_ROLES = ('Promoted', 'Master')
UNPROMOTED_ROLES = ('Unpromoted', 'Slave')


def strip_instance_number(instance_id: str) -> str:
    """Turns the ID of a clone instance, such as "db:0", into the ID of its resource."""
    return re.sub(r':\d+$', '', instance_id)


class Instance(NamedTuple):
    """An active instance of a service."""

    node: str
    # Where the operator sees it: the node or, for a resource in a bundle, the host of its container.
    host: str
    is_serving: bool


class ResourcePlacement:
    """The current location of all resources. A resource is serving if it is active and, where promotable, promoted."""

    def __init__(self, report: bytes) -> None:
        root = fromstring(report)
        self.is_maintenance_mode = root.find('.//cluster_options[@maintenance-mode="true"]') is not None
        # The nodes that have finished joining the cluster.
        self.online_nodes = {
            node.get('name', '') for node in root.iterfind('nodes/node[@online="true"]') if node.get('pending') != 'true'
        }
        promotable = root.findall('.//clone[@multi_state="true"]//resource')
        # crm_mon does not mark a bundle as promotable, so only the roles show it.
        promotable += [each for each in root.iter('resource') if each.get('role') in PROMOTED_ROLES + UNPROMOTED_ROLES]
        self.promotable = {strip_instance_number(each.get('id', '')) for each in promotable}
        self.cloned = {strip_instance_number(each.get('id', '')) for each in root.iterfind('.//clone//resource')}
        unique = root.iterfind('.//clone[@unique="true"]//resource')
        self.unique = {strip_instance_number(each.get('id', '')) for each in unique}
        # crm_mon names no node for such an instance if the pending operation is all that remains of its history.
        stopping = [each for each in root.iter('resource') if each.get('role') in ('Demoting', 'Stopping')]
        self.stopping = {strip_instance_number(each.get('id', '')) for each in stopping}
        # The containers of a bundle count as its instances.
        self.bundle_by_container = {
            f"{bundle.get('id')}-{bundle.get('type')}-{replica.get('id')}": bundle.get('id', '')
            for bundle in root.iter('bundle')
            for replica in bundle
        }
        self.container_nodes = {f"{bundle.get('id')}-{each.get('id')}" for bundle in root.iter('bundle') for each in bundle}
        self.bundled = {self.resolve_resource(each.get('id', '')) for each in root.iterfind('.//bundle//resource')}
        # Resources that serve no clients: fence devices, and the connections and addresses of a bundle's containers.
        self.auxiliary = {
            strip_instance_number(each.get('id', ''))
            for each in root.iter('resource')
            if each.get('resource_agent', '').startswith('stonith:')
        }
        self.auxiliary |= {
            each.get('id', '')
            for bundle in root.iter('bundle')
            for each in bundle.iter('resource')
            if re.fullmatch(re.escape(bundle.get('id', '')) + r'-(\d+|ip-.*)', each.get('id', ''))
        }
        # These hold pairs of node and resource. A resource on a guest node is also active on that node's host.
        self.active: Set[Tuple[str, str]] = set()
        self.unmanaged: Set[Tuple[str, str]] = set()
        # The active instances that have failed, and that a failed stop or on-fail=block keeps from being recovered.
        self.blocked: Set[Tuple[str, str]] = set()
        # Has an entry for every resource, which is empty if the resource is not serving.
        self.serving_nodes: Dict[str, Set[str]] = {}
        # By service. A service is a resource, except that each instance of a globally unique clone is one of its own.
        self.instances: Dict[str, List[Instance]] = {}
        # A guest node is a container or virtual machine that is itself a Pacemaker node.
        self.hosts_by_guest_node: Dict[str, Set[str]] = {}

        guest_node_by_resource = {
            node.get('id_as_resource'): node.get('name', '') for node in root.iterfind('nodes/node[@id_as_resource]')
        }
        for instance in root.iter('resource'):
            resource = self.resolve_resource(instance.get('id', ''))
            serving_nodes = self.serving_nodes.setdefault(resource, set())
            # "cached" means that the node is online. What runs on other nodes is unknown.
            nodes = {node.get('name', '') for node in instance.iterfind('node[@cached="true"]')}
            self.active |= {(node, resource) for node in nodes}
            is_serving = instance.get('role') not in UNPROMOTED_ROLES
            for node in sorted(nodes):
                service = self.resolve_service(instance.get('id', ''))
                self.instances.setdefault(service, []).append(Instance(node, node, is_serving))
            if instance.get('id') in guest_node_by_resource:
                self.hosts_by_guest_node[guest_node_by_resource[instance.get('id')]] = nodes
            if is_serving:
                serving_nodes |= nodes
            if instance.get('failed') == 'true' and instance.get('blocked') == 'true':
                self.blocked |= {(node, resource) for node in nodes}
            # crm_mon also shows a resource as unmanaged when a failed stop has blocked it.
            is_unmanaged = instance.get('managed') == 'false' and instance.get('blocked') != 'true'
            if is_unmanaged and not instance.get('resource_agent', '').startswith('stonith:'):
                self.unmanaged |= {(node, resource) for node in nodes}
        # Like `active`, but without the hosts of guest nodes.
        self.running = {*self.active}
        self.active |= {(host, name) for node, name in self.active for host in self.hosts_by_guest_node.get(node, ())}
        for service in self.bundled & self.instances.keys():
            self.instances[service] = [each._replace(host=self.resolve_host(each.node)) for each in self.instances[service]]

    def resolve_host(self, node: str) -> str:
        """Returns the host of a bundle's running container, and any other node unchanged."""
        return min(self.hosts_by_guest_node.get(node) or {node}) if node in self.container_nodes else node

    def resolve_service(self, instance_id: str) -> str:
        """Like resolve_resource(), but an instance of a globally unique clone keeps its number."""
        resource = self.resolve_resource(instance_id)
        return instance_id if resource in self.unique else resource

    def resolve_resource(self, instance_id: str) -> str:
        """Returns the ID of the resource to which a clone instance or a bundle's container belongs."""
        return self.bundle_by_container.get(instance_id, strip_instance_number(instance_id))
