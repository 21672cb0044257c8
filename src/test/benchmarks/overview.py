#!/usr/bin/env python3
"""Draws the README's picture from the results that the benchmarks in PANELS have left in target."""

import json
import statistics
from pathlib import Path

import figures

PANELS = [
    ("makespan", "unequal", "Unequal workers: 120 jobs on three machines"),
    ("distance", "short", "A far worker that has just started: 320 short jobs"),
    ("distance", "videos", "A far worker: five jobs with 30 MB in and 6 MB out"),
    ("dataflow-far", "shared", "A far worker: forty jobs share a file of 50 MB"),
    ("folder", "far", "A folder for a far worker: 60 files of 200 KB"),
    ("folder", "near", "The same folder on a fast link"),
    ("dataflow-far", "pipeline", "A split file for a far worker: 30 MB in twenty parts"),
    ("dataflow-near", "pipeline", "A split file on a fast link: 400 MB in twenty parts"),
]


def beside_best_rival(runs):
    rival = min(runs.keys() - {"Grapevine"}, key=lambda name: statistics.median(runs[name]))
    return {"Grapevine": runs["Grapevine"], rival.partition(",")[0]: runs[rival]}


def main():
    figure, axes = figures.subplots(4, 2, (9.5, 5))
    for axis, (benchmark, scenario, title) in zip(axes, PANELS, strict=True):
        results = json.loads(Path(f"target/{benchmark}.json").read_text())
        figures.draw_medians(axis, title, beside_best_rival(results[scenario]))
    figure.suptitle("Seconds on simulated machines and links, median and range of three runs (less is better)")
    figures.save(figure, "docs/images/speed.svg")


if __name__ == "__main__":
    main()
