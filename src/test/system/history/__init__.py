"""Checks Grapevine's guarantees from outside while its processes and its database fail, in the manner of Jepsen.

    cluster      PostgreSQL, two requesters, two workers, and an endpoint that sees each run and each webhook
    workload     clients that submit, cancel and retry a random mix of jobs, and an operator who pauses a queue
    files        the files that some of these jobs carry
    duplicates   the delays that make two uploads of one file race with retention
    faults       kills, freezes, cut connections, workers that are unable to work, and rolling upgrades
    events       the record of all this, which is called the history
    invariants   the promises of the documentation, as functions of a history

With --bucket, the requesters keep their files in SeaweedFS, which is slow, hangs and restarts.

test_history puts them together. test_invariants shows that each invariant rejects a history that breaks it.
"""
