"""The measurements of `bench/run cluster`. Each prints a table."""
import os
import statistics
from collections.abc import Sequence
from pathlib import Path

import deployment
from deployment import call, ledger_size, read, resize, sql
from node import Failure, kubectl, pods, settle, until
from streams import MODEL, Answer, question

STARTS = 200
ROUNDS, WARM_UP, REQUESTS = 3, 100, 200
# Of each five starts, one is a router's.
WORKERS_AT_ONCE, ROUTERS_AT_ONCE = 4, 1
# Notes of routers that have gone expire by themselves.
EXPIRY_SECONDS = 180
CONSUMER_GROUPS = """
local count = 0
for _, key in ipairs(redis.call('keys', '*')) do
  if redis.call('type', key).ok == 'stream' then count = count + #redis.call('xinfo', 'groups', key) end
end
return count"""


def table(*rows: Sequence[object]) -> None:
    for row in (rows[0], ["---"] * len(rows[0]), *rows[1:]):
        print("| " + " | ".join(map(str, row)) + " |")
    print()


def deploy() -> None:
    """the fleets start with their usual settings"""
    deployment.deploy_fleets({})


def started_at(pid: int | None) -> float:
    return int(Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[19]) / os.sysconf("SC_CLK_TCK")


def cold_start() -> None:
    """from the start of a worker's process to the first token of a waiting request"""
    seconds = []
    for _ in range(5):
        resize(routers=1, workers=0)
        answer = Answer(question(0, "smollm2", 8, logprobs=False)).begin()
        until("the request waits", lambda: deployment.demand()["requests"] or answer.ended.is_set())
        kubectl("scale", "deployment/gpu", "--replicas=1")
        # Polling Kubernetes now would take the worker's cores.
        answer.whole()
        settle("deployment/gpu")
        seconds.append(answer.first_at - started_at(pods("gpu")[0].process("worker")))
    table(["from a worker's start", "median s", "least s", "most s", "aim s"],
          ["first token of SmolLM2", *(f"{value:.2f}" for value in (statistics.median(seconds), min(seconds), max(seconds))), 3])


def first_tokens(routers: int) -> list[float]:
    """Milliseconds. Each router is warmed up by itself, and then the service chooses."""
    for router in resize(routers=routers):
        for seed in range(WARM_UP):
            Answer(question(seed, tokens=4, logprobs=False), router.url).fetch().whole()
    answers = [Answer(question(seed, tokens=4, logprobs=False)).fetch().whole() for seed in range(REQUESTS)]
    return [1000 * (answer.first_at - answer.asked_at) for answer in answers if answer.first_at]


def latency() -> None:
    """the time to a first token, with one router and SQLite, and with three and PostgreSQL"""
    resize(routers=1, workers=1)
    one, three = [], []
    # In turns, so that a change in the machine's load hits both.
    for _ in range(ROUNDS):
        resize(routers=1)
        kubectl("set", "env", "deployment/router", "Mesh__Database-")
        try:
            one += first_tokens(1)
        finally:
            kubectl("rollout", "undo", "deployment/router")
        three += first_tokens(3)
    table(["routers", "median ms to the first token", "90th percentile ms", "ms more", "aim ms more"], *(
        [name, f"{statistics.median(times):.2f}", f"{statistics.quantiles(times, n=10)[-1]:.2f}",
         f"{statistics.median(times) - statistics.median(one):.2f}", aim]
        for name, times, aim in (("one, SQLite", one, "-"), ("three, PostgreSQL", three, 2))))


def redis(*words: str) -> int:
    return int(kubectl("exec", "deployment/redis", "--", "redis-cli", *words))


def traces() -> dict[str, int]:
    # The requests that load the model rightly leave their records.
    tables = sql("SELECT relname FROM pg_stat_user_tables WHERE relname NOT IN ('requests', 'request_machines') ORDER BY 1")
    return {
        "ledger entries": ledger_size(),
        "Redis keys": redis("dbsize"),
        "Redis consumer groups": redis("eval", CONSUMER_GROUPS, "0"),
        **{f"rows of {name}": int(sql(f"SELECT count(*) FROM {name}")[0]) for name in tables},
        "series of experts in /metrics": sum(line.startswith("mesh_expert_") for line in call("/metrics").text.splitlines()),
        "listed replicas": len(read("/mesh/experts")["experts"]),
        "listed machines": read("/mesh/machines")["total"],
    }


def load_model(router: str, workers: int) -> None:
    """Has each worker load the model and open its stream."""
    read("/api/generate", {"model": MODEL}, router)
    until("each worker has the model", lambda: workers == sum(
        expert["state"] == "ready" and expert.get("replica_of") == MODEL for expert in read("/mesh/experts", url=router)["experts"]))


def leftovers() -> None:
    """what the starts of many replicas leave behind"""
    # What only the first replica writes, such as the models' cards, is no leftover.
    (lasting,) = resize(routers=1, workers=1)
    # Kubernetes then removes the other router, so this one sees every worker.
    kubectl("annotate", "pod", lasting.name, "--overwrite", "controller.kubernetes.io/pod-deletion-cost=1")
    load_model(lasting.url, 1)
    resize(workers=0)
    before, started = traces(), 0
    while started < STARTS:
        kubectl("scale", "deployment/gpu", f"--replicas={WORKERS_AT_ONCE}")
        resize(routers=1 + ROUTERS_AT_ONCE, workers=WORKERS_AT_ONCE)
        load_model(lasting.url, WORKERS_AT_ONCE)
        kubectl("scale", "deployment/gpu", "--replicas=0")
        resize(routers=1, workers=0)
        started += WORKERS_AT_ONCE + ROUTERS_AT_ONCE
    try:
        until("nothing is left", lambda: all(count <= before.get(name, 0) for name, count in traces().items()), EXPIRY_SECONDS)
    except Failure as left:
        print(left)
    table(["kept", "before", f"after {started} starts", "left behind"],
          *([name, before.get(name, 0), count, max(0, count - before.get(name, 0))] for name, count in traces().items()))


STEPS = [deploy, cold_start, latency, leftovers]
