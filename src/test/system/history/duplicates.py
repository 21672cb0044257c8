"""Delays requests to the bucket, so that retention deletes a spare copy of a file while a job reads it.

Random delays rarely hit that moment on a busy machine. So the first upload of a file waits for the second to begin,
the second waits until a job reads the first copy, and that read waits until retention has deleted one of the two.
Every wait has a limit below the timeouts of a requester, which therefore sees nothing but a slow link.
"""

import collections
import re
import time

from support.waiting import wait_for

# No other file has such a size, so the length of an upload tells which file it is a copy of.
SIZES = range(140_000, 290_000)


class DuplicateRace:
    def __init__(self):
        self.paths_by_size = collections.defaultdict(list)
        self.copies_by_path = {}
        self.first_read_at = {}
        self.deleted = set()

    def delay(self, method, path, head):
        length = re.search(rb"(?i)content-length: (\d+)", head)
        if method == b"PUT" and length and int(length[1]) in SIZES:
            copies = self.copies_by_path[path] = self.paths_by_size[length[1]]
            copies.append(path)
            if copies.index(path) == 0:
                wait_for(lambda: len(copies) > 1, 4, pause=0.2)
            else:
                wait_for(lambda: copies[0] in self.first_read_at, 15, pause=0.2)
        elif method == b"GET" and (copies := self.copies_by_path.get(path)) and path == copies[0]:
            left = self.first_read_at.setdefault(path, time.monotonic()) + 12 - time.monotonic()
            if left > 0 and len(copies) > 1 and wait_for(lambda: self.deleted.intersection(copies), left, pause=0.2):
                time.sleep(0.5)  # The deletion is still on its way to the server.
        elif method == b"DELETE":
            self.deleted.add(path)
