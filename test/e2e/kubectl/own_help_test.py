#!/usr/bin/env python3
"""The help of `skerry kubectl` is Skerry's own text: it shares no sentence and no long run of words with stock kubectl's."""
import os
import re
import subprocess

from lib import check, done, skip, temp_dir

RUN = 7  # This many words in a row count as a copy,
SENTENCE = 3  # and so does a whole sentence of this many.
STOCK = os.path.join(os.environ["TEST_TOOLS"], "bin", "kubectl-" + os.environ.get("KUBECTL_VERSION", "1.36"))
HOME = temp_dir()


def output(command):
    result = subprocess.run(command, env={"HOME": str(HOME), "PATH": ""}, capture_output=True, text=True, check=True)
    return result.stdout + result.stderr


def pages(command):
    """Yields the help of a command and of all commands below it."""
    page = output([*command, "--help"])
    yield page
    for name in re.findall(r"(?m)^  (?!kubectl )([a-z][a-z-]*)  +[A-Z]", page):
        yield from pages([*command, name])


def sentences(page):
    """Yields a page's prose as tuples of words. Syntax, flag names, defaults and lists of formats must be equal and are left out."""
    page = re.sub(r"(?m)^(Usage|Aliases):\n.*\n|^ +(-\w, )?--[\w-]+=.*:$|One of: \([^)]*\)", "\n", page)
    page = re.sub(r"(?m)^  (?!kubectl )[a-z][a-z-]*  +(?=[A-Z])", "\n", page)  # A list of commands keeps their summaries.
    page = re.sub(r"(?m)^  (?!#)(.*\bkubectl\b.*)$", "", page)  # Examples keep their comments.
    for sentence in re.split(r"[.?]\s|\n\s*\n", page):
        yield tuple(re.findall(r"[a-z0-9][a-z0-9_./-]*[a-z0-9]|[a-z0-9]", sentence.lower()))


def phrases(help_pages):
    found = set()
    for page in help_pages:
        for words in sentences(page):
            if len(words) >= SENTENCE:
                found.add(words)
            found.update(words[i:i + RUN] for i in range(len(words) - RUN + 1))
    return found


def all_help(command):
    return [*pages(command), output([*command, "options"])]


if not os.access(STOCK, os.X_OK):
    skip(f"no {os.path.basename(STOCK)}")
ours, stock = all_help([os.environ["SKERRY"], "kubectl"]), all_help([STOCK])
our_phrases, stock_phrases = phrases(ours), phrases(stock)
check(len(ours) > 90 and len(stock) > 90, f"all commands were read: {len(ours)} pages of ours, {len(stock)} of stock kubectl")
check(len(our_phrases) > 1000 and len(stock_phrases) > 1000, "the pages contain prose")
shared = sorted(" ".join(words) for words in our_phrases & stock_phrases)
check(not shared, f"no text is shared with stock kubectl ({len(shared)} phrases)" + "".join("\n  " + each for each in shared[:40]))
done()
