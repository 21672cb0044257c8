"""Takes the tutorial's picture of one document in the web UI. It needs Chromium with its driver."""

import base64
import json
from pathlib import Path

from application import users
from application.deployment import Deployment
from support.namespaces import sh
from support.waiting import until

PAGES = 24


def take(file):
    deployment = Deployment()
    deployment.start()
    site = deployment.sites[0]
    for _ in range(3):  # The first documents warm the peers up.
        document = users.convert([site], Path("scans/0.pdf"))
    assert len(set(document.machines)) == len(deployment.workers), document.machines

    def driver(path, **body):
        post = "--data-binary @-" if body else ""
        line = f'curl -sS --fail-with-body --noproxy "*" {post} 127.0.0.1:9515/{path}'
        return json.loads(sh(line, site.name, json.dumps(body)))["value"]

    def shows(condition):
        until(condition, lambda: driver(f"{session}/execute/sync", script=f"return !!({condition})", args=[]))

    site.launch("env", "TMPDIR=/tmp", "chromedriver", "--port=9515")
    until("the driver starts", lambda: driver("status"))
    screen = {"width": 1100, "height": 1000, "pixelRatio": 2, "mobile": False, "touch": False}
    chrome = {"args": ["--headless", "--no-sandbox", "--hide-scrollbars"], "mobileEmulation": {"deviceMetrics": screen}}
    session = "session/" + driver("session", capabilities={"alwaysMatch": {"goog:chromeOptions": chrome}})["sessionId"]
    driver(f"{session}/url", url="http://127.0.0.1:8080/" + site.call("session/links", {})["fragment"])
    shows("document.querySelector('.view h1')")
    driver(f"{session}/url", url=f"http://127.0.0.1:8080/#/jobs/{document.job}")
    shows("document.querySelector('.child-timeline canvas')")
    driver(f"{session}/execute/async", script="setTimeout(arguments[0], 3000)", args=[])  # The canvas is drawn later.
    bottom = "return document.querySelector('.child-timeline').getBoundingClientRect().bottom"
    height = driver(f"{session}/execute/sync", script=bottom, args=[]) + 8
    clip = {"x": 0, "y": 0, "width": screen["width"], "height": height, "scale": 1}
    shot = driver(f"{session}/goog/cdp/execute", cmd="Page.captureScreenshot", params={"clip": clip})
    Path(file).write_bytes(base64.b64decode(shot["data"]))
