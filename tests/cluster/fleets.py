"""The chart's fleets under steady streams. Each step first scales the fleets to what it needs, so it can run alone."""
import json
import math
import re
import secrets

import deployment
import fixed
import manifests
from deployment import FLEETS, HOME, call, demand, lists_models, mesh, metric, read, record_of, refresh_volumes, resize
from node import Pod, apply, expect, kubectl, pods, restart, scale, settle, until
from streams import MODEL, SUM, Answer, Streams, difference, expect_halted, question, receipt, references, steady, verify

# In place of the chart's 8, so that two cores can carry the streams that ask for three workers.
TARGET, MAX_WORKERS = 2, 3


def scale_as_keda(expected: int) -> None:
    until(f"KEDA's formula gives {expected} workers", lambda: min(MAX_WORKERS, math.ceil(demand()["peak"] / TARGET)) == expected)
    resize(workers=expected)


def replicas() -> str:
    return json.dumps(read("/mesh/experts"))


def names_of(worker: Pod) -> re.Pattern[str]:
    """Finds its name, or the tag that it has logged for its replicas."""
    return re.compile("|".join([worker.name, *re.findall(r"replicas end in \.([0-9a-f]{8})", kubectl("logs", worker.name))]))


def await_use(workers: list[Pod]) -> None:
    for worker in workers:
        names = names_of(worker)
        until(f"{worker.name} has answered", lambda: names.search(json.dumps(read(f"/mesh/requests?model={MODEL}&limit=30")["requests"])))


def deploy() -> None:
    """witnesses, stores and one router start, without a worker"""
    deployment.deploy_fleets(deployment.SAME_TOKENS)


def idle() -> None:
    """probes, lists and the agent leave the demand at 0"""
    resize(routers=1, workers=0)
    until("earlier requests no longer count", lambda: read("/mesh/demand")["peak"] == 0)
    for path in ("/health", "/alive", "/metrics", "/", "/v1/models", f"/v1/models/{MODEL}", "/api/tags", "/api/ps", "/mesh/status",
                 "/mesh/experts", "/mesh/machines", "/mesh/requests", "/mesh/why", "/governance/status"):
        expect((reply := call(path)).status == 200, f"{path} gave {reply.status}: {reply.text[:300]}")
    for command in ("list", "ps", "status"):
        mesh(command)
    mesh("selfprompt", "run", "--kind", "security_log_analysis", "--timeout", "4m")
    counted = read("/mesh/demand")
    expect(counted["peak"] == counted["fleets"]["gpu"]["peak"] == 0, f"Something woke the fleet: {counted}")
    for name in ("mesh_demand_requests", "mesh_demand_peak"):
        expect(metric(name) == 0, f"The metric {name} is not 0.")


def workers() -> None:
    """workers go 0, 1, 3, 0 by KEDA's formula"""
    resize(routers=1, workers=0)
    scale_as_keda(0)
    first = Answer(question(0)).begin()
    scale_as_keda(1)
    expect(not (fault := difference(first.whole(), references()[0])), fault)
    expect('"no_worker"' in (record := record_of(first.id)), f"The record does not name the wait for a worker: {record}")
    with steady(TARGET) as streams:
        streams.add((MAX_WORKERS - 1) * TARGET)
        scale_as_keda(MAX_WORKERS)
        await_use(pods("gpu"))
        started = [names_of(worker) for worker in pods("gpu")]
        expect(all(names.search(replicas()) for names in started), f"/mesh/experts lacks a worker: {replicas()}")
        for worker in pods("gpu"):
            expect(" fail: " not in (log := kubectl("logs", worker.name)), f"{worker.name} logged an error: {log}")
    scale_as_keda(0)
    until("the workers are no longer listed", lambda: not any(names.search(replicas()) for names in started))
    expect(not any(names.search(call("/metrics").text) for names in started), "A worker that has gone still has series in /metrics.")
    expect(all("fleet" in expert.get("reason", "") for expert in read("/mesh/experts")["experts"]),
           f"A model awaits no fleet: {replicas()}")


def at_zero() -> None:
    """without workers, new routers list the models, a vote and a halt work, and a request ends with Retry-After"""
    resize(routers=0, workers=0)
    kubectl("set", "env", "deployment/router", "Mesh__Router__LoadTimeout=00:00:05")
    try:
        for router in resize(routers=2):
            expect(lists_models(router.url), f"{router.name} is ready, but does not list the models.")
        # The Service gets its endpoints a moment after the pods are ready.
        deployment.await_models()
        reply = call("/v1/chat/completions", SUM)
        expect(reply.status == 503 and reply.headers["Retry-After"], f"The request got {reply.status}: {reply.headers}{reply.text}")
        deployment.vote("propose", "rate-limit", str(50_000 + secrets.randbelow(50_000)))
        deployment.halt()
        for router in pods("router"):
            until(f"{router.name} is halted", lambda: metric("mesh_halted", router.url) == 1)
            expect_halted(router.url)
        deployment.resume()
    finally:
        kubectl("set", "env", "deployment/router", "Mesh__Router__LoadTimeout-")
    settle("deployment/router")


def routers() -> None:
    """routers go 1, 3, 2"""
    resize(routers=1, workers=2)
    with steady() as streams:
        for router in resize(routers=3):
            expect(not (fault := difference(Answer(question(0), router.url).fetch(), references()[0])), f"{router.name}: {fault}")
        streams.await_text()
        resize(routers=2)


def update() -> None:
    """routers, workers and gateways each get a rolling update"""
    resize(routers=2, workers=2)
    with steady() as streams:
        for workload in ("deployment/router", "deployment/gpu", "statefulset/worker"):
            restart(workload)
            streams.flow()
        await_use(pods("gpu"))


def turns() -> None:
    """two models that do not fit together take turns on one worker, each asked through another router"""
    first, second = resize(routers=2, workers=1)
    references()
    receipt(first.url)
    sizes = [model["size"] for model in read("/api/ps", url=first.url)["models"] if model["name"].startswith((MODEL, SUM["model"]))]
    kubectl("set", "env", "deployment/gpu", f"Mesh__Worker__MemoryBudget={max(sizes) + min(sizes) // 2}")
    try:
        settle("deployment/gpu")
        resize()
        with steady(2, first.url) as streams:
            for _ in range(3):
                receipt(second.url)
                streams.flow()
        log = kubectl("logs", pods("gpu")[0].name)
        expect(log.count(" is unloaded") >= 6, f"The models did not take turns; they have {sizes} bytes: {log}")
    finally:
        kubectl("set", "env", "deployment/gpu", "Mesh__Worker__MemoryBudget-")
    settle("deployment/gpu")


def drain() -> None:
    """a router and the last worker finish a long answer after SIGTERM, and the sidecar waits for the router"""
    (router,) = resize(routers=1, workers=1)
    answer = Answer(question(0, "smollm2", 1500), router.url).begin()
    until("the long answer begins", lambda: answer.text or answer.ended.is_set())
    kubectl("delete", "pod", router.name, "--wait=false")
    kubectl("scale", "deployment/gpu", "--replicas=0")
    until("the long answer ends, or the sidecar", lambda: answer.ended.is_set() or not router.process("daprd"))
    expect(answer.ended.is_set(), "The sidecar stopped while its router was answering.")
    answer.whole()
    # Far less than the sidecar's block, which must end with the router.
    until("the old router's pod has gone", lambda: router.name not in [pod.name for pod in pods("router")], seconds=60)
    resize(routers=1, workers=0)


def vote() -> None:
    """a vote passes under streams"""
    resize(routers=2, workers=2)
    fixed.vote()


def governance() -> None:
    """governance restarts under streams, and keeps its ledger"""
    resize(routers=2, workers=2)
    fixed.governance()


def await_return(app: str, victim: Pod, container: str) -> None:
    until(f"{victim.name} is back", lambda: any(
        pod.name == victim.name and pod.is_ready and pod.containers[container] != victim.containers[container] for pod in pods(app)))


def kill_in_turn(app: str) -> None:
    """Kills each pod of the app, since nothing tells which of them carries an answer."""
    resize(routers=2, workers=2)
    with steady(6) as streams:
        for victim in pods(app):
            streams.await_text()
            victim.kill("worker")
            streams.flow()
            await_return(app, victim, "worker")
            resize()
            deployment.await_leases(list(deployment.WITNESSES))
            streams.flow()


def kill_worker() -> None:
    """a killed worker costs only a pause"""
    kill_in_turn("gpu")


def kill_gateway() -> None:
    """a killed gateway costs only a pause"""
    kill_in_turn("worker")


def kill_router() -> None:
    """a killed router costs only its own connections, and its requests stop counting"""
    victim, other = resize(routers=2, workers=1)
    with steady(url=other.url) as streams:
        lost = Answer(question(0, "smollm2", 1500), victim.url).begin()
        until("the long answer begins", lambda: lost.text or lost.ended.is_set())
        expect(not lost.ended.is_set(), f"The long answer ended before the kill. {lost.fault}")
        streams.await_text()
        victim.kill("router")
        until("the killed router's answer breaks off", lambda: lost.fault)
        streams.flow()
        await_return("router", victim, "router")
    until("nothing counts as demand", lambda: demand(other.url)["requests"] == 0)
    expect(not (fault := difference(Answer(question(0), victim.url).fetch(), references()[0])), fault)


def database() -> None:
    """answers go on while PostgreSQL is stopped, and are recorded once it is back"""
    first, second = resize(routers=2, workers=1)
    with steady() as streams:
        scale("postgres", 0)
        try:
            streams.flow()
            expect(demand()["peak"] > 0, "Without the database, a router does not give its own demand.")
        finally:
            scale("postgres", 1)
    record_of(Answer(question(0), first.url).fetch().whole().id, second.url)


def state_store() -> None:
    """answers go on while Redis is stopped, and a vote passes once it is back"""
    resize(routers=2, workers=1)
    with steady() as streams:
        scale("redis", 0)
        try:
            streams.flow()
        finally:
            scale("redis", 1)
    deployment.await_leases(list(deployment.WITNESSES))
    fixed.vote()


def halt() -> None:
    """a halt ends the streams and outlives every router, and a worker that starts during it is halted"""
    resize(routers=2, workers=1)
    fixed.halt_streams()
    scale("gpu", 0)
    scale("router", 0)
    kubectl("scale", "deployment/gpu", "--replicas=1")
    scale("router", 2)
    until("the new worker is halted", lambda: any(pod.address and metric("mesh_halted", pod.url) == 1 for pod in pods("gpu")))
    for router in pods("router"):
        expect_halted(router.url)
    deployment.resume()
    for pod in [*resize(workers=1), *pods("gpu")]:
        until(f"{pod.name} has resumed", lambda: metric("mesh_halted", pod.url) == 0)
    with steady():
        pass


def new_keys() -> None:
    """both fleets' keys are replaced under streams, and an old receipt still verifies"""
    resize(routers=2, workers=2)
    before = receipt()
    with steady() as streams:
        for fleet, (_, app) in FLEETS.items():
            old = (HOME / f"{fleet}.public").read_text()
            deployment.vote("fleet", "add-key", deployment.new_fleet_key(fleet))
            deployment.publish_fleet_key(fleet)
            refresh_volumes(app)
            for pod in pods(app):
                until(f"{pod.name} has the new key",
                      lambda: kubectl("exec", pod.name, "--", "cat", f"/fleet/{fleet}.key") == (HOME / f"{fleet}.fleet").read_text())
            deployment.vote("fleet", "remove-key", old)
            expect(all(old not in listed["keys"] for listed in json.loads(mesh("fleet", "list", "--json"))),
                   f"The fleet {fleet} still has its old key.")
            streams.flow()
    for router in resize(routers=2, workers=2):
        receipt(router.url)
    verify(before)


def start_worker_of(fleet: str) -> Pod:
    """A copy of the Deployment `gpu` with one worker and the key of this fleet."""
    workload = next(item for item in manifests.load("helm") if (item["kind"], item["metadata"]["name"]) == ("Deployment", "gpu"))
    workload["metadata"]["name"], workload["spec"]["replicas"] = fleet, 1
    workload["spec"]["selector"]["matchLabels"] = workload["spec"]["template"]["metadata"]["labels"] = {"app": fleet}
    volume = next(volume for volume in workload["spec"]["template"]["spec"]["volumes"] if volume["name"] == "fleet")
    volume["secret"] |= {"secretName": f"fleet-{fleet}", "items": [{"key": f"{fleet}.key", "path": "gpu.key"}]}
    deployment.publish_fleet_key(fleet)
    apply([workload])
    return until("the worker has an address", lambda: [pod for pod in pods(fleet) if pod.address])[0]


def expect_shut_out(worker: Pod, fleet: str, streams: Streams) -> None:
    def reason() -> str:
        reply = call("/health", url=worker.url)
        expect(reply.status == 503 and re.search("key|revo", reply.text, re.IGNORECASE), f"/health gives {reply.status}: {reply.text}")
        return reply.text.strip()

    print(f"          /health: {until(f'{worker.name} says why it is not ready', reason)}")
    until("its pod is not ready", lambda: not pods(fleet)[0].is_ready)
    names = names_of(worker)
    until("it is not listed", lambda: not names.search(replicas()))
    known = len(streams.answers)
    streams.flow()
    for answer in streams.answers[known:]:
        expect(not names.search(record_of(answer.whole().id)), f"{worker.name} got the prompt of {answer.id}.")


def revoke() -> None:
    """a worker whose key is not admitted, or was revoked, gets no prompt, is not ready, and says why"""
    resize(routers=2, workers=1)
    fleet = f"spare-{secrets.token_hex(2)}"
    public = deployment.new_fleet_key(fleet)
    try:
        with steady(6) as streams:
            worker = start_worker_of(fleet)
            expect_shut_out(worker, fleet, streams)
            deployment.vote("fleet", "add", "worker", public)
            settle(f"deployment/{fleet}")
            await_use([worker])
            deployment.vote("fleet", "revoke", fleet)
            expect_shut_out(worker, fleet, streams)
    finally:
        kubectl("delete", f"deployment/{fleet}", "--ignore-not-found")


STEPS = [deploy, idle, workers, at_zero, routers, update, turns, drain, vote, governance, kill_worker, kill_gateway,
         kill_router, database, state_store, halt, new_keys, revoke]
