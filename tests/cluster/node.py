"""The node of the cluster, as a program on it sees it."""
import json
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

STAGE = Path(__file__).resolve().parent.parent
WORK = STAGE / "work"
KEPT_LOGS = Path("/var/log/kept")
# A pod may start on two busy cores.
DEADLINE = 300

T = TypeVar("T")
Json = dict[str, Any]


class Failure(Exception):
    """The mesh did not do what a step expects."""


def expect(holds: object, otherwise: str) -> None:
    if not holds:
        raise Failure(otherwise)


def until(what: str, condition: Callable[[], T | None], seconds: float = DEADLINE) -> T:
    """Waits for a true value. A condition that raises Failure or OSError does not hold yet, so it must not ask for an answer."""
    end = time.monotonic() + seconds
    while True:
        last = ""
        try:
            if value := condition():
                return value
        except (Failure, OSError) as fault:
            last = f" Last: {fault}"
        expect(time.monotonic() < end, f"Waited {seconds:.0f} s in vain until {what}.{last}")
        time.sleep(0.5)


def run(*command: str | Path, given: str = "", environment: dict[str, str] | None = None) -> str:
    words = " ".join(map(str, command))
    try:
        # Linux shares the cores among sessions, and each pod has its own.
        done = subprocess.run(command, input=given, capture_output=True, text=True, env=environment, timeout=2 * DEADLINE, check=False,
                              start_new_session=True)
    except subprocess.TimeoutExpired:
        raise Failure(f"`{words}` did not end.") from None
    expect(done.returncode == 0, f"`{words}` ended with {done.returncode}: {done.stdout[-1500:]}{done.stderr[-1500:]}")
    return done.stdout


def kubectl(*words: str | Path, given: str = "") -> str:
    return run("kubectl", *words, given=given)


def get(*words: str) -> Json:
    return json.loads(kubectl("get", *words, "--output=json"))


def apply(objects: list[Json]) -> None:
    kubectl("apply", "--validate=strict", "--filename=-", given=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def named(kind: str, name: str, **parts: Any) -> Json:
    return {"apiVersion": "apps/v1" if kind == "Deployment" else "v1", "kind": kind, "metadata": {"name": name}, **parts}


@dataclass(frozen=True)
class Pod:
    name: str
    address: str
    is_ready: bool
    is_stopping: bool
    # The id of each container that has started, by its name.
    containers: dict[str, str]

    @property
    def url(self) -> str:
        return f"http://{self.address}:8080"

    def process(self, container: str) -> int | None:
        """Asks containerd, because the kubelet reports nothing while a pod stops."""
        tasks = [line.split() for line in run("ctr", "task", "list").splitlines()]
        return next((int(pid) for task, pid, state in tasks if task == self.containers[container] and state == "RUNNING"), None)

    def kill(self, container: str) -> None:
        """Even a forced deletion would send SIGTERM first. The kubelet starts the container again."""
        run("ctr", "task", "kill", "--signal=SIGKILL", self.containers[container])


def pods(app: str = "") -> list[Pod]:
    return [
        Pod(name=pod["metadata"]["name"], address=pod["status"].get("podIP", ""), is_stopping="deletionTimestamp" in pod["metadata"],
            is_ready=any(state["type"] == "Ready" and state["status"] == "True" for state in pod["status"].get("conditions", [])),
            containers={state["name"]: state["containerID"].split("//")[1]
                        for state in pod["status"].get("containerStatuses", []) if "containerID" in state})
        for pod in get("pods", f"--selector=app={app}" if app else "--selector=app")["items"]]


def settle(workload: str) -> None:
    """Waits until the rollout is done and the pods that it replaced have gone."""
    app = workload.split("/")[1]
    kubectl("rollout", "status", workload, f"--timeout={DEADLINE}s")
    count = get(workload)["spec"]["replicas"]
    until(f"{app} has {count} pods, all ready", lambda: [pod.is_ready and not pod.is_stopping for pod in pods(app)] == [True] * count)


def scale(app: str, count: int) -> None:
    kubectl("scale", f"deployment/{app}", f"--replicas={count}")
    settle(f"deployment/{app}")


def restart(workload: str) -> None:
    kubectl("rollout", "restart", workload)
    settle(workload)


def clear() -> None:
    """Removes an earlier deployment from a cluster that stays."""
    kubectl("delete", "deployments,statefulsets,replicasets,poddisruptionbudgets,networkpolicies,secrets,configmaps", "--all",
            "--wait=false")
    kubectl("delete", "services", "--field-selector=metadata.name!=kubernetes")
    kubectl("delete", "pods", "--all", "--force", "--grace-period=0")
    kubectl("delete", "persistentvolumeclaims,persistentvolumes", "--all")


class Logs:
    """The kubelet deletes a pod's logs with the pod. A second link to each file keeps them."""

    def __init__(self) -> None:
        KEPT_LOGS.mkdir(exist_ok=True)

    def hold(self) -> None:
        for file in Path("/var/log/pods").glob("*/*/*.log"):
            _, pod, uid = file.parents[1].name.split("_")
            try:
                (KEPT_LOGS / f"{pod}.{uid[:4]}.{file.parent.name}.{file.name}").hardlink_to(file)
            except (FileExistsError, FileNotFoundError):
                pass

    def dump(self) -> None:
        self.hold()
        folder = STAGE / "logs"
        for file in KEPT_LOGS.iterdir():
            (folder / file.name).write_bytes(file.read_bytes())
        (folder / "pods.txt").write_text(kubectl("get", "pods", "--output=wide") + kubectl("describe", "pods"))
        (folder / "events.txt").write_text(kubectl("get", "events", "--sort-by=.lastTimestamp"))
