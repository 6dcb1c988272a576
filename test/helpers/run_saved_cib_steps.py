"""Updates saved-cib.xml once for each step in the JSON on standard input, in a subdirectory of the output directory.

A step can have a new `cib`, the name of its `file`, files to `delete`, and `hasStatus`.
Prints the content after each step, and how often the CIB was read.
"""
import json
import os
import sys
import time
from pathlib import Path
from unittest.mock import Mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../helpers'))
from pacemaker_status import saved_cib  # noqa: E402

saved_cib.SAVED_CIB_PATH = os.path.abspath('cib.xml')
saved_cib.classify_saved_cib = Mock(wraps=saved_cib.classify_saved_cib)
publisher = saved_cib.SavedCibPublisher()
outputs = []
for step in json.load(sys.stdin):
    if 'file' in step:
        # Backups are ordered by their ctime, whose clock can tick as slowly as every 10 ms.
        time.sleep(0.02)
    if 'cib' in step:
        Path('cib.new').write_text(step['cib'], encoding='utf-8')
        os.rename('cib.new', step.get('file', 'cib.xml'))
    for name in step.get('delete', []):
        os.remove(name)
    publisher.update(step.get('hasStatus', False))
    outputs.append(Path('../saved-cib.xml').read_text())
print(json.dumps({'outputs': outputs, 'reads': saved_cib.classify_saved_cib.call_count}))
