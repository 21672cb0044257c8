#!/usr/bin/env python3
"""Draws the README's picture from the results that makespan.py, distance.py and dataflow.py have left in target."""

import json
import statistics
from pathlib import Path

import figures

PANELS = [
    ("makespan", "unequal", "Unequal workers: 120 jobs on three machines"),
    ("distance", "videos", "A far worker: five jobs with 30 MB in and 6 MB out"),
    ("dataflow", "pipeline", "A split file: 30 MB in twenty parts"),
    ("dataflow", "shared", "A shared file: forty jobs read the same 50 MB"),
]


def beside_best_rival(runs):
    rival = min(runs.keys() - {"Grapevine"}, key=lambda name: statistics.median(runs[name]))
    return {"Grapevine": runs["Grapevine"], rival.partition(",")[0]: runs[rival]}


def main():
    figure, axes = figures.subplots(2, 2, (9.5, 2.7))
    for axis, (benchmark, scenario, title) in zip(axes, PANELS, strict=True):
        results = json.loads(Path(f"target/{benchmark}.json").read_text())
        figures.draw_medians(axis, title, beside_best_rival(results[scenario]))
    figure.suptitle("Seconds on simulated machines and links, median and range of three runs (less is better)")
    figures.save(figure, "docs/images/speed.svg")


if __name__ == "__main__":
    main()
