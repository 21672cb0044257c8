"""The work type inference on real model servers: a requester, a worker with Ollama, and a worker with llama.cpp.

--model-servers names a program that starts and stops servers of a small model: "PROGRAM start PORT NAME..." (Ollama),
"PROGRAM fast PORT NAME..." (llama.cpp) and "PROGRAM stop PORT". Each NAME is a name of the model.
"""

import contextlib
import json
import socket
import socketserver
import subprocess
import threading
import urllib.request

import pytest

from support.http import call, free_port
from support.peers import Peer, as_arguments, free_address
from support.waiting import PATIENCE, spawn, until

# Each worker has the model "shared", and one that is named after the worker.
WORKERS = {"ollama": "start", "llama-cpp": "fast"}


class Relay(socketserver.ThreadingTCPServer):
    """Stands before a model server and counts its prompts. It can fail as that server would in a crash."""

    daemon_threads = True

    def __init__(self, target, crash):
        super().__init__(("127.0.0.1", 0), None)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.target, self.crash, self.prompts = target, crash, 0
        spawn(self.serve_forever)

    def finish_request(self, client, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            spawn(self.copy, server, client)
            self.copy(client, server)

    def copy(self, source, target):
        with contextlib.suppress(OSError):
            while piece := source.recv(65536):
                if piece.startswith(b"POST /v1/"):
                    self.prompts += 1
                    if self.crash.is_set():
                        self.crash.clear()
                        break
                target.sendall(piece)
        for end in source, target:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Network:
    """The three peers. If `crash` is set, the connection of the next prompt breaks."""

    def __init__(self, stack, folder, program):
        def start(name, settings):
            common = {"name": name, "access.open": True, "network.open": True, "network.mdns": False}
            return stack.enter_context(Peer(folder / name, ["serve", *as_arguments(common | settings)]))

        self.relays, self.crash, address = {}, threading.Event(), free_address()
        self.port = start("requester", {"roles": "requester", "network.listen": address}).port
        worker = {"roles": "worker", "network.bootstrap": address, "llm.enabled": True}
        for name, kind in WORKERS.items():
            port = free_port()
            stack.callback(subprocess.run, [program, "stop", str(port)])
            subprocess.run([program, kind, str(port), "shared", f"only-{name}"], check=True)
            relay = self.relays[name] = stack.enter_context(Relay(port, self.crash))
            start(name, worker | {"network.listen": free_address(), "inference.servers": relay.url})
        until("both workers are known", lambda: len(self.get("workers").get("items", [])) >= len(WORKERS))

    def get(self, path):
        return call(self.port, "GET", path)[1]

    def submit(self, path, **body):
        """Returns the job or batch once it has ended."""
        status, answer = call(self.port, "POST", path, {"type": "inference", **body})
        assert status == 202, answer
        until("the work has ended", lambda: self.get(f"jobs/{answer['id']}").get("finishedAt"))
        return self.get(f"jobs/{answer['id']}")

    def answers(self, prompts):
        """Runs the prompts as a batch, and returns the texts of the answers."""
        batch = self.submit("batches", items=prompts)
        assert batch["status"] == "SUCCEEDED", batch
        url = f"http://127.0.0.1:{self.port}/api/v1/batches/{batch['id']}/results"
        with urllib.request.urlopen(url, timeout=PATIENCE) as lines:
            return [text_of(json.loads(line)["result"]) for line in lines]

    def prompts(self):
        return {name: relay.prompts for name, relay in self.relays.items()}


def prompt(model, content="What is the capital of France?"):
    body = {"model": model, "messages": [{"role": "user", "content": content}], "temperature": 0, "max_tokens": 20}
    return {"url": "/v1/chat/completions", "body": body}


def text_of(completion):
    return completion["choices"][0]["message"]["content"]


@pytest.fixture(scope="module")
def shared_network(options, tmp_path_factory):
    if not options.model_servers:
        pytest.skip("These tests need --model-servers.")
    with contextlib.ExitStack() as stack:
        yield Network(stack, tmp_path_factory.mktemp("models"), options.model_servers)


@pytest.fixture
def network(shared_network):
    for relay in shared_network.relays.values():
        relay.prompts = 0
    return shared_network


def test_each_prompt_of_a_batch_goes_to_the_worker_with_its_model(network):
    answers = network.answers([prompt("only-ollama")] * 3 + [prompt("only-llama-cpp")] * 2)

    assert ["Paris" in answer for answer in answers] == [True] * 5
    assert network.prompts() == {"ollama": 3, "llama-cpp": 2}


def test_batch_of_prompts_uses_all_workers_with_the_model(network):
    answers = network.answers([prompt("shared")] * 20)

    assert ["Paris" in answer for answer in answers] == [True] * 20
    assert all(network.prompts().values())


@pytest.mark.parametrize("worker", WORKERS)
def test_embedding_comes_from_the_worker_with_the_model(network, worker):
    body = {"model": f"only-{worker}", "input": "Paris"}

    job = network.submit("jobs", payload={"url": "/v1/embeddings", "body": body})

    assert (job["status"], job["workerName"]) == ("SUCCEEDED", worker)
    assert network.get(f"jobs/{job['id']}/result")["data"][0]["embedding"]


def test_picture_at_a_remote_url_never_reaches_a_server(network):
    picture = {"type": "image_url", "image_url": {"url": "http://127.0.0.1/private.png"}}

    job = network.submit("jobs", payload=prompt("shared", [picture]))

    assert job["status"] == "FAILED"
    assert "data: URLs" in job["failure"]["detail"]
    assert not any(network.prompts().values())


def test_prompt_moves_to_the_other_worker_when_its_server_fails(network):
    network.crash.set()

    job = network.submit("jobs", payload=prompt("shared"))

    assert "Paris" in text_of(job["result"]["json"])
    assert network.prompts() == {"ollama": 1, "llama-cpp": 1}
