"""How the benchmarks repeat their measurements, and how they print and draw them."""

import statistics

RUNS = 3
PURPLE, GREY = "#8250df", "#8c959f"


def number(value):
    return f"{value:.1f}" if value < 100 else f"{value:.0f}"


def median_and_range(runs):
    median = number(statistics.median(runs))
    return f"{median} ({number(min(runs))}–{number(max(runs))})" if len(runs) > 1 else median


def print_row(*cells):
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def print_header(*titles):
    print_row(*titles)
    print("|---" * len(titles) + "|", flush=True)


def subplots(rows, columns, size, **options):
    """Returns a figure and its axes for horizontal bars. Its white background keeps it legible on a dark page."""
    from matplotlib import pyplot

    pyplot.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "grapevine", "font.family": "sans-serif"})
    figure, axes = pyplot.subplots(rows, columns, figsize=size, layout="constrained", squeeze=False, **options)
    figure.set_layout_engine("constrained", w_pad=0.1, h_pad=0.08)
    for axis in axes.flat:
        axis.set_xticks([])
        axis.tick_params(left=False)
        axis.spines[:].set_visible(False)
        axis.yaxis.set_inverted(True)
    return figure, list(axes.flat)


def colours(systems):
    return [PURPLE if name.startswith("Grapevine") else GREY for name in systems]


def draw_medians(axis, title, runs_by_system):
    medians = [statistics.median(runs) for runs in runs_by_system.values()]
    bars = axis.barh(list(runs_by_system), medians, color=colours(runs_by_system))
    axis.bar_label(bars, list(map(median_and_range, runs_by_system.values())), padding=3)
    axis.set_title(title, loc="left", fontsize=10)
    axis.set_xlim(0, 1.5 * max(medians))


def save(figure, file):
    figure.savefig(file, metadata={"Creator": None, "Date": None} if file.endswith(".svg") else None)
