"""Runs a command, and adopts the daemons that it starts, so that their CPU time outlasts them."""
import ctypes
import os
import sys
from contextlib import suppress

PR_SET_CHILD_SUBREAPER = 36

ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
os.spawnvp(os.P_NOWAIT, sys.argv[1], sys.argv[1:])
with suppress(ChildProcessError):
    while True:
        os.wait()
