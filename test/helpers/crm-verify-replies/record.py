"""Prints the replies of a crm_verify as JSON. The arguments are the command that runs it."""
import json
import os
import subprocess
import sys
from xml.etree.ElementTree import tostring

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../../helpers'))
from pacemaker_status.verify import build_cib_for_verification, copy_without_history  # noqa: E402

CIB = '''<cib validate-with="pacemaker-3.2" crm_feature_set="3.2.0"><configuration><crm_config><cluster_property_set id="s">
<nvpair id="f" name="stonith-enabled" value="false"/><nvpair id="q" name="no-quorum-policy" value="{policy}"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="node1"/></nodes><resources>
<primitive id="web" class="ocf" provider="pacemaker" type="Dummy">
<meta_attributes id="a"><nvpair id="r" name="requires" value="{requires}"/></meta_attributes>
<operations><op id="m" name="monitor" interval="5s" on-fail="{on_fail}"/></operations></primitive></resources>
<constraints><rsc_location id="l" rsc="{located}" node="node1" score="1"/></constraints></configuration></cib>'''
VALID = {'policy': 'stop', 'on_fail': 'restart', 'requires': 'quorum', 'located': 'web'}
CASES = {
    'valid': {}, 'option': {'policy': 'bogus'}, 'onFail': {'on_fail': 'fence'}, 'warning': {'requires': 'fencing'},
    'schema': {'located': 'missing'},
}

replies = {}
for name, changes in CASES.items():
    cib = copy_without_history(build_cib_for_verification(CIB.format(**{**VALID, **changes}).encode()))
    command = [*sys.argv[1:], '--xml-pipe', '--verbose']
    result = subprocess.run(command, input=tostring(cib), stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    replies[name] = {'status': result.returncode, 'output': result.stdout.decode()}
print(json.dumps(replies, indent=2))
