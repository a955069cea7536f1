"""Imports a module once, and forks a process for each call of its functions. pytest has threads, so it cannot fork."""

import ctypes
import gc
import os
import sys
from importlib import import_module
from multiprocessing import get_context
from multiprocessing.connection import Connection
from signal import SIGKILL

PR_SET_PDEATHSIG = 1


def serve(module: object, supervisor: Connection) -> None:
    def run(function: str, *arguments: object) -> None:
        supervisor.close()
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0)
        getattr(module, function)(*arguments)

    # The children's garbage collectors would copy the shared pages.
    gc.freeze()
    processes = {}
    response = None
    while True:
        supervisor.send(response)
        match supervisor.recv():
            case "start", *call:
                process = get_context("fork").Process(target=run, args=call)
                process.start()
                processes[process.pid] = process
                response = process.pid
            case "status", pid:
                response = processes[pid].exitcode
            case "signal", pid, number if processes[pid].is_alive():
                os.kill(pid, number)


if __name__ == "__main__":
    with Connection(int(sys.argv[2])) as connection:
        serve(import_module(sys.argv[1], __package__), connection)
