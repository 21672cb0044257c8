"""Tests the features of the queue in combination, by comparing real peers with a model of the documentation.

    rules      the model: what the documentation promises, as a program without input or output
    stories    random stories, which are lists of operations, and the shrinking of one that has failed
    endpoint   the handler of all work types, whose attempts stay open until the test answers them
    cluster    the peers and their store
    driver     sends the operations of one story to the peers, and records what it sees
    player     plays a story, and compares the peers with the model after each operation
    storms     lets several clients act at once, which the model cannot follow
    audit      ends a story or a storm, and checks the invariants that hold whatever the timing was
    tester     runs many stories or storms side by side

test_model runs random stories and storms. test_cases has fixed stories, most of them for faults that were once found.

A story depends only on its seed, so `--seed=7 --stories=1` plays it again. A story that fails is shrunk and printed as
JSON, which `--replay=FILE` plays. To change a rule of the queue, change the model first.
"""
