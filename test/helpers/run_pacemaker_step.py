"""Runs one step of pacemaker-status on cib.xml and status.xml in the working directory, and prints the result.

    configuration   the redacted configuration
    explain [NODE]  why resources are stopped, or why they could not fail over from NODE
    stops NODE      the resources that a clean shutdown of NODE would stop
    proof NODE      the simulated reboot of NODE
"""
import os
import sys

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../..')
# The tests start this script hundreds of times, and compiling the helper takes longer than most steps.
sys.pycache_prefix = os.path.join(ROOT, 'node_modules/.cache/python')
sys.path.insert(0, os.path.join(ROOT, 'helpers'))
from pacemaker_status.prediction import serialize_findings  # noqa: E402
from pacemaker_status.reboot import RebootSimulation  # noqa: E402
from pacemaker_status.redact import redact_configuration  # noqa: E402
from pacemaker_status.search import CauseSearch  # noqa: E402
from pacemaker_status.status import CIB_QUERY  # noqa: E402
from pacemaker_status.system import run_tool  # noqa: E402

step, node = [*sys.argv[1:], ''][:2]
if step == 'configuration':
    output = redact_configuration(run_tool('cibadmin', '--query', CIB_QUERY))
else:
    inputs = open('status.xml', 'rb').read(), open('cib.xml', 'rb').read(), set()
    search = CauseSearch(*inputs, node)
    output = serialize_findings({
        'explain': search.explain,
        'stops': search.find_stopped_by_shutdown,
        'proof': lambda: [RebootSimulation(CauseSearch(*inputs), search).prove()],
    }[step]())
sys.stdout.buffer.write(output)
