"""Asks the real helper and the exporter's real decision about a world, in this version or in release 2.0.0."""
import importlib
import json
import os
import subprocess
import sys
from contextlib import ExitStack
from types import ModuleType
from unittest.mock import Mock, patch

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), '../..'))
RELEASED_COMMIT = '774b484c'


def extract_release(directory):
    """Writes the source of release 2.0.0 from the Git history to a new subdirectory, and returns its path."""
    source = f'{directory}/release'
    os.mkdir(source)
    archive = subprocess.check_output(['git', 'archive', RELEASED_COMMIT], cwd=ROOT)
    subprocess.run(['tar', '-xC', source], input=archive, check=True)
    os.symlink(f'{ROOT}/node_modules', f'{source}/node_modules')
    return source


class Helper:
    """The pacemaker-status of a source directory. It runs on a CIB file, in the working directory."""

    def __init__(self, source, package):
        sys.modules[package] = ModuleType(package)
        sys.modules[package].__path__ = [f'{source}/helpers/pacemaker_status']
        self.prediction, self.status, self.system, self.crm_mon = (
            importlib.import_module(f'{package}.{name}') for name in ('prediction', 'status', 'system', 'crm_mon'))
        self.modules = [module for name, module in sys.modules.items() if name.startswith(f'{package}.')]
        self.run_real_tool = self.system.run_tool
        self.node, self.outputs = '', {}

    def run_tool(self, *command, stdin=None, timeout_seconds=None):
        """Replaces the helper's run_tool(). All nodes make the same simulations of the current state, so they are cached."""
        if command[0] == 'crm_node':
            return self.node.encode()
        # These read or write a further file.
        if (command, stdin) not in self.outputs or command[0] == 'env' or '--simulate' in command:
            self.outputs[command, stdin] = self.run_real_tool(*command, stdin=stdin, timeout_seconds=900)
        return self.outputs[command, stdin]

    def predict(self, cib, nodes):
        """Returns the helper's files for each node, after a reboot request."""
        with open('live.xml', 'wb') as file:
            file.write(cib)
        self.outputs, files = {}, []
        with ExitStack() as patches:
            patches.enter_context(patch.dict(os.environ, CIB_file=os.path.abspath('live.xml')))
            patches.enter_context(patch('os.nice'))
            # The result of crm_verify does not affect a reboot, and this process must outlive the limits.
            patches.enter_context(patch.multiple(
                self.prediction,
                read_corosync_node_ids=set, publish_verification_if_changed=Mock(), limit_prediction=Mock()))
            for module in self.modules:
                if hasattr(module, 'run_tool'):
                    patches.enter_context(patch.object(module, 'run_tool', self.run_tool))
            publisher = self.status.StatusPublisher()
            publisher.update(self.read_status(), False)
            for self.node in nodes:
                self.system.publish_file('reasons.xml', b'')
                self.prediction.publish_prediction(publisher)
                if 'state="deferred"' in self.system.read_text('../reasons.xml'):
                    self.prediction.publish_requested_proof(publisher)
                names = ('status', 'configuration', 'reasons', 'losses')
                files.append({name: self.system.read_text(f'../{name}.xml') for name in names})
        return files

    def read_status(self):
        """Returns the report of crm_mon. Like the helper, it does without the history if that crashes crm_mon."""
        command = ('crm_mon', '--inactive', '--exclude=all', '--output-as=xml')
        try:
            return self.run_tool(*command, f'--include={self.crm_mon.BASE_SECTIONS},{self.crm_mon.HISTORY_SECTIONS}')
        except subprocess.CalledProcessError:
            return self.run_tool(*command, f'--include={self.crm_mon.BASE_SECTIONS}')


class Exporters:
    """A process that runs the decide.ts of a source directory."""

    def __init__(self, source):
        command = ['node', 'test/reboot-oracle/decide.ts']
        self.process = subprocess.Popen(command, cwd=source, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def decide(self, world, files):
        """Returns the answer for each node, by its name."""
        question = {'quorum': world.quorum, 'nodes': world.nodes, 'files': files}
        print(json.dumps(question), file=self.process.stdin, flush=True)
        return dict(zip(world.nodes, json.loads(self.process.stdout.readline())))
