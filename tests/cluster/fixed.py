"""deploy/kubernetes, with one router and two workers, and its move to fleets."""
import json
import secrets

import deployment
import manifests
from deployment import FLEETS, HOME, WITNESSES, await_leases, await_models, expect_promoted, ledger_size, metric, read, resize, settle_all
from node import apply, expect, kubectl, pods, restart, settle, until
from streams import Streams, expect_halted, receipt, steady, verify


def deploy() -> None:
    """the pods start, and get a genesis"""
    deployment.deploy_fixed()


def vote() -> None:
    """a vote passes under streams"""
    limit = 50_000 + secrets.randbelow(50_000)
    with steady():
        deployment.vote("propose", "rate-limit", str(limit))
    expect(str(limit) in str(read("/governance/configuration")["security"]), "The configuration lacks the new limit.")


def governance() -> None:
    """governance restarts under streams, and keeps its ledger"""
    size = ledger_size()
    with steady():
        restart("deployment/governance")
        await_leases(list(WITNESSES))
    expect(ledger_size() >= size, "The ledger has become shorter.")


def halt_streams() -> None:
    """Halts the mesh under streams. Each must end, and only by the halt."""
    streams = Streams()
    try:
        streams.add(4)
        streams.flow()
        deployment.halt()
        streams.join()
    finally:
        streams.stop()
    expect(all("mesh_halted" in fault for fault in streams.faults), "Not only the halt ended answers:\n" + "\n".join(streams.faults))


def halt() -> None:
    """a halt ends the streams, outlives the router, and is lifted"""
    halt_streams()
    restart("deployment/router")
    await_models()
    expect_halted()
    for worker in pods("worker"):
        expect(metric("mesh_halted", worker.url) == 1, f"{worker.name} is not halted.")
    deployment.resume()
    receipt()


def deploy_and_use() -> None:
    """the pods get a genesis, pass a vote and sign a receipt"""
    deployment.deploy_fixed()
    (HOME / "first-vote").write_text(deployment.vote("propose", "rate-limit", "60000"))
    receipt().rename(HOME / "first-answer.json")
    (HOME / "first-size").write_text(str(ledger_size()))


def expect_old_ledger() -> None:
    expect(ledger_size() >= int((HOME / "first-size").read_text()), "The ledger has become shorter.")
    expect_promoted((HOME / "first-vote").read_text())
    expect("60000" in str(read("/governance/configuration")["security"]), "The configuration lacks the first vote.")
    verify(HOME / "first-answer.json")


def admit() -> None:
    """votes admit both fleets"""
    for fleet, (role, _) in FLEETS.items():
        deployment.vote("fleet", "add", role, deployment.new_fleet_key(fleet))
    deployment.publish_for_fleets()


def expect_old_record() -> None:
    deployment.record_of(json.loads((HOME / "first-answer.json").read_text())["id"])


def database() -> None:
    """the old router moves its records to PostgreSQL"""
    objects = [item for item in manifests.load("helm")
               if item["metadata"]["name"] in ("postgres", "postgres-data") and item["kind"] != "NetworkPolicy"]
    manifests.provide_volumes(objects)
    apply(objects)
    settle("deployment/postgres")
    until("postgres has a name", lambda: kubectl("exec", "deployment/redis", "--", "getent", "hosts", "postgres"))
    settings = [{"name": "Mesh__Database", "value": "Host=postgres;Username=mesh;Database=mesh"},
                {"name": "PGPASSWORD", "valueFrom": {"secretKeyRef": {"name": "postgres", "key": "password"}}}]
    patch = {"spec": {"template": {"spec": {"containers": [{"name": "router", "env": settings}]}}}}
    kubectl("patch", "deployment/router", "--patch", json.dumps(patch))
    settle("deployment/router")
    await_leases([*WITNESSES, "router"])
    expect_old_record()


def switch() -> None:
    """the fleets take over, and a vote removes the old router"""
    deployment.install("helm")
    settle_all()
    await_leases(list(WITNESSES))
    deployment.vote("propose", "node", "remove", "router")
    resize(routers=2, workers=1)
    await_models()
    expect_old_ledger()
    expect_old_record()
    receipt()
    # With the old router still counted, this would lose the quorum.
    with steady():
        restart("statefulset/worker")
        receipt()


FIXED = [deploy, vote, governance, halt]
MOVE = {"deploy": deploy_and_use, "admit": admit, "database": database, "switch": switch}
