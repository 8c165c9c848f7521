"""Talks to the programs on this board, and to the Patroni of any board."""
import http.client
import json
import os
import pathlib
import re
import shutil
import subprocess

# The agent turns the files dump, primary and failing in this folder into warnings.
RUNTIME = pathlib.Path("/run/muster-setup")


def run(*command, stdin=None, check=True):
    return subprocess.run(command, input=stdin, check=check, stdout=subprocess.PIPE, text=True, timeout=60, cwd="/").stdout


def status():
    return json.loads(run("agent", "status", "-o", "json", check=False))


def sql(statements):
    return run("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
               "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", stdin=statements).strip()


def host(board):
    # PostgreSQL and Patroni listen on IPv4 only.
    return board["address"] if re.fullmatch(r"[\d.]+", board["address"] or "") else board["name"] + ".local"


def ask_patroni(address):
    connection = http.client.HTTPConnection(address, 8008, timeout=5)
    connection.request("GET", "/patroni")
    with connection.getresponse() as answer:
        return json.load(answer)


def report(kind, detail):
    """Shows a problem in the board's status, or ends it if detail is None."""
    if detail is None:
        (RUNTIME / kind).unlink(missing_ok=True)
        return
    RUNTIME.mkdir(exist_ok=True)
    save(RUNTIME / kind, detail + "\n", 0o644, "root")


def save(path, text, mode, group):
    """Replaces a file, whole and durably."""
    temporary = f"{path}.saving"
    with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "w") as file:
        shutil.chown(temporary, group=group)
        file.write(text)
        file.flush()
        os.fsync(file)
    os.rename(temporary, path)
    folder = os.open(os.path.dirname(path), os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)
