"""Asks release 0.6.0 the questions of compare.py, as a baseline."""
import json
import os
import re
import runpy
import subprocess
from unittest.mock import patch

COMMIT = '7b4678c'
HISTORY_SECTIONS = 'failures,fencing,times,failcounts,operations'


class Release060:
    """The helper and the decision of release 0.6.0, with the interface of `Product` in compare.py."""

    def __init__(self, root, directory):
        source = f'{directory}/release'
        os.mkdir(source)
        archive = subprocess.check_output(['git', 'archive', COMMIT], cwd=root)
        subprocess.run(['tar', '-xC', source], input=archive, check=True)
        os.symlink(f'{root}/node_modules', f'{source}/node_modules')
        self.exporter = subprocess.Popen(['node', '--import', 'tsx', 'test/reboot-oracle/legacy-decide.ts', source],
                                         cwd=root, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        # run_path() returns a copy of the globals, and a function leads to the ones in use.
        self.helper = runpy.run_path(f'{source}/packaging/pacemaker-status')['ask'].__globals__
        self.run_original_tool = self.helper['ask']
        self.helper.update(ask=self.run_tool, listed_nodes=set)
        os.mkdir(f'{directory}/private')
        os.chdir(f'{directory}/private')
        os.environ.update(CIB_shadow_dir=os.getcwd(), LC_ALL='C', TZ='UTC')
        self.node, self.outputs = '', {}

    def run_tool(self, *command, text=None, seconds=None):
        """Replaces the helper's ask(), and caches its output."""
        if command[0] == 'crm_node':
            return self.node.encode()
        if (command, text) not in self.outputs:
            self.outputs[command, text] = self.run_original_tool(*command, text=text, seconds=300)
        return self.outputs[command, text]

    def ask(self, world, quorum):
        """Returns the answer for each node of a world."""
        world.save()
        self.outputs, files = {}, []
        with patch.dict(os.environ, CIB_file=world.file), patch('os.nice'):
            status = self.helper['Status']()
            sections = f'{self.helper["SECTIONS"]},{HISTORY_SECTIONS}'
            status.take(self.run_tool('crm_mon', '--inactive', '--exclude=all', sections, '--output-as=xml'), False)
            for self.node in world.nodes:
                self.helper['Predictor'](status).predict()
                files.append({name: read_output(name) for name in ('status', 'configuration', 'reasons', 'losses')})
        print(json.dumps({'quorum': quorum, 'files': files}), file=self.exporter.stdin, flush=True)
        return [translate_answer(each) for each in json.loads(self.exporter.stdout.readline())]


def read_output(name):
    """Returns one of the files that the helper has published."""
    with open(f'../{name}.xml') as file:
        return file.read()


def translate_answer(answer):
    """Gives an answer the current wording of an approval, and the check IDs for planned work, which 0.6.0 lacks."""
    reason = re.sub(r'.*can do without (\w+)\. (.*) stops? meanwhile', r'\1 may reboot. \2 will be down', answer['reason'])
    checks = [f'PacemakerUnattended/{state}' for state in re.findall(r'node\d is in (standby|maintenance)', reason)]
    return {**answer, 'reason': reason, 'checks': checks}
