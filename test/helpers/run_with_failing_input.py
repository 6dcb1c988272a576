"""Runs a helper on a simulated clock, while one input fails in some iterations. Prints what it has published, as JSON.

Usage: run_with_failing_input.py OUTPUT_FILE INPUT FAULT PATTERN HELPER ARGUMENT...

INPUT is the end of a path, or a command line. FAULT is the name of an errno, "garbage", "exit" or "timeout". PATTERN has a
character per iteration: "x" if the input fails, otherwise ".". With the INPUT "list", the inputs are printed instead.
"""
import builtins
import errno
import json
import os
import runpy
import subprocess
import sys
import time

output_file, failing_input, fault, pattern, *sys.argv = sys.argv[1:]
outputs, inputs = [], set()
clock = 1800000000
real_open, real_os_open, real_run = builtins.open, os.open, subprocess.run


def is_garbled(name):
    """Records an input, and raises its error if it fails now."""
    global clock
    inputs.add(name)
    if not name.endswith(failing_input) or pattern[len(outputs)] != 'x':
        return False
    if fault == 'timeout':
        clock += 5
        raise subprocess.TimeoutExpired(name, 5)
    if fault not in ('garbage', 'exit'):
        raise OSError(getattr(errno, fault), os.strerror(getattr(errno, fault)))
    return True


def open_descriptor(path, flags, *rest):
    return real_os_open(__file__ if flags == os.O_RDONLY and is_garbled(path) else path, flags, *rest)


def open_file(path, *rest, **options):
    if path == 'proc-drbd':
        is_garbled(path)
    return real_open(path, *rest, **options)


def run(command, **options):
    faulty = ['sh', '-c', 'echo Refused >&2; exit 20'] if fault == 'exit' else ['echo', '[{']
    return real_run(faulty if is_garbled(' '.join(command)) else command, **options)


def sleep(seconds):
    """Ends an iteration, unless this is a short pause within one."""
    global clock
    if seconds < 1:
        return
    with real_open(output_file) as file:
        outputs.append({'time': clock, 'text': file.read()})
    clock += seconds
    if len(outputs) == len(pattern):
        print(json.dumps(sorted(inputs) if failing_input == 'list' else outputs))
        sys.exit()


builtins.open, os.open, subprocess.run, time.sleep = open_file, open_descriptor, run, sleep
time.time = lambda: clock
# Settings expire in every iteration.
time.monotonic = lambda: clock * 100
runpy.run_path(sys.argv[0], run_name='__main__')
