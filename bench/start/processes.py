"""The processes that this script has started, from Linux's /proc."""
import ctypes
import os
import signal
import time
from dataclasses import dataclass
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
LISTENING = "0A"


@dataclass(frozen=True)
class Process:
    id: int
    command: str

    def listens(self, sockets: set[str]) -> bool:
        try:
            return any(os.readlink(file) in sockets for file in Path(f"/proc/{self.id}/fd").iterdir())
        except OSError:
            return False

    def seconds(self) -> float:
        """Processor time, with that of the children that have ended."""
        try:
            fields = Path(f"/proc/{self.id}/stat").read_text().rsplit(")", 1)[1].split()
        except OSError:
            return 0
        return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def adopt_orphans() -> None:
    """Build servers and Aspire's orchestrator outlive their parents. This keeps them among the descendants."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def descendants(parent: int | None = None) -> list[Process]:
    """One that has ended has an empty command."""
    found = []
    try:
        for thread in Path(f"/proc/{parent or os.getpid()}/task").iterdir():
            for child in map(int, read(thread / "children").split()):
                found += [Process(child, read(Path(f"/proc/{child}/cmdline")).replace("\0", " ")), *descendants(child)]
    except OSError:
        pass
    return found


def read(file: Path) -> str:
    try:
        return file.read_text(errors="replace")
    except OSError:
        return ""


def listening_sockets() -> set[str]:
    rows = (line.split() for table in ("tcp", "tcp6") for line in read(Path("/proc/net", table)).splitlines()[1:])
    return {f"socket:[{row[9]}]" for row in rows if row[3] == LISTENING}


def processor_seconds() -> float:
    own = os.times()
    return own.children_user + own.children_system + sum(process.seconds() for process in descendants())


def end_descendants(but: tuple[str, ...] = ()) -> None:
    while left := [process for process in descendants() if process.command and not any(word in process.command for word in but)]:
        for process in left:
            try:
                os.kill(process.id, signal.SIGKILL)
            except ProcessLookupError:
                pass
        time.sleep(0.1)
