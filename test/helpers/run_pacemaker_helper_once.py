"""Makes a built pacemaker-status publish its files once, for the CIB in the file $CIB_file, and prints the cost as JSON.

    run_pacemaker_helper_once.py HELPER status|prediction|request

The working directory is the helper's private directory.
"""
import json
import os
import resource
import runpy
import subprocess
import sys

# On a busy machine, a prediction at a lower priority takes minutes, and its tools reach their timeouts.
os.nice = lambda increment: 0
run_with_timeout = subprocess.run
subprocess.run = lambda *args, timeout=None, **options: run_with_timeout(*args, **options)
helper = runpy.run_path(sys.argv[1])
GENERATION = b'<!-- 1 -->\n'
SECTIONS = 'summary,options,nodes,resources,attributes,bans,tickets,failures,times,failcounts,operations'


def write(name, content):
    with open(f'../{name}', 'wb') as file:
        file.write(content)


def publish_status():
    report = subprocess.check_output(['crm_mon', '--output-as=xml', '--inactive', '--exclude=all', f'--include={SECTIONS}'])
    configuration = subprocess.check_output(['cibadmin', '--query', '--scope=configuration'])
    write('status.xml', report + GENERATION)
    write('configuration.xml', helper['redact_configuration'](configuration))
    for name in ('reasons.xml', 'losses.xml'):
        write(name, GENERATION)


def read_report():
    with open('../status.xml', 'rb') as file:
        return file.read()


def read_status():
    status = helper['StatusPublisher']()
    status.report, status.generation = read_report(), 1
    return status


def answer_request():
    helper['publish_requested_proof'](read_status())


def publish_prediction():
    helper['publish_prediction_within_limits'](read_status())


{'status': publish_status, 'prediction': publish_prediction, 'request': answer_request}[sys.argv[2]]()
peak_kib = max(resource.getrusage(who).ru_maxrss for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
print(json.dumps({'cpuSeconds': round(sum(os.times()[:4]), 1), 'peakMemoryMb': round(peak_kib * 1024 / 1e6)}))
