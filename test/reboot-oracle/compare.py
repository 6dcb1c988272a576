"""Compares may-reboot and pacemaker_failover_ready with the oracle, on random cases or on the given files.

The exit status is 1 after an unsafe approval, a wrong announcement, or a pacemaker_failover_ready that is wrongly 1.
"""
import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from unittest.mock import patch
from xml.etree.ElementTree import fromstring

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), '../..'))
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(ROOT, 'helpers'))
from generate import RandomCase  # noqa: E402
from legacy_product import Release060  # noqa: E402
from oracle import NeverSettles, World  # noqa: E402
from pacemaker_status import prediction, reboot, status, system  # noqa: E402
from pacemaker_status.crm_mon import BASE_SECTIONS, HISTORY_SECTIONS  # noqa: E402

ERRORS = ('unsafe approval', 'wrong announcement', 'ready wrongly 1')
# The facts from the oracle that each justify a refusal.
HARMS = ('unaccepted', 'remains_down', 'duplicated', 'degraded', 'hangs', 'unfenceable')
# may-reboot refuses deliberately while another node is out of service.
PLANNED_WORK_CHECKS = {'PacemakerUnattended/standby', 'PacemakerUnattended/maintenance'}


class Product:
    """The real helper, running on a CIB file, and the exporter's real decision."""

    def __init__(self, directory):
        self.exporter = subprocess.Popen(['node', '--import', 'tsx', 'test/reboot-oracle/decide.ts'], cwd=ROOT,
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        os.mkdir(f'{directory}/private')
        os.chdir(f'{directory}/private')
        os.environ.update(CIB_shadow_dir=os.getcwd(), LC_ALL='C', TZ='UTC')
        self.node, self.outputs = '', {}

    def run_tool(self, *command, stdin=None, timeout_seconds=None):
        """Replaces the helper's run_tool(). All nodes make the same simulations of the current state, so they are cached."""
        if command[0] == 'crm_node':
            return self.node.encode()
        if (command, stdin) not in self.outputs:
            self.outputs[command, stdin] = system.run_tool(*command, stdin=stdin, timeout_seconds=300)
        return self.outputs[command, stdin]

    def ask(self, world, quorum):
        """Returns the answer for each node of a world."""
        world.save()
        self.outputs, files = {}, []
        with patch.dict(os.environ, CIB_file=world.file), patch('os.nice'), \
                patch('pacemaker_status.prediction.read_corosync_node_ids', set), \
                patch('pacemaker_status.prediction.run_tool', self.run_tool), \
                patch('pacemaker_status.status.run_tool', self.run_tool), \
                patch('pacemaker_status.search.run_tool', self.run_tool):
            publisher = status.StatusPublisher()
            sections = f'--include={BASE_SECTIONS},{HISTORY_SECTIONS}'
            publisher.update(self.run_tool('crm_mon', '--inactive', '--exclude=all', sections, '--output-as=xml'), False)
            for self.node in world.nodes:
                system.publish_file('reasons.xml', b'')
                prediction.publish_prediction(publisher)
                names = ('status', 'configuration', 'reasons', 'losses')
                files.append({name: system.read_text(f'../{name}.xml') for name in names})
        print(json.dumps({'quorum': quorum, 'files': files}), file=self.exporter.stdin, flush=True)
        answers = json.loads(self.exporter.stdout.readline())
        return [{**answer, 'simulation': re.findall('<reboot .*', own['reasons'])} for answer, own in zip(answers, files)]


def list_announced(case, reason):
    """Returns the primitives of each service that an approval names, as in "web and backup will be down"."""
    found = re.search(r'may reboot\. (.*) will be down', reason)
    names = re.split(', | and ', found.group(1)) if found else []
    services = [case.find(f'.//resources//*[@id="{name}"]') for name in names]
    if any(service is None for service in services):
        # A long list ends with "and 3 more", which can stand for any resources.
        services = [case if service is None else service for service in services]
    return [{each.get('id') for each in service.iter('primitive')} for service in services]


def classify(case, answer, truth):
    """Returns the classification of one answer."""
    is_harmful = any(truth[harm] for harm in HARMS)
    if not answer['yes']:
        if is_harmful or truth['stopped']:
            return 'justified refusal'
        return 'refusal for planned work' if PLANNED_WORK_CHECKS & set(answer['checks']) else 'needless refusal'
    announced = list_announced(case, answer['reason'])
    if is_harmful or set(truth['stopped']).difference(*announced):
        return 'unsafe approval'
    if any(service.isdisjoint(truth['stopped'] + truth['inactive']) for service in announced):
        return 'wrong announcement'
    return 'announced stop' if announced else 'safe approval'


def compare_case(case, product, directory):
    """Yields a result for each node of a case."""
    world = World(case, directory)
    truths = [(world.reboot(node), world.crash(node)) for node in world.nodes]
    for node, answer, (truth, survivors) in zip(world.nodes, product.ask(world, case.get('quorum')), truths):
        readiness = {}
        for resource, survives in survivors.items():
            ready = answer['ready'].get(resource)
            readiness[resource] = 'missing' if ready is None else 'right' if ready == survives else f'wrongly {int(ready)}'
        yield {
            'case': case.get('name'), 'node': node, 'outcome': classify(case, answer, truth), 'parts': case.get('parts'),
            'truth': {key: value for key, value in truth.items() if value}, 'readiness': readiness,
            'running': sorted(world.running), **answer,
        }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--seed', default='1')
    parser.add_argument('--count', type=int, default=300, help='the number of cases, each with one question per node')
    parser.add_argument('--first', type=int, default=0, help='the number of the first case')
    parser.add_argument('--json', action='store_true', help='print every result, as one line of JSON')
    parser.add_argument('--estimate', action='store_true', help='treat each cluster as too large for the full simulation')
    parser.add_argument('--baseline', action='store_true', help='ask release 0.6.0, from the Git history, instead')
    parser.add_argument('files', nargs='*', type=os.path.abspath)
    args = parser.parse_args()
    if args.estimate:
        reboot.MAX_HISTORY_ENTRIES = -1
    numbers = range(args.first, args.first + args.count)
    texts = [system.read_text(file) for file in args.files] or (RandomCase(args.seed, each).to_xml() for each in numbers)
    counts = Counter()
    with tempfile.TemporaryDirectory() as directory:
        product = Release060(ROOT, directory) if args.baseline else Product(directory)
        for case in map(fromstring, texts):
            try:
                results = list(compare_case(case, product, directory))
            except NeverSettles:
                counts['cases that never settle'] += 1
                print(case.get('name'), 'never settles', file=sys.stderr)
                continue
            for result in results:
                outcomes = [result['outcome'], *(f'ready {each}' for each in result['readiness'].values())]
                counts.update(['questions', *outcomes])
                if args.json or {*ERRORS, 'needless refusal', 'ready wrongly 0'} & set(outcomes):
                    print(json.dumps(result), flush=True)
    print(', '.join(f'{name}: {count}' for name, count in sorted(counts.items())), file=sys.stderr)
    sys.exit(int(any(counts[error] for error in ERRORS)))


if __name__ == '__main__':
    main()
