"""docs/guides/kubernetes.md: `mesh init --for helm`, and the real Helm with the chart's own Dapr. No key or genesis is copied by hand."""
import json
import os
import secrets
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

import deployment
import hub
import manifests
import monitoring
from deployment import GENESIS, HOME, WITNESSES, await_leases, call, expect_promoted, ledger_size, mesh, read, resize, settle_all
from node import DEADLINE, KEPT_LOGS, STAGE, WORK, Failure, Json, apply, expect, get, kubectl, named, pods, run, settle, until
from streams import SUM, receipt, steady

VALUES = GENESIS.parent / "values.json"
SHARED_MODELS = {"models": ["/models/scripture.gguf", "/models/arithmetic.gguf"], "sharedModels": {"enabled": True}}


def helm(*words: str | Path, given: str = "") -> str:
    return run("helm", *words, given=given, environment=os.environ | {"HELM_PLUGINS": str(WORK / "plugins")})


def release(command: str, **values: object) -> str:
    notes = helm(command, "mesh", manifests.CHART, "--values", VALUES, "--values=-", "--post-renderer=node", "--wait",
                 f"--timeout={2 * DEADLINE}s",
                 given=json.dumps(values))
    deployment.service_url.cache_clear()
    until("kube-proxy knows the routers", lambda: call("/alive").status == 200)
    return notes


def prepare() -> None:
    plugin = WORK / "plugins" / "node"
    plugin.mkdir(parents=True, exist_ok=True)
    command = {"command": sys.executable, "args": ["-B", str(STAGE / "scripts" / "manifests.py")]}
    (plugin / "plugin.yaml").write_text(json.dumps({
        "apiVersion": "v1", "type": "postrenderer/v1", "name": "node", "version": "1.0.0", "runtime": "subprocess",
        "runtimeConfig": {"platformCommand": [command]}}))
    deployment.empty(deployment.SAME_TOKENS)
    mesh(*deployment.init_words(deployment.MEMBERS), "--for", "helm")
    shutil.copy(GENESIS.parent / "api-key", HOME / "api" / "me")


def expect_governed() -> None:
    # Only a governed router signs a receipt.
    receipt()
    await_leases(list(WITNESSES))


def test() -> None:
    """`helm test` gets an answer and verifies the ledger"""
    expect("Succeeded" in helm("test", "mesh", "--logs", f"--timeout={DEADLINE}s"), "The chart's test did not run.")


def deploy() -> None:
    """`helm install` starts a mesh that signs its first answer, and no container restarts"""
    prepare()
    (HOME / "notes").write_text(release("install", **SHARED_MODELS))
    expect_governed()
    restarted = [f"{pod['metadata']['name']}/{state['name']}" for pod in get("pods")["items"]
                 for state in pod["status"]["containerStatuses"] if state["restartCount"]]
    expect(not restarted, f"These have crashed: {restarted}")


def vote() -> None:
    """a vote passes, and the agent signs with its key"""
    (HOME / "vote").write_text(deployment.vote("propose", "rate-limit", "60000"))
    mesh("selfprompt", "run", "--kind", "security_log_analysis", "--timeout", "4m")
    expect("no API key" not in (log := kubectl("logs", "deployment/selfprompt")) and "private key" not in log, log)


def upgrade() -> None:
    """`helm upgrade` to another tag and `helm rollback` replace every service under streams"""
    with steady() as streams:
        changes: list[Callable[[], object]] = [
            lambda: release("upgrade", image={"tag": "next"}, settings={"Mesh__Router__LoadTimeout": "00:04:00"}, **SHARED_MODELS),
            lambda: helm("rollback", "mesh", "1", "--wait", f"--timeout={2 * DEADLINE}s")]
        for change in changes:
            before = {pod.containers.popitem()[1] for app in ("router", "gpu", "worker", "governance", "selfprompt") for pod in pods(app)}
            change()
            settle_all()
            settle("deployment/gpu")
            expect(not before & {one for pod in pods() for one in pod.containers.values()}, "A pod kept its old settings.")
            streams.flow()
    await_leases(list(WITNESSES))
    expect_promoted((HOME / "vote").read_text())


def lost_disk() -> None:
    """a witness whose disk is gone catches up, and is then needed for the quorum"""
    kubectl("exec", "worker-2", "--", "rm", "-r", "/data/nodes")
    kubectl("delete", "pod", "worker-2")
    settle("statefulset/worker")
    until("it has caught up", lambda: "It signs from" in (log := kubectl("logs", "worker-2")) and "from 0 entries" not in log)
    with deployment.paused("worker-1"):
        # Each vote is acknowledged only when it is committed.
        proposal = deployment.approved("propose", "rate-limit", str(50_000 + secrets.randbelow(50_000)))
    deployment.await_promotion(proposal)
    deployment.await_experts()


def uninstall() -> None:
    """`helm uninstall` keeps the ledger, and the next install opens it"""
    size = ledger_size()
    helm("uninstall", "mesh", "--wait", f"--timeout={DEADLINE}s")
    until("all pods have gone", lambda: not pods())
    try:
        release("install", store={"postgres": {"host": "db", "passwordSecret": "db"}}, **SHARED_MODELS)
        expect(False, "The chart took another store for the same ledger.")
    except Failure as refusal:
        expect("would not move" in str(refusal), str(refusal))
    release("install", **SHARED_MODELS)
    expect_governed()
    expect(ledger_size() >= size, "The ledger has become shorter.")
    expect_promoted((HOME / "vote").read_text())


def texts_of(value: Json | str) -> list[str]:
    return [value] if isinstance(value, str) else [text for part in value.values() for text in texts_of(part)]


def no_secrets() -> None:
    """no log, note or object but a Secret holds a secret"""
    shown = (HOME / "notes").read_text() + kubectl("get", "all,configmaps,events", "--output=json")
    shown += "".join(file.read_text(errors="replace") for file in KEPT_LOGS.iterdir())
    given = texts_of(json.loads(VALUES.read_text())["secrets"]) + [deployment.api_key()]
    expect(len(given) > 10 and "The ledger of" in shown, "There is nothing to compare.")
    expect(not any(secret.strip()[-30:] in shown for secret in given), "A secret is shown.")


def start_outside_store() -> None:
    """The chart's PostgreSQL under another name, which Helm does not know."""
    objects = [item for item in manifests.load("helm") if item["metadata"]["name"].startswith("postgres")
               and item["kind"] != "NetworkPolicy"]
    for item in objects:
        item["metadata"]["name"] = item["metadata"]["name"].replace("postgres-data", "db-data") if item["kind"] != "Service" else "db"
        for volume in item["spec"].get("template", {}).get("spec", {}).get("volumes", []):
            volume.get("persistentVolumeClaim", {})["claimName"] = "db-data"
    manifests.provide_volumes(objects)
    apply([named("Secret", "postgres", stringData={"password": f"a; b='{secrets.token_hex(8)}"}), *objects])
    settle("deployment/postgres")


def outside() -> None:
    """a new mesh keeps its ledger in an outside PostgreSQL, and its workers download a model by name"""
    prepare()
    start_outside_store()
    name = f"hf:lab/arithmetic/{hub.FILE}"
    store = {"postgres": {"host": "db", "passwordSecret": "postgres", "sslMode": "disable"}}
    with hub.serving("arithmetic.gguf") as readers:
        release("install", models=[name], store=store, settings={"HF_ENDPOINT": hub.URL}, routers={"replicas": 1})
        test()
        reply = call("/v1/chat/completions", SUM | {"model": name})
        expect("17 + 25 = 42" in reply.text, f"The model answered {reply.status}: {reply.text}")
        expect(pods("gpu")[0].address in readers, f"Only {readers} downloaded it.")
    resize()
    expect(read("/mesh/requests")["requests"], "The router has no records.")
    size = ledger_size()
    kubectl("delete", "pods", "--selector=app in (redis, governance)")
    settle_all()
    await_leases(list(WITNESSES))
    expect(ledger_size() >= size > 0, "The ledger went with Redis.")


STEPS = [deploy, test, vote, monitoring.monitor, upgrade, lost_disk, uninstall, no_secrets, outside]
