"""The program of a run: it makes the calls in one file, and appends their outcomes to another.

Any Python 3 must be able to read this file, so that it can say that it is the wrong one.
"""

import linecache
import os
import pickle
import socket
import struct
import sys
import time
import traceback

#: After this long no further call begins. The executor gives the rest to the next free machine.
SECONDS_MAX = 10


def main(folder):
    with open(os.path.join(folder, "calls"), "rb") as file:
        version, roots, calls = pickle.load(file)
    if version != sys.version_info[:2]:
        sys.exit(
            "{} has Python {}.{}, and the calls need {}.{}. Choose another one with python= or image=.".format(
                socket.gethostname(), *(sys.version_info[:2] + version)
            )
        )
    roots = {here: os.path.abspath(there) for here, there in roots.items()}
    # cloudpickle must be the sender's version, so its folder comes before the installed packages.
    sys.path[:1] = [*roots.values(), os.path.join(folder, "lib")]
    import cloudpickle

    functions = {}
    started = time.monotonic()
    with open(os.path.join(folder, "outcomes"), "wb") as outcomes:
        for function, arguments in calls:
            began = time.monotonic()
            try:
                if function not in functions:
                    functions[function] = pickle.loads(function)
                args, kwargs = pickle.loads(arguments)
                began = time.monotonic()
                value, trace = cloudpickle.dumps(functions[function](*args, **kwargs)), None
            except BaseException as error:
                trace = format_error(error, roots)
                try:
                    value = cloudpickle.dumps(error)
                except Exception:
                    value = b""
            outcome = pickle.dumps((value, trace, time.monotonic() - began))
            outcomes.write(struct.pack(">Q", len(outcome)))
            outcomes.write(outcome)
            # The next call may end the process.
            outcomes.flush()
            if time.monotonic() - started > SECONDS_MAX:
                break


def format_error(error, roots):
    """Functions of the script name their file by the sender's path. Its lines are here under another one."""
    for frame, _ in traceback.walk_tb(error.__traceback__):
        name = frame.f_code.co_filename
        for here, there in roots.items():
            if name.startswith(here + os.sep):
                linecache.cache[name] = (0, None, linecache.getlines(there + name[len(here) :]), name)
    return "".join(traceback.format_exception(type(error), error, error.__traceback__.tb_next))


if __name__ == "__main__":
    main(os.path.abspath(".grapevine"))
