"""Runs each query of the Grafana dashboard in a real Prometheus, which scrapes a peer that does some work."""

import json
import subprocess
from urllib.parse import urlencode

from support import ROOT, http
from support.peers import Peer, as_arguments, free_address
from support.waiting import until

DASHBOARD = json.loads((ROOT / "helm/grapevine/monitoring/dashboard.json").read_text())
QUERIES = {(panel["title"], it["refId"]): it["expr"] for panel in DASHBOARD["panels"] for it in panel["targets"]}
SETTINGS = {
    "access.open": True,
    "network.mdns": False,
    "llm.enabled": False,
    "worker.work-types": "broken,echo,slow",
    "process.commands.broken.arguments": "false",
    "process.commands.slow.arguments": "sleep,600",
    "process.commands.slow.concurrency": 1,
}


def ask(port, query):
    query = query.replace("$instance", ".*").replace("$__rate_interval", "1m")
    status, answer = http.call(port, "GET", "/api/v1/query?" + urlencode({"query": query}))
    assert status == 200, (query, answer)
    return [it for it in answer["data"]["result"] if it["value"][1] != "NaN"]


def start_prometheus(folder, port, peer):
    targets = [{"targets": [f"127.0.0.1:{peer.port}"]}]
    scrape = {"job_name": "grapevine", "metrics_path": "/actuator/prometheus", "static_configs": targets}
    (folder / "prometheus.yml").write_text(
        json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [scrape]})
    )
    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=series", f"--web.listen-address=127.0.0.1:{port}"]
    return subprocess.Popen(["prometheus", *options], cwd=folder)


def test_each_query_of_the_dashboard_has_data(tmp_path):
    port, empty = http.free_port(), dict(QUERIES)

    def all_have_data():
        for job in {"type": "echo", "payload": 1}, {"type": "broken", "payload": 1, "maxAttempts": 1}, {}:
            http.call(peer.port, "POST", "jobs", job, {"Prefer": "wait=5"})
        for name in [name for name, query in empty.items() if ask(port, query)]:
            del empty[name]
        print("Without data:", list(empty))
        return not empty

    settings = as_arguments(SETTINGS | {"network.listen": free_address()})
    with Peer(tmp_path / "peer", settings) as peer, start_prometheus(tmp_path, port, peer) as prometheus:
        try:
            until("Prometheus is ready", lambda: http.exchange(port, "GET", "/-/ready")[0] == 200)
            until("The peer is ready", lambda: http.call(peer.port, "GET", "/actuator/health/readiness")[0] == 200)
            assert http.call(peer.port, "POST", "jobs/bulk", {"jobs": [{"type": "slow", "payload": 1}] * 10})[0] == 202
            until("Each query has data", all_have_data, pause=1)
            for query in [query for (title, _), query in QUERIES.items() if title == "Queues"]:
                assert {it["metric"]["type"] for it in ask(port, query)} == {"broken", "echo", "slow"}, query
        finally:
            prometheus.kill()
