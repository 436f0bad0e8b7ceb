"""Servers that take turns in three rounds, so that a machine whose speed drifts treats them alike."""
import statistics
import time
from collections.abc import Sequence

from .common import conditions, figure, processor_seconds

ROUNDS = 3
# A leader lends a lease only on rows that have not changed for two seconds.
QUIET_SECONDS = 2.5
SETTLE_WINDOW_SECONDS, SETTLE_SECONDS_MAX, BUSY_CORES = 0.2, 5, 0.15


def settle(pids: list[int]) -> None:
    """Waits until the processes have finished their background work, so that it does not slow the next server's turn."""
    deadline = time.monotonic() + SETTLE_SECONDS_MAX
    while time.monotonic() < deadline:
        before = processor_seconds(pids)
        time.sleep(SETTLE_WINDOW_SECONDS)
        if processor_seconds(pids) - before <= BUSY_CORES * SETTLE_WINDOW_SECONDS:
            return


def await_quiet(pids: list[int]) -> None:
    """Separates a load of reads from the writes that prepared it."""
    settle(pids)
    time.sleep(QUIET_SECONDS)


def ratio_of_rounds(name: str, values: Sequence[float], bases: Sequence[float], unit: str, at_least: float | None = None,
                    at_most: float | None = None) -> dict:
    """Returns the ratio of the medians. Its conditions give the ratio of each round."""
    value, base = statistics.median(values), statistics.median(bases)
    target, met = None, None
    if at_least is not None:
        target, met = f">={at_least}", value >= at_least * base
    if at_most is not None:
        target, met = f"<={at_most}", value <= at_most * base
    each = ", ".join(f"{one / other:.2f}" for one, other in zip(values, bases))
    return figure(name, value / base, "x", target, met, f"{value:.0f} and {base:.0f} {unit}; rounds {each}; {conditions()}")
