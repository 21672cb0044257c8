"""A private S3 server, run from the program `weed` of SeaweedFS."""

import json
import subprocess
from urllib.parse import urlencode
from xml.etree import ElementTree

from support import http
from support.waiting import until

BUCKET = "files"
KEY, SECRET = "tests", "secret-for-tests"
JVM_CREDENTIALS = [f"-Daws.accessKeyId={KEY}", f"-Daws.secretAccessKey={SECRET}"]
IDENTITIES = [
    {"name": "peers", "actions": ["Admin"], "credentials": [{"accessKey": KEY, "secretKey": SECRET}]},
    {"name": "anonymous", "actions": ["Admin"]},  # This module does not sign its own requests.
]
OPTIONS = """
    -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=256
    -volume.max=32 -volume.minFreeSpace=0 -filer.localSocket=filer.sock
    -s3 -s3.config=s3.json -s3.localSocket=s3.sock -s3.port.iceberg=0
"""


class SeaweedFs:
    """A server with one bucket. It runs during its `with` block, and keeps its objects and ports across a restart."""

    def __init__(self, parent):
        self.folder = parent / "seaweedfs"
        self.folder.mkdir(mode=0o700)
        (self.folder / "s3.json").write_text(json.dumps({"identities": IDENTITIES}))
        self.port = http.free_port()
        self.command = ["weed", "-logtostderr", "server", *OPTIONS.split()]
        for part in "master", "volume", "filer", "s3":
            port = self.port if part == "s3" else http.free_port()
            self.command += [f"-{part}.port={port}", f"-{part}.port.grpc={http.free_port()}"]

    def start(self):
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(self.command, cwd=self.folder, stdout=log, stderr=log)

    def await_ready(self):
        """SeaweedFS creates the bucket at the first write."""
        until("SeaweedFS takes an object", lambda: http.exchange(self.port, "PUT", f"/{BUCKET}/ready", b"1")[0] == 200)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def keys(self, prefix):
        """Returns the first page of the keys with this prefix."""
        status, page = http.exchange(self.port, "GET", f"/{BUCKET}?{urlencode({'list-type': 2, 'prefix': prefix})}")
        assert status == 200, f"The bucket cannot be listed: {page}"
        return [key.text for key in ElementTree.fromstring(page).findall(".//{*}Key")]

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()
