"""A CPG client that shares no code with the exporter.

It multicasts one message for each second of the clock, and prints "SENDER SECOND" for each one that arrives in time.
"""
import ctypes
import select
import sys
import time

CS_OK, CS_ERR_TRY_AGAIN, CS_DISPATCH_ALL, CPG_TYPE_AGREED = 1, 6, 2, 2
GROUP = b'lab-client'
# Like the messages of Pacemaker and pmxcfs, one needs more than a packet.
MESSAGE_BYTES = 2000
DEADLINE_SECONDS = int(sys.argv[1])


class GroupName(ctypes.Structure):
    _fields_ = [('length', ctypes.c_uint32), ('value', ctypes.c_char * 128)]


class IoVector(ctypes.Structure):
    _fields_ = [('base', ctypes.c_char_p), ('length', ctypes.c_size_t)]


@ctypes.CFUNCTYPE(None, ctypes.c_uint64, ctypes.c_void_p, ctypes.c_uint32, ctypes.c_uint32, ctypes.c_void_p, ctypes.c_size_t)
def print_delivery(_handle, _group, sender, _pid, message, length):
    second = int(ctypes.string_at(message, length))
    if time.time() - second <= DEADLINE_SECONDS:
        print(sender, second, flush=True)


def send(second):
    vector = IoVector(str(second).encode().ljust(MESSAGE_BYTES), MESSAGE_BYTES)
    return cpg.cpg_mcast_joined(handle, CPG_TYPE_AGREED, ctypes.byref(vector), 1) == CS_OK


cpg = ctypes.CDLL('libcpg.so.4')
handle, descriptor = ctypes.c_uint64(), ctypes.c_int()
callbacks = (ctypes.c_void_p * 2)(ctypes.cast(print_delivery, ctypes.c_void_p), None)
if cpg.cpg_initialize(ctypes.byref(handle), callbacks) != CS_OK:
    sys.exit('Cannot connect to Corosync')
while cpg.cpg_join(handle, ctypes.byref(GroupName(len(GROUP), GROUP))) == CS_ERR_TRY_AGAIN:
    time.sleep(0.5)
cpg.cpg_fd_get(handle, ctypes.byref(descriptor))
next_second = int(time.time())
while cpg.cpg_dispatch(handle, CS_DISPATCH_ALL) in (CS_OK, CS_ERR_TRY_AGAIN):
    # A message that can no longer arrive in time is given up, so that no backlog builds up.
    next_second = max(next_second, int(time.time()) - DEADLINE_SECONDS + 1)
    while next_second <= time.time() and send(next_second):
        next_second += 1
    select.select([descriptor.value], [], [], max(0.1, next_second - time.time()))
sys.exit('Lost the connection to Corosync')
