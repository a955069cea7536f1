"""Clients in Gunicorn and Celery, which fork after they have loaded the program."""

import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from urllib.request import urlopen

import pytest

WORKERS = 4
HANG_SECONDS = 300

SERVER = """
import os, sys
from raftd import Client
client = Client(*os.environ["URLS"].split(","), timeout=50)
client.get("at the start")

def application(environ, start_response):
    name = environ["PATH_INFO"]
    client.put("served" + name, name)
    start_response("200 OK", [("Content-Type", "text/plain")])
    return [client.get("served" + name).value, b" by %d" % os.getpid()]
"""

JOBS = """
import os
from celery import Celery
from raftd import Client
client = Client(*os.environ["URLS"].split(","), timeout=50)
client.get("at the start")
folder = os.environ["FOLDER"]
app = Celery("jobs", broker="filesystem://", backend=f"file://{folder}/results")
app.conf.broker_transport_options = {"data_folder_in": f"{folder}/jobs", "data_folder_out": f"{folder}/jobs"}

@app.task
def work(number):
    client.put(f"job/{number}", str(number))
    return client.get(f"job/{number}").value.decode(), os.getpid()
"""


@contextmanager
def program(words: list[str], folder: Path, urls: list[str], *inherited: int) -> Iterator[None]:
    variables = os.environ | {"URLS": ",".join(urls), "FOLDER": str(folder)}
    process = subprocess.Popen([sys.executable, "-m", *words], cwd=folder, env=variables, pass_fds=inherited)
    try:
        yield
    finally:
        process.terminate()
        process.wait()


@pytest.mark.ci
def test_gunicorn_may_load_the_program_first(urls: list[str], tmp_path: Path) -> None:
    (tmp_path / "server.py").write_text(SERVER)
    # Requests wait in its backlog until Gunicorn has started, and fail if Gunicorn exits.
    server = socket.create_server(("127.0.0.1", 0))
    port = server.getsockname()[1]
    words = ["gunicorn", "--preload", f"--workers={WORKERS}", f"--bind=fd://{server.fileno()}", "server:application"]

    def ask(number: int) -> str:
        with urlopen(f"http://127.0.0.1:{port}/{number}", timeout=HANG_SECONDS) as answer:
            return str(answer.read().decode())

    with server, program(words, tmp_path, urls, server.fileno()), ThreadPoolExecutor(8) as pool:
        server.close()
        answers = list(pool.map(ask, range(200)))
    assert [answer.split(" by ")[0] for answer in answers] == [f"/{number}" for number in range(200)]
    assert len({answer.split(" by ")[1] for answer in answers}) > 1


@pytest.mark.ci
def test_celery_forks_its_workers(urls: list[str], tmp_path: Path) -> None:
    (tmp_path / "jobs").mkdir()
    (tmp_path / "results").mkdir()
    (tmp_path / "jobs.py").write_text(JOBS)
    words = ["celery", "--app=jobs", "worker", "--pool=prefork", f"--concurrency={WORKERS}", "--loglevel=ERROR"]
    caller = f"import jobs; print([job.get({HANG_SECONDS}) for job in [jobs.work.delay(n) for n in range(40)]])"
    with program(words, tmp_path, urls):
        variables = os.environ | {"URLS": ",".join(urls), "FOLDER": str(tmp_path)}
        done = subprocess.run(
            [sys.executable, "-c", caller], cwd=tmp_path, env=variables, check=True, stdout=subprocess.PIPE, text=True
        )
    results = eval(done.stdout)
    assert [value for value, _ in results] == [str(number) for number in range(40)]
