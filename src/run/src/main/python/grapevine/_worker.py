"""The script that a worker's job runs. Its argument is the version of Python that the caller has, such as 3.13.

Any Python 3 must be able to read this file, so that it can say that it is the wrong one.
"""

import os
import sys


def main() -> None:
    version = ".".join(map(str, sys.version_info[:2]))
    if version != sys.argv[1]:
        advice = ". Choose another one with python= or image=."
        sys.exit("This machine has Python " + version + ", and the calls need " + sys.argv[1] + advice)
    # This package and cloudpickle must be the caller's versions, so their folder comes before the installed packages.
    package = os.path.dirname(os.path.abspath(__file__))
    sys.path[:] = [os.path.dirname(package)] + [entry for entry in sys.path if entry != package]
    del sys.argv[1:]

    from grapevine._channel import listen
    from grapevine._supervisor import Supervisor

    # Once glibc has freed a block of this size, it reuses smaller ones. That halves the page faults of a transfer.
    bytes(16 << 20)
    Supervisor(listen(), os.environ.get("GRAPEVINE_WANTED")).serve()


if __name__ == "__main__":
    main()
