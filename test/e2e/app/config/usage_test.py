#!/usr/bin/env python3
"""Help, usage errors and the aliases of renamed commands, for every command of the executable."""
import subprocess

from lib import SKERRY, check, done, temp_dir

directory = temp_dir()
ENVIRONMENT = {"SKERRY_CONFIG_FILE": "/dev/null", "SKERRY_INSTANCE": "help", "SKERRY_DATA_DIR": directory + "/data",
               "SKERRY_RUN_DIR": directory + "/run", "SKERRY_WITNESS_DIR": directory + "/witness"}


def skerry(*argv):
    return subprocess.run([SKERRY, *argv], env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)


def completions(*argv):
    return [line.split("\t")[0] for line in skerry("__complete", *argv).stdout.splitlines()[:-1]]


def refused(line, code, text):
    result = skerry(*line.split())
    lines = result.stderr.splitlines()
    check(result.returncode == code and not result.stdout and len(lines) == 2 and text in lines[0] and "--help" in lines[1],
          f"`skerry {line}` exits with {code} and a short error: {result.returncode} {lines}")


commands = [command for command in completions("") if command != "kubectl"]
check(len(commands) > 25, "the commands are listed")
for command in commands:
    shown = skerry(command, "--help")
    check(shown.returncode == 0 and "\nUsage:\n  skerry " in shown.stdout, f"{command} has help")
    check(("--max-pods" in shown.stdout) == (command in ("server", "agent", "hub")), f"{command} shows node settings only if it uses them")
    if command in ("killall", "uninstall"):  # If the check were broken, these would act on the host.
        continue
    refused(f"{command} --hlep", 2, 'unknown flag --hlep (did you mean "--help"?)')
    if command != "upgrade":
        for name in completions(command, "")[:1]:
            refused(f"{command} {name[1]}{name[0]}{name[2:]}", 2 if command == "completion" else 1, f'(did you mean "{name}"?)')

refused("snapshto", 2, '(did you mean "snapshot"?)')
refused("ready --timout 1", 2, '(did you mean "timeout"?)')
refused("version --licences", 2, '(did you mean "licenses"?)')
refused(f"upgrade rollbak --data-dir {directory}/data", 1, '(did you mean "rollback"?)')
refused("rollout abort", 1, "expected `skerry rollout abort NAME`")
refused("hub plan", 2, "expected `skerry hub plan COMMIT`")
refused("ps extra", 2, 'unexpected argument "extra"')
check(all(flag in skerry("help", "snapshot").stdout for flag in ("--new-identity", "--snapshot-dir")), "help shows a command's flags and settings")

for new, old in (("replace", "swap"), ("local-changes", "on-site")):
    check(new in commands and old in commands and skerry(new, "--help").stdout == skerry(old, "--help").stdout, f"{old} is an alias of {new}")
check({"rollback", "back"} <= set(completions("upgrade", "")), "both names of a subcommand are completed")
check({"--max-size", "--room"} <= set(completions("swap", "-")), "both names of a flag are completed")
check("enable" in completions("swap", "--room", "1Gi", ""), "the value of an alias is not taken for a subcommand")
done()
