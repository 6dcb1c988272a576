"""Runs one step of pacemaker-status that concerns settings, in a subdirectory of the output directory.

    verify  verifies the CIB on standard input, and writes verification.xml
    sbd     treats standard input as sbd's configuration file, and prints sbd.xml
    parse   prints the errors in the reply of crm_verify on standard input, whose exit status is the next argument
"""
import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../helpers'))
from pacemaker_status import sbd_config, verify  # noqa: E402

if sys.argv[1] == 'verify':
    verify.publish_verification_if_changed(sys.stdin.buffer.read())
elif sys.argv[1] == 'parse':
    print(json.dumps(verify.parse_crm_verify(int(sys.argv[2]), sys.stdin.read())))
else:
    with open('sbd', 'wb') as file:
        file.write(sys.stdin.buffer.read())
    sbd_config.SBD_CONFIG_PATHS = ('missing', 'sbd')
    sys.stdout.buffer.write(sbd_config.format_sbd_timeouts(sbd_config.read_sbd_variables()))
