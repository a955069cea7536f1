"""Runs the chat on three local raftd nodes and two workers until Ctrl-C. Other options go to the nodes."""

import argparse
import multiprocessing
import os
import signal
import socket
import time
from contextlib import suppress
from importlib import import_module
from threading import Thread

import raftd
import uvicorn


def serve(listener: socket.socket) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    server = uvicorn.Server(uvicorn.Config("app:app", log_level="warning"))
    Thread(target=server.run, args=([listener],), daemon=True).start()
    if parent := multiprocessing.parent_process():
        parent.join()  # a worker never outlives run.py


def supervise(cluster: raftd.LocalCluster, listener: socket.socket) -> None:
    workers = multiprocessing.active_children()
    for _ in range(2 - len(workers)):
        multiprocessing.get_context("spawn").Process(target=serve, args=(listener,), daemon=True).start()
    for request in cluster.client.list("kill/"):
        cluster.client.delete(request.key)
        if request.key == "kill/leader":
            node = cluster.kill_leader()
            print(f"Killed {node}; the new leader is {cluster.leader()}", flush=True)
            cluster.restart(node)
        elif holder := cluster.client.holder(request.value.decode()):
            for worker in (each for each in workers if holder.owner.endswith(f":{each.pid}")):
                worker.kill()
                print(f"Killed worker {worker.pid}", flush=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=8000)
    parser.add_argument("--data-dir", help="keeps the chats between runs")
    options, flags = parser.parse_known_args()
    listener = socket.create_server(("127.0.0.1", options.port))
    with suppress(KeyboardInterrupt), raftd.local(nodes=3, data_dir=options.data_dir, flags=flags) as cluster:
        os.environ["CHAT_NODES"] = ",".join(cluster.endpoints)
        import_module("app")  # an error in it ends the command
        print(f"Chat: http://127.0.0.1:{listener.getsockname()[1]}\nraftd: {cluster.endpoints[0]}/ui", flush=True)
        while True:
            with suppress(raftd.Unavailable):
                supervise(cluster, listener)
            time.sleep(0.2)
