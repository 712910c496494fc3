#!/usr/bin/env python3
"""Reads generated YAML with `skerry kubectl` and with kubectl 1.36, and compares the objects and the refusals.

SEED and COUNT choose other files. A file that differs is printed with its seed.
"""
import json
import os
import re
import subprocess
from pathlib import Path

from generator import Generator
from lib import SKERRY, check, done, temp_dir

STOCK = [os.environ["TEST_TOOLS"] + "/bin/kubectl-1.36"]
OURS = [SKERRY, "kubectl"]
FIRST = int(os.environ.get("SEED", "1"))
SEEDS = range(FIRST, FIRST + int(os.environ.get("COUNT", "1000")))


def read(client, files):
    """Returns for each name the list of its objects, or the message with which its file was refused."""
    directory = temp_dir()
    for name, data in files.items():
        Path(directory, name + ".yaml").write_bytes(data)
    run = subprocess.run([*client, "label", "--local", "-f", directory, "read=yes", "-o", "json"], capture_output=True, text=True,
                         env={**os.environ, "KUBECONFIG": "/dev/null"})
    results = {name: [] for name in files}
    decoder, at = json.JSONDecoder(), 0
    while (at := run.stdout.find("{", at)) >= 0:
        value, at = decoder.raw_decode(run.stdout, at)
        results[value["metadata"]["name"].rsplit("-", 1)[0]].append(value)
    for name, message in re.findall(r'/(f\d+)\.yaml"?: (.*)', run.stderr):
        results[name] = message
    return results


def compare(what, files, ours, expected, same=lambda name, mine, theirs: mine == theirs):
    differing = [name for name in files if not same(name, ours[name], expected[name])]
    for name in sorted(differing, key=lambda name: len(files[name]))[:int(os.environ.get("SHOW", "3"))]:
        print(f"--- {what}, seed {name[1:]}:\n{files[name].decode(errors='replace')}\nkubectl: {expected[name]}\nskerry:  {ours[name]}")
    check(not differing, f"{what}: {len(differing)} of {len(files)} differ")


def refused(result):
    return isinstance(result, str)


def same_or_both_refused(name, mine, theirs):
    """The exceptions are those of docs/reference/file-formats.md."""
    text = mistaken[name].decode()
    if refused(mine):
        drops_text = "did not find expected <document start>" in mine
        key_without_colon = "end of map flow not found" in mine
        drops_object = "a second object starts here" in mine
        return bool(re.search(r"line \d+: ", mine)) and (refused(theirs) or drops_text or drops_object or key_without_colon)
    surrogate_pair = refused(theirs) and "invalid Unicode character escape" in theirs
    tab_without_value = refused(theirs) and bool(re.search(r"^ *\t[ \t]*(#.*)?$", text, re.M))
    return mine == theirs or surrogate_pair or tab_without_value or bool(re.search(r"[\[{,][^\n]*(\?|!\S*[,\]}])", text))


def kustomized(client, directory):
    run = subprocess.run([*client, "kustomize", directory], capture_output=True, text=True)
    check(run.returncode == 0, f"{client[0]} builds the kustomization {run.stderr}")
    return {re.search(r"name: (f\d+-\d)", text)[1]: text for text in run.stdout.split("\n---\n")}


texts = {f"f{seed}": Generator(seed).stream(f"f{seed}") for seed in SEEDS}
clean = {name: text.encode() for name, text in texts.items()}
expected = read(STOCK, clean)
check(not any(refused(result) or not result for result in expected.values()), "kubectl reads every generated file")
compare("well-formed files", clean, read(OURS, clean), expected)

SAVED_AS = [
    lambda text, objects: text.replace("\n", "\r\n").encode(),
    lambda text, objects: text.replace("\n", "\r").encode(),
    lambda text, objects: text.encode("utf-8-sig"),
    lambda text, objects: text.replace("\n", "\r\n").encode("utf-16"),
    lambda text, objects: ("\ufeff" + text).encode("utf-16-be"),
    lambda text, objects: text.encode("utf-16-le"),
    lambda text, objects: (text if text.endswith("\n\n") else text[:-1]).encode(),
    lambda text, objects: text.replace("\napiVersion", "\n\ufeffapiVersion").encode(),
    lambda text, objects: "\n".join(json.dumps(each) for each in objects).encode(),
    lambda text, objects: "".join(json.dumps(each, ensure_ascii=False, indent="\t") for each in objects).encode("utf-16"),
    lambda text, objects: "\n---\n".join(json.dumps(each) for each in objects).encode(),
]
saved = {name: SAVED_AS[number % len(SAVED_AS)](text, expected[name]) for number, (name, text) in enumerate(texts.items())}
compare("files in other encodings, with other line endings or as JSON", saved, read(OURS, saved), expected)

mistaken = {f"f{seed}": Generator(-seed - 1).with_mistake(texts[f"f{seed}"]).encode() for seed in SEEDS}
expected = read(STOCK, mistaken)
refusals = sum(map(refused, expected.values()))
check(len(SEEDS) / 10 < refusals < len(SEEDS) * 9 / 10, f"kubectl refuses some files with a mistake and reads others ({refusals})")
compare("files with a mistake", mistaken, read(OURS, mistaken), expected, same_or_both_refused)

directory = temp_dir()
files = {f"f{seed}": Generator(seed, for_kustomize=True).stream(f"f{seed}").encode() for seed in SEEDS[:200]}
for name, data in files.items():
    Path(directory, name + ".yaml").write_bytes(data)
Path(directory, "kustomization.yaml").write_text(json.dumps({"resources": [name + ".yaml" for name in files]}))
expected, ours = kustomized(STOCK, directory), kustomized(OURS, directory)
check(ours.keys() == expected.keys() and len(expected) >= len(files), "kustomize returns every object")
compare("objects of a kustomization", {name: files[name[:-2]] for name in expected}, ours, expected)
done()
