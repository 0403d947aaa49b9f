"""Runs on the node: scenarios.py SCENARIO STARTS [STEP...]. tests/cluster/run starts it."""
import os
import sys
import threading
import time
import traceback
from collections.abc import Callable

import chart
import fixed
import fleets
import service
from manifests import BUILD
from node import WORK, Failure, Logs

import bench

Step = Callable[[], None]


def by_name(steps: list[Step]) -> dict[str, Step]:
    return {step.__name__.replace("_", "-"): step for step in steps}


SCENARIOS = {"helm": by_name(chart.STEPS), "fleets": by_name(fleets.STEPS), "service": by_name(service.STEPS),
             "move": fixed.MOVE, "fixed": by_name(fixed.FIXED), "bench": by_name(bench.STEPS)}


def offer_shell() -> None:
    """What `run --inside` needs: the node's variables, and a `mesh` that knows the service and the keys."""
    if (WORK / "environment").exists():
        return
    (WORK / "bin").mkdir(exist_ok=True)
    (WORK / "bin" / "mesh").write_text(f"""#!/bin/sh
export MESH_URL="${{MESH_URL:-http://$(kubectl get service mesh --output 'jsonpath={{.spec.clusterIP}}')}}"
MESH_API_KEY=$(cat {WORK}/home/api/me) MESH_KEYS={WORK}/home exec dotnet {BUILD}/mesh-tool/mesh.dll "$@"
""")
    (WORK / "bin" / "mesh").chmod(0o755)
    variables = {name: os.environ[name] for name in ("CLUSTER", "HOME", "KUBECONFIG", "CONTAINERD_NAMESPACE")}
    variables["PATH"] = f"{WORK / 'bin'}:{os.environ['PATH']}"
    (WORK / "environment").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))


def hold_logs(logs: Logs) -> None:
    while True:
        try:
            logs.hold()
        except FileNotFoundError:
            pass  # A pod went while its folder was read.
        time.sleep(1)


def main(scenario: str, starts: str, *names: str) -> int:
    offer_shell()
    bench.STARTS = int(starts)
    logs = Logs()
    threading.Thread(target=hold_logs, args=[logs], daemon=True).start()
    for name in names or SCENARIOS[scenario]:
        step, began = SCENARIOS[scenario][name], time.monotonic()
        print(f"{time.strftime('%X')}  {name}: {step.__doc__}")
        try:
            step()
        except Exception as fault:
            traceback.print_exception(fault, limit=-4 if isinstance(fault, Failure) else None, chain=False, file=sys.stdout)
            print(f"{time.strftime('%X')}  {name} FAILED")
            logs.dump()
            return 1
        print(f"          passed in {time.monotonic() - began:.0f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
