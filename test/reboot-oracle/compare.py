"""Compares may-reboot and pacemaker_failover_ready with the oracle, on random cases or on the given files.

A file is a case, or a saved input of the scheduler. The exit status is 1 after any of the ERRORS.
"""
import argparse
import json
import os
import pickle
import re
import sys
import tempfile
from collections import Counter
from functools import partial
from xml.etree.ElementTree import ParseError, SubElement, fromstring, tostring

sys.dont_write_bytecode = True
from case_world import CaseWorld  # noqa: E402
from generate import RandomCase  # noqa: E402
from oracle import judge_crash, judge_reboot  # noqa: E402
from product import ROOT, Exporters, Helper, extract_release  # noqa: E402
from saved_world import SavedWorld  # noqa: E402
from world import CannotJudge, read_pairs  # noqa: E402

ERRORS = ('unsafe approval', 'unannounced interruption', 'wrong announcement', 'ready wrongly 1', '2.0.0 approves more')
# The facts from the oracle that each justify a refusal.
HARMS = ('hangs', 'fenced', 'duplicated', 'remains_down', 'unaccepted', 'degraded', 'unfenceable')
# may-reboot refuses deliberately while another node is out of service.
PLANNED_WORK_CHECKS = {'PacemakerUnattended/standby', 'PacemakerUnattended/maintenance'}
MAX_SAVED_INPUT_BYTES = 100 * 1024


def classify(answer, truth):
    """Returns the classification of one answer. The exporter announces a group or bundle with all its resources."""
    is_harmful = any(truth.get(harm) for harm in HARMS)
    if not answer['yes']:
        if is_harmful or truth['stopped']:
            return 'justified refusal'
        return 'refusal for planned work' if PLANNED_WORK_CHECKS & set(answer['checks']) else 'needless refusal'

    def is_announced(service, announcements):
        return any({service, service.split(':')[0]} & {*each['resources']} for each in announcements)

    down = [each for each in answer['announced'] if each['effect'] == 'down']
    if is_harmful or not all(is_announced(service, down) for service in truth['stopped']):
        return 'unsafe approval'
    if not all(is_announced(service, answer['announced']) for service in truth['interrupted']):
        return 'unannounced interruption'
    affected = truth['stopped'] + truth['inactive'] + truth['interrupted']
    if not all(any(is_announced(service, [each]) for service in affected) for each in down):
        return 'wrong announcement'
    return 'announced stop' if down else 'safe approval'


def add_host_lists(configuration, nodes):
    """Returns a configuration in which the fence devices that name no targets can fence all nodes."""
    root = fromstring(configuration)
    for device in root.iterfind('.//primitive[@class="stonith"]'):
        if read_pairs(device).keys().isdisjoint(('pcmk_host_list', 'pcmk_host_map')):
            SubElement(SubElement(device, 'instance_attributes'), 'nvpair', name='pcmk_host_list', value=' '.join(nodes))
    return tostring(root, encoding='unicode')


class Comparison:
    """Asks the questions of one run. It keeps the results of the oracle and of release 2.0.0 in the cache directory."""

    def __init__(self, args, directory):
        self.args, self.cache = args, args.cache or directory
        os.makedirs(self.cache, exist_ok=True)
        os.mkdir(f'{directory}/private')
        os.chdir(f'{directory}/private')
        os.environ.update(CIB_shadow_dir=os.getcwd(), LC_ALL='C', TZ='UTC')
        if args.release:
            source = extract_release(directory)
            self.released_helper, self.released_exporters = Helper(source, 'released'), Exporters(source)
        if args.release != 'instead':
            self.helper, self.exporters = Helper(ROOT, 'current'), Exporters(ROOT)

    def remember(self, key, compute):
        """Returns the result of a function, which runs only if the cache does not have it."""
        path = f'{self.cache}/{key}.pickle'
        if not os.path.exists(path):
            try:
                result = compute()
            except CannotJudge as error:
                result = error
            with open(f'{path}.new', 'wb') as file:
                pickle.dump(result, file)
            os.rename(f'{path}.new', path)
        with open(path, 'rb') as file:
            result = pickle.load(file)
        if isinstance(result, CannotJudge):
            raise result
        return result

    def compare(self, name, root):
        """Yields a result for each node of a case. Of a saved input, it asks the two busiest nodes and the idlest one."""
        world = self.remember(name, partial(CaseWorld if root.tag == 'case' else SavedWorld, root))
        cib, release = world.to_xml(validates=not self.args.fast), self.args.release

        def predict_as_released():
            return self.remember(f'{name}.released', partial(self.released_helper.predict, cib, world.nodes))

        files = predict_as_released() if release == 'instead' else self.helper.predict(cib, world.nodes)
        answers = self.decide(self.released_exporters if release == 'instead' else self.exporters, world, files)
        mixed = self.decide(self.released_exporters, world, files) if release == 'also' else {}
        nodes = world.nodes
        if root.tag != 'case' and len(nodes) > 3:
            load = Counter(world.get_host(each.node) for each in world.running)
            nodes = [sorted(nodes, key=lambda node: -load[node])[rank] for rank in (0, 1, -1)]
        for node in nodes:
            result = self.judge(name, world, node, answers[node])
            result['simulation'] = ''.join(re.findall('<proof .*', files[world.nodes.index(node)]['reasons']))
            is_harmless_refusal = result['outcome'] in ('needless refusal', 'refusal for planned work')
            is_mixed_approval = mixed and mixed[node]['yes'] and not self.args.skip_mixed
            if release == 'also' and (is_harmless_refusal or is_mixed_approval):
                is_approved = self.decide(self.released_exporters, world, predict_as_released())[node]['yes']
                result['notes'] += ['harmless, and approved by 2.0.0'] * (is_harmless_refusal and is_approved)
                result['notes'] += ['2.0.0 approves more'] * (mixed[node]['yes'] and not is_approved)
            yield result

    def decide(self, exporters, world, files):
        """Returns the answer for each node. With --host-lists, the exporters see a host list for each fence device."""
        if self.args.host_lists:
            files = [{**each, 'configuration': add_host_lists(each['configuration'], world.nodes)} for each in files]
        return exporters.decide(world, files)

    def judge(self, name, world, node, answer):
        """Returns an answer together with the oracle's verdict on it."""
        truth, readiness, notes = {}, {}, []
        try:
            truth = self.remember(f'{name}.reboot.{node}', partial(judge_reboot, world, node))
            outcome = classify(answer, truth)
        except CannotJudge as error:
            outcome = f'{"approval" if answer["yes"] else "refusal"} not judged ({error})'
        try:
            skips = self.args.skip_crashes or not answer['ready']
            survivors = {} if skips else self.remember(f'{name}.crash.{node}', partial(judge_crash, world, node))
        except CannotJudge as error:
            survivors, notes = {}, [f'crash not judged ({error})']
        for resource, survives in survivors.items():
            ready = answer['ready'].get(resource)
            readiness[resource] = 'missing' if ready is None else 'right' if ready == survives else f'wrongly {int(ready)}'
        return {
            'case': name, 'node': node, 'outcome': outcome, 'notes': notes, 'readiness': readiness,
            'truth': {key: value for key, value in truth.items() if value},
            'running': sorted(each._replace(node=world.get_host(each.node)) for each in world.running), **answer,
        }


def list_inputs(args):
    """Yields the name and the XML of each cluster."""
    if not args.files:
        for number in range(args.first, args.first + args.count):
            yield f'{args.seed}-{number}', RandomCase(args.seed, number).to_xml()
    for path in args.files:
        with open(path, 'rb') as file:
            text = file.read()
        yield os.path.basename(path).removesuffix('.xml'), text


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--seed', default='1')
    parser.add_argument('--count', type=int, default=300, help='the number of cases, each with one question per node')
    parser.add_argument('--first', type=int, default=0, help='the number of the first case')
    parser.add_argument('--json', action='store_true', help='print every result, as one line of JSON')
    parser.add_argument('--release', choices=('instead', 'also'), help='ask release 2.0.0, from the Git history')
    parser.add_argument('--skip-mixed', action='store_true', help='do not check release 2.0.0 with the current helper')
    parser.add_argument('--skip-crashes', action='store_true', help='do not check pacemaker_failover_ready')
    parser.add_argument('--host-lists', action='store_true', help='keep a missing pcmk_host_list from refusing')
    parser.add_argument('--fast', action='store_true', help='keep the tools from validating the CIB')
    parser.add_argument('--cache', type=os.path.abspath, help='keep the results of the oracle and of 2.0.0 here')
    parser.add_argument('files', nargs='*', type=os.path.abspath)
    return parser.parse_args()


def main():
    args, counts = parse_arguments(), Counter()
    with tempfile.TemporaryDirectory() as directory:
        comparison = Comparison(args, directory)
        for name, text in list_inputs(args):
            if len(text) > MAX_SAVED_INPUT_BYTES and args.files and b'<case ' not in text:
                counts[f'clusters skipped (larger than {MAX_SAVED_INPUT_BYTES // 1024} KiB)'] += 1
                continue
            try:
                results = list(comparison.compare(name, fromstring(text)))
            except (CannotJudge, ParseError) as error:
                counts[f'clusters skipped ({error if isinstance(error, CannotJudge) else "invalid XML"})'] += 1
                continue
            counts['clusters'] += 1
            for result in results:
                outcomes = [result['outcome'], *result['notes'], *(f'ready {each}' for each in result['readiness'].values())]
                counts.update(['questions', *outcomes])
                if args.json or {*ERRORS, 'needless refusal', 'ready wrongly 0'} & set(outcomes):
                    print(json.dumps(result), flush=True)
    print('\n'.join(f'{count:6} {name}' for name, count in sorted(counts.items())), file=sys.stderr)
    sys.exit(int(any(counts[error] for error in ERRORS)))


if __name__ == '__main__':
    main()
