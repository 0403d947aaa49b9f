"""A real Prometheus on the node. It scrapes what the chart's monitors select, and evaluates the chart's rules and its dashboard's queries."""
import json
import math
import re
import shutil
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager

import deployment
import manifests
from deployment import GENESIS, call
from node import KEPT_LOGS, WORK, Json, expect, get, run, until
from streams import SUM, Answer, question, steady

URL = "http://127.0.0.1:9090"


def rendered(kind: str) -> list[str]:
    text = run("helm", "template", "mesh", manifests.CHART, "--values", GENESIS.parent / "values.json",
               "--set=models={any},monitoring.enabled=true", "--show-only=templates/monitoring.yaml")
    return [part for part in text.split("\n---\n") if f"\nkind: {kind}\n" in part]


def scrape_config(monitor: str) -> Json:
    """What the Prometheus Operator makes of a PodMonitor, for the pods that run now."""
    name, apps = re.findall(r"metadata: { name: ([\w-]+)", monitor)[0], json.loads(re.findall(r"values: (\[.*?\])", monitor)[0])
    targets = [{"targets": [f"{pod['status']['podIP']}:{port['containerPort']}"], "labels": {"job": "mesh", "namespace": "default"}}
               for pod in get("pods", f"--selector=app in ({','.join(apps)})")["items"]
               for port in pod["spec"]["containers"][0]["ports"] if port["name"] == re.findall(r"- port: (\w+)", monitor)[0]]
    config: Json = {"job_name": name, "static_configs": targets}
    for secret, key in re.findall(r"credentials: { name: ([\w-]+), key: (\w+)", monitor):
        config["authorization"] = {"credentials": run("base64", "-d", given=get(f"secret/{secret}")["data"][key])}
    return config


def ask(path: str, **query: str) -> Json:
    with urllib.request.urlopen(f"{URL}/api/v1/{path}?{urllib.parse.urlencode(query)}", timeout=30) as response:
        return json.load(response)["data"]


def values(query: str) -> list[float]:
    return [number for series in ask("query", query=query)["result"] if not math.isnan(number := float(series["value"][1]))]


def rules() -> list[Json]:
    return ask("rules")["groups"][0]["rules"]


def raised() -> set[str]:
    """Also those that have not yet held for long enough to fire."""
    return {alert["labels"]["alertname"] for alert in ask("alerts")["alerts"]}


@contextmanager
def prometheus() -> Iterator[None]:
    folder = WORK / "prometheus"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    (folder / "rules.yaml").write_text(rendered("PrometheusRule")[0].split("\nspec:\n")[1])
    (folder / "prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "3s", "evaluation_interval": "3s"}, "rule_files": ["rules.yaml"],
        "scrape_configs": [scrape_config(monitor) for monitor in rendered("PodMonitor")]}))
    command = ["prometheus", "--web.listen-address=127.0.0.1:9090", "--config.file=prometheus.yml", "--storage.tsdb.path=data"]
    with (KEPT_LOGS / "prometheus.log").open("w") as log, subprocess.Popen(command, cwd=folder, stdout=log, stderr=log) as server:
        try:
            yield
        finally:
            server.kill()


def monitor() -> None:
    """Prometheus has data for every query of the dashboard and the rules, and raises the alerts of a halt, a lost quorum and an empty fleet"""
    dashboard = json.loads((manifests.CHART / "monitoring" / "dashboard.json").read_text())
    queries = [target["expr"].replace("$namespace", "default").replace("$__rate_interval", "1m")
               for panel in dashboard["panels"] for target in panel["targets"]]
    with prometheus():
        # Two routers, three witnesses, the agent and a worker of the fleet.
        until("all services are scraped", lambda: values("up") == [1] * 7)
        with steady(1):
            for query in queries:
                until(f"{query} has a value", lambda: call("/v1/chat/completions", SUM | {"model": "unknown"}) and values(query))
        for rule in rules():
            expect(rule["health"] == "ok", f"The rule {rule['name']} is {rule['health']}: {rule.get('lastError')}")
            for selector in re.findall(r"\w+{[^}]*}", rule["query"]):
                expect(values(selector), f"The rule {rule['name']} reads {selector}, which has no data.")
        until("no alert is raised", lambda: not raised())

        deployment.halt()
        until("the halt is raised", lambda: "MeshHalted" in raised())
        deployment.resume()
        with deployment.paused("worker-1"):
            until("the witness is missed", lambda: "MeshWitnessSilent" in raised())
            with deployment.paused("worker-2"):
                until("the quorum is missed", lambda: "MeshQuorumLost" in raised())
        until("the alerts have ended", lambda: not raised() & {"MeshHalted", "MeshWitnessSilent", "MeshQuorumLost"})
        deployment.await_experts()
        deployment.resize(workers=0)
        waiting = Answer(question(0)).begin()
        until("the empty fleet is raised", lambda: "MeshFleetHasNoWorker" in raised())
        deployment.resize(workers=1)
        waiting.whole()
