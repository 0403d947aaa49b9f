"""What docs/guides/manifests.md and docs/guides/fleets.md have people do. Keys are files in the folder `work`, so that a later run finds them."""
import http.client
import json
import os
import re
import secrets
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

import manifests
from node import DEADLINE, KEPT_LOGS, STAGE, WORK, Json, Pod, apply, clear, expect, get, kubectl, named, pods, run, scale, settle, until

HOME = WORK / "home"
GENESIS = HOME / "genesis" / "genesis.json"
MEMBERS = {"ann": "admin,approver,deployer", "bob": "approver,oncall", "eve": "approver,oncall"}
WITNESSES = {"governance": "deployment/governance", "worker-1": "worker-1", "worker-2": "worker-2"}
# The role and the Deployment of each fleet.
FLEETS = {"routers": ("router", "router"), "gpu": ("worker", "gpu")}
# Batches change the last digits of the logits, and so the text.
SAME_TOKENS = {"Mesh__Ensemble__Deterministic": "true", "Mesh__Inference__Deterministic": "true", "Mesh__Inference__Threads": "1"}


@dataclass(frozen=True)
class Reply:
    status: int
    headers: http.client.HTTPMessage
    text: str


@cache
def service_url() -> str:
    return f"http://{get('service/mesh')['spec']['clusterIP']}"


def api_key(name: str = "me") -> str:
    return (HOME / "api" / name).read_text().strip()


def send(path: str, body: Json | None = None, url: str = "", key: str = "", seconds: float = DEADLINE) -> http.client.HTTPResponse:
    """Each request has its own connection, so the service chooses a router each time. Nothing is sent twice."""
    connection = http.client.HTTPConnection(urlsplit(url or service_url()).netloc, timeout=seconds)
    headers = {"Authorization": f"Bearer {key or api_key()}", "Content-Type": "application/json", "Connection": "close"}
    connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
    return connection.getresponse()


def call(path: str, body: Json | None = None, url: str = "", key: str = "") -> Reply:
    with send(path, body, url, key, seconds=30 if body is None else DEADLINE) as response:
        return Reply(response.status, response.headers, response.read().decode())


def read(path: str, body: Json | None = None, url: str = "") -> Json:
    reply = call(path, body, url)
    expect(reply.status == 200, f"{path} gave {reply.status}: {reply.text[:500]}")
    return json.loads(reply.text)


def record_of(answer: str, url: str = "") -> str:
    return json.dumps(until(f"{answer} has a record", lambda: read(f"/mesh/requests?id={answer}", url=url)["requests"]))


def metric(name: str, url: str = "") -> float:
    """The highest value of its series."""
    values = re.findall(rf"^{name}(?:{{.*}})? (\S+)", call("/metrics", url=url).text, re.MULTILINE)
    expect(values, f"/metrics lacks {name}.")
    return max(map(float, values))


def mesh(*words: str | Path, url: str = "") -> str:
    """Runs the command line. Before there is a router, it gets no address."""
    environment = {"PATH": os.environ["PATH"], "HOME": str(HOME), "MESH_KEYS": str(HOME), "Mesh__Data": str(HOME / "data")}
    if GENESIS.exists():
        environment |= {"MESH_URL": url or service_url(), "MESH_API_KEY": api_key()}
    return run("dotnet", manifests.BUILD / "mesh-tool" / "mesh.dll", *words, environment=environment).strip()


@contextmanager
def joined(token: str, name: str, port: int) -> Iterator[None]:
    """Runs a machine on the node, with the model of sums and its door on this port."""
    command = ["dotnet", str(manifests.BUILD / "mesh-tool" / "mesh.dll"), "join", token, "--models",
               str(STAGE / "models" / "arithmetic.gguf")]
    environment = {"PATH": os.environ["PATH"], "HOME": str(HOME), "Mesh__Data": str(HOME / name), "Mesh__Port": str(port)}
    with (KEPT_LOGS / f"{name}.log").open("w") as log, subprocess.Popen(command, env=environment, stdout=log, stderr=log) as machine:
        try:
            yield
        finally:
            machine.kill()


@contextmanager
def paused(worker: str) -> Iterator[None]:
    """Stops the process of worker-1 or worker-2 for a while."""
    container = next(pod for pod in pods("worker") if pod.name == worker).containers["worker"]
    run("ctr", "task", "kill", "--signal=SIGSTOP", container)
    try:
        yield
    finally:
        # The kubelet may have replaced it.
        subprocess.run(["ctr", "task", "kill", "--signal=SIGCONT", container], capture_output=True, check=False)


def set_secret(name: str, **values: str) -> None:
    apply([named("Secret", name, stringData=values)])


def refresh_volumes(app: str) -> None:
    """The kubelet updates a secret's files within a minute or two, and at once when the pod changes."""
    kubectl("annotate", "pods", f"--selector=app={app}", "--overwrite", f"refreshed={secrets.token_hex(4)}")


def add_api_key(name: str, role: str) -> None:
    folder = HOME / "api"
    (folder / name).write_text(mesh("api-keys", "add", name, "--role", role, "--file", folder / "api-keys"))


def publish_api_keys() -> None:
    set_secret("mesh-keys", **{name: (HOME / "api" / name).read_text() for name in ("api-keys", "governance", "selfprompt")})


def new_fleet_key(fleet: str) -> str:
    """Returns the public key. It replaces the fleet's files here, and not yet its secret."""
    file = HOME / f"{fleet}.fleet"
    file.unlink(missing_ok=True)
    public = mesh("fleet", "key", fleet, "--out", file)
    (HOME / f"{fleet}.public").write_text(public)
    return public


def publish_fleet_key(fleet: str) -> None:
    set_secret(f"fleet-{fleet}", **{f"{fleet}.key": (HOME / f"{fleet}.fleet").read_text()})


def publish_for_fleets() -> None:
    for fleet in FLEETS:
        publish_fleet_key(fleet)
    apply([named("ConfigMap", "genesis", data={"genesis.json": GENESIS.read_text()})])


def empty(settings: dict[str, str]) -> None:
    """A cluster that has only the images."""
    clear()
    service_url.cache_clear()
    shutil.rmtree(HOME, ignore_errors=True)
    (HOME / "api").mkdir(parents=True)
    manifests.import_image()
    apply(manifests.image_settings(settings))


def prepare(settings: dict[str, str]) -> None:
    """An empty cluster with Dapr's control plane and the secrets."""
    empty(settings)
    apply(manifests.control_plane())
    for name, role in (("me", "admin"), ("governance", "user"), ("selfprompt", "admin")):
        add_api_key(name, role)
    publish_api_keys()
    for name in ("dapr-api-token", "app-api-token"):
        set_secret(name, token=secrets.token_hex(32))
    set_secret("redis", password=secrets.token_hex(32))
    set_secret("postgres", password=secrets.token_hex(32))


def install(folder: str) -> None:
    """Applies a folder of deploy/. The stores come first: a sidecar that misses them crashes, and the kubelet then waits ever longer."""
    objects = manifests.load(folder)
    manifests.provide_volumes(objects)
    apps = [item for item in objects if item["kind"] in ("Deployment", "StatefulSet")
            and item["metadata"]["name"] not in ("redis", "postgres")]
    apply([item for item in objects if item not in apps])
    for store in ["dapr-system", *(item["metadata"]["name"] for item in objects if item["kind"] == "Deployment" and item not in apps)]:
        settle(f"deployment/{store}")
        until(f"{store} has a name", lambda: kubectl("exec", "deployment/redis", "--", "getent", "hosts", store))
    apply(apps)


def put(target: str, file: Path, folder: str = "/data/governance") -> None:
    script = 'umask 077 && mkdir -p "$0" && cat > "$0/.new" && mv "$0/.new" "$0/$1"'
    kubectl("exec", "-i", target, "--", "sh", "-c", script, folder, file.name, given=file.read_text())


def init_words(members: dict[str, str]) -> list[str]:
    """Makes the members' keys, and returns the `mesh init` that names them."""
    (HOME / "policy.json").write_text(json.dumps({"major_review_seconds": 1, "canary_share": 0.5, "canary_sessions": 5}))
    words = ["init", "--mesh", "lab", "--out", str(GENESIS.parent), "--policy", str(HOME / "policy.json")]
    for name, roles in members.items():
        words += ["--member", f"{name}={mesh('keys', 'new', name, '--out', HOME / f'{name}.key')}:{roles}"]
    return words


def found(nodes: dict[str, str], more: list[str]) -> None:
    """Makes a genesis of the keys that the nodes log, and gives it to them."""
    words = init_words(MEMBERS | {"agent": "deployer"}) + more
    for name, target in nodes.items():
        said = until(f"{name} logs its key", lambda: re.search(r"with the key (\S+) is not governed", kubectl("logs", target)))
        words += ["--node", f"{name}={said[1]}:{name.split('-')[0]}"]
    mesh(*words)
    settle("deployment/selfprompt")
    put("deployment/selfprompt", HOME / "agent.key", "/data/governance/members")
    put(nodes["governance"], GENESIS.parent / "log.key")
    for target in nodes.values():
        put(target, GENESIS)


def await_leases(names: list[str]) -> None:
    until(f"{', '.join(names)} hold the lease",
          lambda: {node["name"] for node in read("/governance/status")["nodes"] if node.get("lease") == "held"} >= set(names))


def lists_models(url: str = "") -> bool:
    return {model["id"] for model in read("/v1/models", url=url)["data"]} >= {file.stem for file in (STAGE / "models").iterdir()}


def await_models() -> None:
    until("the models are listed", lists_models)


def await_experts() -> None:
    """After a pause of the fixed workers, which host the experts' actors."""
    for router in resize():
        until(f"{router.name} reaches the experts", lambda: all(
            expert["state"] in ("ready", "unloaded") for expert in read("/mesh/experts", url=router.url)["experts"]))


def settle_all() -> None:
    for workload in ("deployment/governance", "statefulset/worker", "deployment/router", "deployment/selfprompt"):
        settle(workload)


def deploy_fixed() -> None:
    nodes = WITNESSES | {"router": "deployment/router"}
    prepare(SAME_TOKENS)
    install("kubernetes")
    found(nodes, [])
    settle_all()
    await_leases(list(nodes))
    await_models()


def deploy_fleets(settings: dict[str, str]) -> None:
    prepare(settings)
    install("helm")
    found(WITNESSES, [word for fleet, (role, _) in FLEETS.items() for word in ("--fleet", f"{role}={new_fleet_key(fleet)}")])
    publish_for_fleets()
    settle_all()
    await_leases(list(WITNESSES))
    await_models()


def demand(url: str = "") -> Json:
    return read("/mesh/demand", url=url)["fleets"]["gpu"]


def resize(routers: int | None = None, workers: int | None = None) -> list[Pod]:
    """Scales the fleets, and returns the routers once each of them counts the workers."""
    if routers is not None:
        scale("router", routers)
    if workers is not None:
        scale("gpu", workers)
    count, found_routers = len(pods("gpu")), pods("router")
    for router in found_routers:
        until(f"{router.name} counts {count} workers", lambda: demand(router.url)["replicas"] == count)
    return found_routers


def approved(*proposal: str) -> str:
    """Ann proposes, and the other approvers agree. Returns the proposal's hash."""
    proposed = re.findall("[0-9a-f]{64}", mesh(*proposal, "--reason", "a test", "--as", "ann"))[0]
    for member in ("bob", "eve"):
        mesh("approve", proposed, "--yes", "--as", member)
    return proposed


def await_promotion(proposal: str) -> None:
    mesh("show", proposal, "--wait", "--timeout", f"{DEADLINE}s")
    expect_promoted(proposal)


def vote(*proposal: str) -> str:
    """Returns the proposal's hash when the change has taken effect."""
    await_promotion(proposed := approved(*proposal))
    return proposed


def expect_promoted(proposal: str) -> None:
    status = read(f"/governance/proposals/{proposal}")["status"]
    expect(status == "promoted", f"The proposal {proposal} is {status}.")


def halt() -> None:
    mesh("halt", "--yes", "--reason", "a test", "--as", "bob")


def resume() -> None:
    (HOME / "resume").write_text(mesh("resume", "--yes", "--reason", "a test", "--print", "--as", "ann") + "\n")
    mesh("resume", "--yes", "--note", HOME / "resume", "--as", "eve")


def ledger_size() -> int:
    """Verifies the whole ledger against the genesis."""
    return int(re.findall(r"(\d+) entries", mesh("ledger", "verify", "--genesis", GENESIS).replace(",", ""))[0])


def sql(query: str) -> list[str]:
    return kubectl("exec", "deployment/postgres", "--", "psql", "--username=mesh", "--no-align", "--tuples-only", "--command",
                   query).splitlines()
