"""Turns a seed into a sequence. A sequence also has a text form, so that it can be shortened by hand and kept as a test."""
import random
from dataclasses import dataclass

CLASSES = ("synchronous", "replicated", "synchronous", "local-path")
PREFERENCES = ("restore", "restore", "accept", "accept", "schedule")
ROLES = ("first", "second", "third")
FAULTS = {"stale-machine": 4, "lost-disk": 2, "lost-storage": 2, "flipped-bit": 3, "emptied-image": 2, "emptied-key": 1, "full-disk": 2, "damaged-bucket": 1}
ACTIONS = ("restore-snapshot", "restore-backup", "back-up", "replace", "drain", "upgrade", "roll-back", "remedy")


@dataclass(frozen=True)
class Sequence:
    storage_class: str
    topology: str  # "servers" or "agents"
    preference: str  # "restore", "schedule" or "accept", for messages that offer both.
    rounds: list[list[str]]  # Each step is NAME:ROLE.

    def __str__(self) -> str:
        return " / ".join(map(" ".join, [[self.storage_class, self.topology, self.preference], *self.rounds]))


def parse(text: str) -> Sequence:
    (storage_class, topology, preference), *rounds = (part.split() for part in text.split("/"))
    return Sequence(storage_class, topology, preference, rounds)


def generate(seed: int) -> Sequence:
    chance = random.Random(seed)
    storage_class, topology = CLASSES[seed % len(CLASSES)], chance.choice(("servers", "servers", "agents"))
    return Sequence(storage_class, topology, chance.choice(PREFERENCES), [_round(chance, storage_class) for _ in range(2)])


def _round(chance: random.Random, storage_class: str) -> list[str]:
    weights = FAULTS | ({"deleted-copy": 2} if storage_class == "synchronous" else {})
    roles = ROLES if storage_class == "synchronous" else ("first", "first", *ROLES)
    steps = []
    for _ in range(chance.randint(1, 3)):
        fault = chance.choices(list(weights), list(weights.values()))[0]
        if fault == "lost-disk":
            del weights[fault]  # A second one would lose the quorum for good.
        steps.append(f"{fault}:{chance.choice(roles)}")
    return [*steps, f"{chance.choice(ACTIONS)}:{chance.choice(roles)}"]
