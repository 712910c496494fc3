#!/usr/bin/env python3
"""Every command, flag, setting and API resource that an earlier release offered is still there."""
from pathlib import Path

from compatibility import interface
from compatibility.machines import CURRENT, start_hub
from lib import Lan, check, done

# Wrong results that were corrected: Kubernetes prints no age for these resources, and the two commands refuse the formats that they completed.
CORRECTED = {"resource networking.k8s.io/v1/ipaddresses": {"column=Age"}, "resource storage.k8s.io/v1/csistoragecapacities": {"column=Age"},
             "kubectl delete": {"output=json", "output=yaml"}, "kubectl explain": {"output=json", "output=yaml"}}

# A file may have only one name of a setting. The record of an earlier release has the former name alone.
ALIASES = {"image-differences": "image-deltas"}

lan = Lan()
command_line = interface.CommandLine(CURRENT)
current = command_line.settings() | command_line.kubectl()
current |= interface.api(lan.machine().run("server")) | interface.hub_api(start_hub(lan, CURRENT, interface.NO_REPOSITORY))
current_commands = command_line.commands()
known_switches = set()


def still_offered(command, facts):
    """Flags are given to the parser, because an old name may be kept as an alias that the help does not list."""
    offered = command_line.subcommands(command)
    if command in interface.NEVER_PROBED:
        return offered | command_line.listed_flags(command)
    flags = {fact for fact in facts if fact.startswith("-")}
    # All flags at once show that none is unknown, but not that a switch has begun to take a value.
    doubtful = {flag for flag in flags - known_switches if not flag.endswith("=")} if command_line.accepts(command, sorted(flags)) else flags
    refused = {flag for flag in doubtful if command_line.form_of(command, flag) != flag}
    known_switches.update(flag for flag in doubtful - refused if flag.startswith("--"))
    return offered | flags - refused


def file_values(recorded, command):
    """A value for each setting of the command that a configuration file may have."""
    values = {}
    for subject, facts in recorded.items():
        if subject.startswith(f"setting {command} ") and (name := subject.split()[2]) != "config":
            valid = [fact.partition("=")[2] for fact in sorted(facts) if fact.startswith(("choice=", "default="))]
            values[name] = valid[-1] if valid else "false" if "--" + name in recorded["skerry " + command] else "1"
    return {name: value for name, value in values.items() if ALIASES.get(name) not in values}


records = sorted(Path(__file__).with_name("data").glob("*-interface.json"))
check(len(records) >= 2, "the releases are recorded")
for path in records:
    release = path.name.split("-")[0]
    recorded = {subject: facts - CORRECTED.get(subject, set()) for subject, facts in interface.load(path).items()}
    commands = {"skerry " + command: still_offered(command, recorded["skerry " + command]) for command in current_commands if "skerry " + command in recorded}
    lost = interface.missing(recorded, current | commands)
    count = sum(map(len, recorded.values()))
    check(not lost, f"{release}: all {count} facts about {len(recorded)} commands, settings and resources hold" + "".join("\n        lost " + line for line in lost))
    for command in ("server", "agent", "hub"):
        if values := file_values(recorded, command):
            refusal = command_line.refusal_of_config_file(command, values)
            check(not refusal, f"{release}: {command} accepts a configuration file with all {len(values)} settings" + (refusal and ": " + refusal))
done()
