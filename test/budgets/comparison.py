"""The file of budgets, and how measured figures are compared with it."""
import json
from dataclasses import dataclass
from pathlib import Path

RECORDED = Path(__file__).with_name("recorded.json")
MOST_EXCESS_PERCENT = 5
# A gain that is not recorded could be lost again unnoticed.
MOST_GAIN_PERCENT = 10
# Pools start further threads if jobs happen to overlap.
THREADS_BY_CHANCE = 2

Figures = dict[str, float]


@dataclass
class Budgets:
    build: str
    groups: dict[str, Figures]

    @staticmethod
    def load(path: Path = RECORDED) -> "Budgets":
        return Budgets(**json.loads(path.read_text()))

    def save(self, path: Path = RECORDED) -> None:
        path.write_text(json.dumps(vars(self), indent=2, sort_keys=True) + "\n")


@dataclass
class Verdict:
    passed: bool
    text: str


def judge(name: str, measured: float | None, budget: float | None) -> Verdict:
    if budget is None:
        return Verdict(False, f"{name} has no budget: run make budgets-record")
    if measured is None:
        return Verdict(False, f"{name} has a budget but was not measured: run make budgets-record")
    text = f"{name}: {measured:,} for a budget of {budget:,}"
    if budget:
        text += f" ({(measured / budget - 1) * 100:+.1f} %)"
    if name.endswith("_threads") and abs(measured - budget) <= THREADS_BY_CHANCE:
        return Verdict(True, text)
    if measured * 100 > budget * (100 + MOST_EXCESS_PERCENT):
        return Verdict(False, f"{text} is more than {MOST_EXCESS_PERCENT} % too high: see test/budgets/README.md")
    if measured * 100 < budget * (100 - MOST_GAIN_PERCENT):
        return Verdict(False, f"{text} is more than {MOST_GAIN_PERCENT} % lower: run make budgets-record to keep the gain")
    return Verdict(True, text)


def compare(measured: Figures, budgets: Figures) -> list[Verdict]:
    return [judge(name, measured.get(name), budgets.get(name)) for name in sorted(measured.keys() | budgets.keys())]
