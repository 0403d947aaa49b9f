"""Makes the files of deploy/ run on a node without a registry, a storage class or Dapr's injector. All else in them stays as it is."""
import json
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from node import STAGE, Json, apply, expect, get, kubectl, named, run

# The project and the assembly of each image.
PROGRAMS = {
    "mesh-router": ("Router.Api", "Router.Api.dll"),
    "mesh-worker": ("Expert.Worker", "Expert.Worker.dll"),
    "mesh-governance": ("Governance.Workflows", "Governance.Workflows.dll"),
    "mesh-selfprompt": ("SelfPrompt.Agent", "SelfPrompt.Agent.dll"),
    "mesh-tool": ("tools/mesh", "mesh.dll"),
}
BUILD = STAGE / "build"
CHART = BUILD / "deploy" / "helm"
# It is empty. Each container mounts this machine's /usr and its own program, so no pod waits for layers.
IMAGE = "localhost/empty:1"
# The flag of daprd for each annotation, where the names differ.
FLAGS = {"block-shutdown-duration": "dapr-block-shutdown-duration"}
# What PostgreSQL's image does: it makes the database once, and stops with SIGINT, which waits for no client.
POSTGRES = """
[ -d "$PGDATA" ] || {
  echo "$POSTGRES_PASSWORD" > /tmp/password
  initdb --no-sync --encoding=UTF8 --username="$POSTGRES_USER" --pwfile=/tmp/password --auth-local=trust
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  echo "CREATE DATABASE $POSTGRES_USER" | postgres --single postgres
}
postgres -c 'listen_addresses=*' &
trap "kill -INT $!; wait" TERM
wait
"""


def import_image() -> None:
    if IMAGE in run("ctr", "images", "list", "--quiet"):
        return
    root = Path(tempfile.mkdtemp(dir=os.environ["CLUSTER"]))
    root.chmod(0o755)
    for name in ("bin", "sbin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    (root / "etc").mkdir()
    (root / "etc" / "passwd").write_text("root:x:0:0::/:/bin/sh\napp:x:1654:1654::/home/app:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n")
    run("bash", "-c", 'image "$@"', "image", IMAGE, root, "/bin/false")


def parse(*source: str | Path, given: str = "") -> list[Json]:
    text = kubectl("create", "--dry-run=client", "--output=json", *source, given=given)
    return json.loads("[" + re.sub(r"^}\n{", "},{", text, flags=re.MULTILINE) + "]")


def read(folder: str) -> list[Json]:
    """The chart is rendered for an installed Dapr, and for Secrets that were made by hand."""
    if folder != "helm":
        return parse("--kustomize", BUILD / "deploy" / folder)
    values = {"existingSecrets": True, "dapr": {"installed": True}, "sharedModels": {"enabled": True},
              "routers": {"replicas": 1}, "fleets": {"gpu": {"replicas": 0}}}
    text = run("helm", "template", "mesh", CHART, "--skip-tests", "--values=-", given=json.dumps(values))
    # The node does not know Dapr's kinds.
    return parse("--filename=-", given="\n---\n".join(part for part in text.split("\n---\n") if "kind: Component" not in part))


def image_settings(settings: dict[str, str]) -> list[Json]:
    """The variables that Images.targets gives the images, and the walk's own. The manifests override them, as they do an image's."""
    groups = (BUILD / "deploy" / "Images.targets").read_text().split("</ItemGroup>")
    common, worker = (dict(re.findall('<ContainerEnvironmentVariable Include="([^"]+)" Value="([^"]*)"', group)) for group in groups[:2])
    return [named("ConfigMap", f"image-{image}", data=common | (worker if image == "mesh-worker" else {}) | settings) for image in PROGRAMS]


def mount(pod: Json, container: Json, source: Path, target: str) -> None:
    name = f"host{target.replace('/', '-')}"
    if all(volume["name"] != name for volume in pod.setdefault("volumes", [])):
        pod["volumes"].append({"name": name, "hostPath": {"path": str(source), "type": "Directory"}})
    container.setdefault("volumeMounts", []).append({"name": name, "mountPath": target, "readOnly": True})


def dapr_container(pod: Json, name: str, arguments: list[str]) -> Json:
    container = {"name": name, "image": IMAGE, "command": [f"/dapr/{name}", *arguments], "env": []}
    mount(pod, container, STAGE / "dapr", "/dapr")
    pod["containers"].append(container)
    return container


def inject(pod: Json, annotations: dict[str, str]) -> None:
    """Adds the sidecar as Dapr's injector would. An annotation that daprd does not know stops the sidecar."""
    asked = {name.removeprefix("dapr.io/"): value for name, value in annotations.items() if re.match("dapr.io/(?!enabled)", name)}
    variable, secret, key = re.split("[=:]", asked.pop("env-from-secret"))
    secrets = [("DAPR_API_TOKEN", asked.pop("api-token-secret"), "token"), ("APP_API_TOKEN", asked.pop("app-token-secret"), "token"),
               (variable, secret, key)]
    pod["containers"][0]["env"] += [{"name": "DAPR_HTTP_PORT", "value": "3500"}, {"name": "DAPR_GRPC_PORT", "value": "50001"}]
    sidecar = dapr_container(pod, "daprd", [
        *(f"--{FLAGS.get(name, name)}={value}" for name, value in asked.items()),
        "--resources-path=/components", "--dapr-listen-addresses=127.0.0.1", "--dapr-internal-grpc-port=50002",
        "--placement-host-address=dapr-system:50005", "--scheduler-host-address=dapr-system:50006"])
    sidecar["env"] = [{"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}} for name, secret, key in secrets]
    sidecar["env"].append({"name": "DAPR_HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}})
    # It opens that port once its components work.
    sidecar["readinessProbe"] = {"tcpSocket": {"port": 50002}, "periodSeconds": 2}
    mount(pod, sidecar, BUILD / "components" / "containers", "/components")


def adapt(pod: Json, container: Json) -> None:
    image, container["image"] = container["image"], IMAGE
    # All pods share one small node, which would otherwise refuse some.
    container.pop("resources", None)
    if image.startswith("daprio/"):
        expect(container["command"] == [f"/{re.split('[/:]', image)[1]}"], f"The image {image} has no {container['command']}.")
        container["command"] = [f"/dapr{container['command'][0]}"]
        mount(pod, container, STAGE / "dapr", "/dapr")
        return
    image = image.split(":")[0]
    mount(pod, container, Path("/usr"), "/usr")
    path = "/usr/bin"
    if image in PROGRAMS:
        mount(pod, container, BUILD / image, "/app")
        container.setdefault("command", ["dotnet", f"/app/{PROGRAMS[image][1]}"])
        container["workingDir"] = "/app"
        container.setdefault("envFrom", []).insert(0, {"configMapRef": {"name": f"image-{image}"}})
    elif image == "postgres":
        container["command"] = ["bash", "-ec", POSTGRES]
        path = f"{max(Path('/usr/lib/postgresql').glob('*/bin'))}:{path}"
    else:
        expect(image == "redis", f"The walk has no program for the image {image}.")
    container.setdefault("env", []).append({"name": "PATH", "value": path})


def adapt_all(objects: list[Json]) -> list[Json]:
    for item in (item for item in objects if item["kind"] in ("Deployment", "StatefulSet", "Pod")):
        template = item["spec"].get("template", item)
        pod, annotations = template["spec"], template["metadata"].get("annotations", {})
        for container in pod["containers"] + pod.get("initContainers", []):
            adapt(pod, container)
        if "dapr.io/enabled" in annotations:
            inject(pod, annotations)
    return objects


def control_plane() -> list[Json]:
    pod: Json = {"containers": [], "volumes": [{"name": "timers", "emptyDir": {}}], "terminationGracePeriodSeconds": 1}
    dapr_container(pod, "placement", ["--port=50005", "--healthz-port=8082", "--enable-metrics=false"])
    scheduler = dapr_container(pod, "scheduler",
                               ["--port=50006", "--override-broadcast-host-port=dapr-system:50006", "--etcd-data-dir=/timers/etcd"])
    scheduler["volumeMounts"].append({"name": "timers", "mountPath": "/timers"})
    labels = {"app": "dapr-system"}
    return [named("Service", "dapr-system", spec={"clusterIP": "None", "selector": labels, "ports": [{"port": 50005}]}),
            named("Deployment", "dapr-system",
                  spec={"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}})]


def load(folder: str) -> list[Json]:
    return adapt_all(read(folder))


def provide_volumes(objects: list[Json]) -> None:
    """Gives each claim a folder of the node. They are local volumes, because only those get the pod's group."""
    claims = {claim["metadata"]["name"]: claim["spec"] for claim in objects if claim["kind"] == "PersistentVolumeClaim"}
    for workload in (workload for workload in objects if workload["kind"] == "StatefulSet"):
        first = workload["spec"]["ordinals"]["start"]
        claims |= {f"{claim['metadata']['name']}-{workload['metadata']['name']}-{first + index}": claim["spec"]
                   for claim in workload["spec"]["volumeClaimTemplates"] for index in range(workload["spec"]["replicas"])}
    volumes = []
    for name in claims.keys() - {volume["metadata"]["name"] for volume in get("persistentvolumes")["items"]}:
        folder = Path(tempfile.mkdtemp(prefix=f"{name}-", dir=os.environ["CLUSTER"]))
        if name == "models":
            shutil.copytree(STAGE / "models", folder, dirs_exist_ok=True)
        folder.chmod(0o755)
        volumes.append(named("PersistentVolume", name, spec={
            "capacity": claims[name]["resources"]["requests"], "accessModes": claims[name]["accessModes"], "local": {"path": str(folder)},
            "claimRef": {"namespace": "default", "name": name},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname",
                                                                                       "operator": "Exists"}]}]}}}))
    if volumes:
        apply(volumes)


def post_render() -> None:
    """Helm's post-renderer: it gets the chart's objects, and gives back those that run here."""
    objects = adapt_all(parse("--filename=-", given=sys.stdin.read()))
    provide_volumes(objects)
    print("\n---\n".join(map(json.dumps, objects)))


if __name__ == "__main__":
    post_render()
