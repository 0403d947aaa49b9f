"""Any router of a fleet gives the same service. The mesh has its usual settings here, so answers are not compared with references."""
import json
import re
import secrets
import time
from concurrent.futures import ThreadPoolExecutor

import deployment
import hub
from deployment import api_key, call, demand, mesh, read, record_of, refresh_volumes, resize
from node import DEADLINE, Json, apply, expect, get, kubectl, named, pods, restart, settle, until
from streams import MODEL, SUM, Answer, question

CHAT = "/v1/chat/completions"
DOOR_PORT = 8098


def expect_sum(model: str = "arithmetic", url: str = "") -> Json:
    answer = read(CHAT, SUM | {"model": model}, url)
    expect("17 + 25 = 42" in answer["choices"][0]["message"]["content"], f"The sum is wrong: {answer}")
    return answer


def new_guest() -> str:
    """Returns the name of a new key, once every router takes it."""
    name = f"guest-{secrets.token_hex(2)}"
    deployment.add_api_key(name, "user")
    deployment.publish_api_keys()
    refresh_volumes("router")
    for router in pods("router"):
        until(f"{router.name} takes the new key", lambda: call("/mesh/demand", url=router.url, key=api_key(name)).status == 200)
    return name


def deploy() -> None:
    """witnesses, stores and one router start, without a worker"""
    deployment.deploy_fleets({"HF_ENDPOINT": hub.URL})


def records() -> None:
    """records, `mesh why` and stored responses are the same at every router"""
    first, second = resize(routers=2, workers=1)
    answer = Answer(question(0), first.url).fetch().whole()
    stored = read("/v1/responses", {"model": SUM["model"], "input": "What is 17 + 25?", "temperature": 0}, first.url)
    record_of(answer.id, second.url)
    expect(MODEL in (said := mesh("why", answer.id, "--json", url=second.url)), f"`mesh why` at {second.name} says: {said}")
    expect(read(f"/v1/responses/{stored['id']}", url=second.url)["output"] == stored["output"], f"{second.name} has another response.")


def keys() -> None:
    """a new key works at every router, its memory is found there by nobody else, and a vote revokes it"""
    first, second = resize(routers=2, workers=1)
    name = new_guest()
    asked = "Which port does the billing service listen on?"
    chat = {"model": "smollm2", "max_tokens": 4, "messages": [{"role": "user", "content": asked}]}
    answer = json.loads(call(CHAT, chat, first.url, api_key(name)).text)
    correction = {"completion_id": answer["id"], "prompt": asked, "correction": "The billing service listens on port 8186."}
    stored = call("/mesh/feedback", correction, second.url, api_key(name))
    expect(memory := stored.headers["x-mesh-memory"], f"The correction got {stored.status}: {stored.text}")
    until(f"{first.name} lists the memory", lambda: memory in call("/mesh/memories", url=first.url, key=api_key(name)).text)
    for router in (first, second):
        expect(call(CHAT, chat, router.url, api_key(name)).headers["x-mesh-memories"] == memory, f"{router.name} did not use the memory.")
        expect(not call(CHAT, chat, router.url).headers["x-mesh-memories"], f"{router.name} gave the memory to another key.")
    deployment.vote("propose", "revoke-api-key", name, "--why", "a test")
    for router in (first, second):
        until(f"{router.name} refuses the key", lambda: call("/v1/models", url=router.url, key=api_key(name)).status in (401, 403))


def next_turn() -> None:
    """with two workers, a next turn finds its cache through another router, also through one that has just started"""
    def turn(chat: list[Json], text: str, url: str) -> Json:
        chat.append({"role": "user", "content": text})
        answer = read(CHAT, {"model": "smollm2", "temperature": 0, "max_tokens": 2, "messages": chat}, url)
        chat.append({"role": "assistant", "content": answer["choices"][0]["message"]["content"]})
        return answer

    def worker_of(answer: Json) -> str:
        return re.findall(r"smollm2\.[0-9a-f]{8}", record_of(answer["id"]))[0]

    first, second = known = resize(routers=2, workers=2)
    # A router that always took the same worker would find the caches of only one.
    chats: dict[str, tuple[list[Json], Json]] = {}
    end = time.monotonic() + DEADLINE
    while len(chats) < 2:
        expect(time.monotonic() < end, f"Only {list(chats)} has answered.")
        begun: list[list[Json]] = [[] for _ in range(4)]
        with ThreadPoolExecutor(len(begun)) as clients:
            answers = clients.map(lambda chat: turn(chat, f"{secrets.token_hex(150)} is my code. Say hello.", first.url), begun)
            chats = {worker_of(answer): (chat, answer) for chat, answer in zip(begun, answers, strict=True)}
    (late,) = (router for router in resize(routers=3) if router not in known)
    for router in (late, second):
        for worker, (chat, before) in chats.items():
            answer = turn(chat, "Go on.", router.url)
            expect(answer["usage"]["prompt_tokens_details"]["cached_tokens"] >= before["usage"]["prompt_tokens"],
                   f"{router.name} missed the cache of {worker}, and asked {worker_of(answer)}: {answer['usage']}")


def door() -> None:
    """a machine joins, and its door works through routers that start later, and wakes the fleet"""
    apply([named("ConfigMap", "gateway", data={"Mesh__Gateway__Host": get("service/gateway")["spec"]["clusterIP"]})])
    kubectl("delete", "pod", "worker-1")
    settle("statefulset/worker")
    resize(routers=2, workers=1)
    name, url = f"laptop-{secrets.token_hex(2)}", f"http://127.0.0.1:{DOOR_PORT}"
    token = mesh("invite", "--name", name, "--may-ask", "--as", "ann")
    with deployment.joined(token, name, DOOR_PORT):
        until("the door lists the models", lambda: deployment.lists_models(url))
        record_of(expect_sum(url=url)["id"])
        kubectl("scale", "deployment/gpu", "--replicas=0")
        restart("deployment/router")
        for router in resize(workers=0):
            until(f"{router.name} lists the machine's model", lambda: call(f"/v1/models/{name}", url=router.url).status == 200)
            expect_sum(name, router.url)
        waiting = Answer(question(0), url).begin()
        until("the door's request counts", lambda: demand()["requests"] or waiting.ended.is_set())
        resize(workers=1)
        waiting.whole()
        mesh("revoke", name, "--reason", "a test", "--as", "ann")
        for router in pods("router"):
            until(f"{router.name} drops the machine", lambda: call(f"/v1/models/{name}", url=router.url).status == 404)


def canary() -> None:
    """the checks wake the fleet and outlive a router, and a canary admits a model of the hub, which a worker without the volume downloads"""
    leaving, _ = resize(routers=2, workers=0)
    name = f"sums-{secrets.token_hex(2)}"
    with hub.serving("arithmetic.gguf") as readers:
        proposal = deployment.approved("propose", "admit-expert", name, "--model", f"hf:lab/{name}/{hub.FILE}")
        until("the checks ask for a worker", lambda: demand()["requests"])
        kubectl("delete", "pod", leaving.name, "--wait=false")
        resize(routers=2, workers=1)
        deployment.await_promotion(proposal)
        for router in pods("router"):
            expect_sum(name, router.url)
        expect(pods("gpu")[0].address not in readers, "The worker downloaded a file that the shared volume has.")
        kubectl("set", "env", "deployment/gpu", "HF_HOME=/data/hub")
        try:
            settle("deployment/gpu")
            expect_sum(name)
            expect(pods("gpu")[0].address in readers, "The worker did not download the model.")
        finally:
            kubectl("set", "env", "deployment/gpu", "HF_HOME-")


STEPS = [deploy, records, keys, next_turn, door, canary]
