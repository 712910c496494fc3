"""Measures one group of figures, and compares it with its budgets or records it."""
import os
from collections.abc import Callable

from lib import SANITIZED, check, done, skip

from .comparison import RECORDED, Budgets, Figures, compare
from .executable import build_name


def verify(group: str, measure: Callable[[], Figures]) -> None:
    if SANITIZED:
        skip("a sanitizer changes instructions and memory")
    budgets, build = Budgets.load(), build_name()
    if os.environ.get("BUDGETS") == "record":
        if build != budgets.build:
            budgets = Budgets(build, {})
        budgets.groups[group] = measure()
        budgets.save()
        print(f"recorded {group} for {build} in {RECORDED}")
        return
    if build != budgets.build:
        skip(f"the budgets are for {budgets.build}, not for {build}")
    for verdict in compare(measure(), budgets.groups.get(group, {})):
        check(verdict.passed, verdict.text)
    done()
