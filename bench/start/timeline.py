#!/usr/bin/env python3
"""Clones a commit and runs `dotnet run --project AppHost` in it. Seconds from the command; packages are cached. It needs Linux."""
import argparse
import contextlib
import http.client
import json
import os
import re
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import processes

Timeline = dict[str, float]

CHECKOUT = Path(__file__).resolve().parents[2]
POLL_SECONDS, TIMEOUT_SECONDS, STOP_SECONDS = 0.1, 1200, 60
SERVERS = ("VBCSCompiler", "/nodemode:")
# A user has none of these. They turn on analyzers, tune the runtime, or turn off the build servers.
NOT_A_USERS = re.compile(r"CI$|Mesh__(?!Sidecar)|DOTNET_(Tiered|TC_|gc|ReadyToRun|CLI_USE_MSBUILD_SERVER)|MSBUILDDISABLENODEREUSE", re.IGNORECASE)
RESTORED = re.compile(r"\s*(Restored |All projects are up-to-date|\d+ of \d+ projects are up-to-date)")
PROGRAMS = {"AppHost": r"/net[\d.]+/AppHost ", "orchestrator": r"/dcp start-apiserver", "sidecar": r"Dapr\.Sidecar\.dll", "daprd": r"/daprd ",
            "router": r"Router\.Api\.dll", "workers": r"Expert\.Worker\.dll", "governance": r"Governance\.Workflows\.dll",
            "dashboard": r"Aspire\.Dashboard"}
ANSWER, PROCESSOR, READY = "first answer", "processor time until then", "the address is printed"
QUESTION = json.dumps({"messages": [{"role": "user", "content": "What is 17 + 25?"}], "max_tokens": 8, "temperature": 0})
EDITED = "Router.Api/Program.cs"


def free_port() -> int:
    """Below those that the system hands out, since one of these could be taken during the build."""
    for port in range(18080, 18180):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    sys.exit("No port is free.")


def answers(port: int) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=STOP_SECONDS)
    try:
        connection.request("POST", "/v1/chat/completions", QUESTION, {"content-type": "application/json"})
        response = connection.getresponse()
        return response.status == 200 and b'"choices"' in response.read()
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


class Start:
    """One run of the command, until the mesh has answered and has printed its address."""

    def __init__(self, clone: Path) -> None:
        self.times: Timeline = {}
        self.lines: list[str] = []
        self.listening: set[int] = set()
        self.has_crashed = False
        self.port = free_port()
        self.used, self.began = processes.processor_seconds(), time.monotonic()
        # With -v m the build says when it has restored.
        self.run = subprocess.Popen(["dotnet", "run", "--project", "AppHost", "-v", "m", "--", f"--Mesh:Port={self.port}"], cwd=clone,
                                    env={name: value for name, value in os.environ.items() if not NOT_A_USERS.match(name)}, text=True,
                                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True)

    def note(self, event: str) -> None:
        self.times[event] = time.monotonic() - self.began

    def read(self) -> None:
        for line in self.run.stdout or ():
            self.lines.append(line)
            if RESTORED.match(line):
                self.note("restore is done")
            elif "Press Ctrl+C" in line:
                self.note(READY)
            elif " exited with code " in line:
                self.has_crashed = True

    def ask(self) -> None:
        while self.run.poll() is None:
            if "router: listening" in self.times and answers(self.port):
                self.times[PROCESSOR] = processes.processor_seconds() - self.used
                self.note(ANSWER)
                return
            time.sleep(POLL_SECONDS)

    def watch(self) -> None:
        """Of a program's processes, the first to start and the last to listen count."""
        sockets = processes.listening_sockets()
        for process in processes.descendants():
            name = next((name for name, pattern in PROGRAMS.items() if re.search(pattern, process.command)), None)
            if name is None:
                continue
            if (started := "build is done" if name == "AppHost" else f"{name}: started") not in self.times:
                self.note(started)
            if process.id not in self.listening and process.listens(sockets):
                self.listening.add(process.id)
                self.note(f"{name}: listening")

    def measure(self) -> Timeline:
        for work in (self.read, self.ask):
            threading.Thread(target=work, daemon=True).start()
        while ANSWER not in self.times or READY not in self.times:
            if self.has_crashed or self.run.poll() is not None or time.monotonic() - self.began > TIMEOUT_SECONDS:
                sys.exit("The mesh did not start:\n" + "".join(self.lines[-30:]))
            self.watch()
            time.sleep(POLL_SECONDS)
        os.killpg(self.run.pid, signal.SIGINT)
        self.run.wait(STOP_SECONDS)
        processes.end_descendants(but=SERVERS)
        return self.times


def measure(clone: Path, rounds: int) -> dict[str, list[Timeline]]:
    starts = {"fresh clone": [Start(clone).measure()]}
    starts["later, warm build servers"] = [Start(clone).measure() for _ in range(rounds)]
    with (clone / EDITED).open("a") as source:
        source.write("// An edit.\n")
    starts["after an edit of the router"] = [Start(clone).measure()]
    starts["later, no build servers"] = cold = []
    for _ in range(rounds):
        processes.end_descendants()
        cold.append(Start(clone).measure())
    return starts


def median(timelines: list[Timeline], event: str) -> str:
    seconds = [timeline[event] for timeline in timelines if event in timeline]
    return f"{statistics.median(seconds):.1f}" if seconds else "-"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--commit", default="HEAD", help="what to measure; changes that are not committed are left out")
    parser.add_argument("--rounds", type=int, default=3, help="of each later start; the table has the medians")
    options = parser.parse_args()
    commit = subprocess.check_output(["git", "rev-parse", "--short", f"{options.commit}^{{commit}}"], cwd=CHECKOUT, text=True).strip()
    heading = f"seconds at {commit}"
    # A process that has ended keeps its name for a while, but not its command line.
    if any("VBCSCompiler" in processes.read(words).split("\0")[0] or "VBCSCompiler.dll\0" in processes.read(words)
           for words in Path("/proc").glob("[0-9]*/cmdline")):
        heading += ", with a compiler server that ran before and whose processor time is not counted"
    processes.adopt_orphans()
    # A job in the background ignores SIGINT, and the mesh would inherit that.
    for ending in (signal.SIGTERM, signal.SIGINT):
        signal.signal(ending, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="mesh-start-") as folder:
        try:
            subprocess.run(["git", "clone", "--quiet", "--no-checkout", CHECKOUT, folder], check=True)
            subprocess.run(["git", "checkout", "--quiet", commit], cwd=folder, check=True)
            starts = measure(Path(folder), options.rounds)
        finally:
            processes.end_descendants()
    first = starts["fresh clone"][0]
    events = [*sorted(first.keys() - {PROCESSOR}, key=first.__getitem__), PROCESSOR]
    rows = [[event, *(median(timelines, event) for timelines in starts.values())] for event in events]
    for row in [[heading, *starts], ["---"] * (len(starts) + 1), *rows]:
        print("| " + " | ".join(row) + " |")


if __name__ == "__main__":
    main()
