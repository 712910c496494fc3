#!/usr/bin/env python3
"""Which figures pass their budgets, and how a profile of callgrind is read."""
from budgets.callgrind import Counts, parse_profile
from budgets.comparison import Budgets, compare
from lib import check, done


def failed(measured, budgets):
    return [verdict.text for verdict in compare(measured, budgets) if not verdict.passed]


groups = Budgets.load().groups
check(sorted(groups) == ["idle", "ingress", "paths"] and all(groups.values()), "all groups have recorded budgets")
for group, budgets in groups.items():
    names = [name for name, budget in budgets.items() if budget and not name.endswith("_threads")]
    for factor, advice in ((1.04, None), (1.06, "too high"), (0.91, None), (0.89, "make budgets-record")):
        results = {name: failed({**budgets, name: budgets[name] * factor}, budgets) for name in names}
        if advice:
            check(all(len(texts) == 1 and texts[0].startswith(name + ":") and advice in texts[0] for name, texts in results.items()),
                  f"each figure of {group} fails alone at {factor:.0%} of its budget")
        else:
            check(not any(results.values()), f"each figure of {group} passes at {factor:.0%} of its budget")

check(not failed({"a": 105}, {"a": 100}), "an excess of exactly 5 % passes")
check(not failed({"a": 0}, {"a": 0}) and failed({"a": 0.1}, {"a": 0}), "a budget of zero allows only zero")
check(not failed({"a_threads": 10}, {"a_threads": 8}) and failed({"a_threads": 11}, {"a_threads": 8}), "two more threads pass, and three fail")
check(failed({"new": 1}, {}) and failed({}, {"old": 1}), "a figure without a budget fails, and so does a budget without a figure")

PROFILE = """events: Ir
summary: 1
fn=handle
0 50
cfn=_Znwm
calls=7 0
0 700
cfn=malloc_usable_size
calls=100 0
0 100
cfn=realloc
calls=2 0
0 150
fn=_Znwm
0 200
cfn=malloc
calls=5 0
0 500
totals: 1000
"""
check(parse_profile(PROFILE) == Counts(instructions=1000, allocations=9), "an allocation through operator new counts once")
done()
