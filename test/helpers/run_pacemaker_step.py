"""Runs one step of pacemaker-status on cib.xml and status.xml in the working directory, and prints the result.

    configuration   the redacted configuration
    explain [NODE]  why resources are stopped, or why they could not fail over from NODE
    stops NODE      the resources that a clean shutdown of NODE would stop
"""
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../helpers'))
from pacemaker_status.__main__ import CONFIGURATION, Search, ask, clean, in_lines  # noqa: E402

step, node = [*sys.argv[1:], ''][:2]
if step == 'configuration':
    output = clean(ask('cibadmin', '--query', CONFIGURATION))
else:
    search = Search(open('status.xml', 'rb').read(), open('cib.xml', 'rb').read(), set(), node)
    output = in_lines(getattr(search, step)())
sys.stdout.buffer.write(output)
