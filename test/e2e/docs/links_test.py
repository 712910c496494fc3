#!/usr/bin/env python3
"""Checks the relative links and anchors of all Markdown files, the pages that other files name, and the manual's index."""
import functools
import os
import re
from collections import Counter
from pathlib import Path
from urllib.parse import unquote

from lib import check, done, temp_dir

MANUAL = "docs"
NOT_SOURCES = {".git", "build", "dist"}
FENCED_CODE = re.compile(r"^ *(`{3,}|~{3,}).*?^ *\1", re.M | re.S)
INLINE_CODE = re.compile(r"(`+)(?:[^\n]|\n(?!\n))+?\1")
LINK = re.compile(r"""\]\(<?([^)\s>]+)>?(?:\s+"[^"]*")?\)|^\[[^\]^]+\]: +(\S+)|<(?:a|img) [^>]*?(?:href|src)="([^"]+)""", re.M)
URL = re.compile(r"\w+://\S+")
PAGE_NAME = re.compile(r"(?<![\w-])docs/[\w/.-]+\.md\b(?:#[\w-]+)?")


def source_files(root):
    """Walks the tree instead of asking git, so that the test also runs in a source archive."""
    for directory, subdirectories, names in os.walk(root):
        skipped = NOT_SOURCES if Path(directory) == root else {"__pycache__", "node_modules"}
        subdirectories[:] = sorted(set(subdirectories) - skipped)
        yield from (path for name in sorted(names) if (path := Path(directory, name)).is_file())


def without(pattern, text):
    """Keeps the line numbers."""
    return pattern.sub(lambda match: "\n" * match[0].count("\n"), text)


def line_of(match):
    return match.string.count("\n", 0, match.start()) + 1


@functools.cache
def anchors(page):
    """Returns the anchors that GitHub gives to the page's headings, and the explicit ones."""
    text = without(FENCED_CODE, page.read_text())
    found, seen = set(re.findall(r'<a (?:id|name)="([^"]+)"', text)), Counter()
    for heading in re.findall(r"^#{1,6} +(.*?) *$", text, re.M):
        slug = re.sub(r"\]\([^)]*\)|[^\w -]", "", heading.lower()).replace(" ", "-")
        found.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
        seen[slug] += 1
    return found


def links(page):
    """Yields the line and target of each relative link."""
    for match in LINK.finditer(without(INLINE_CODE, without(FENCED_CODE, page.read_text()))):
        target = match[match.lastindex]
        if not re.match(r"[a-z][a-z0-9+.-]*:", target):
            yield line_of(match), unquote(target)


def exists(root, path, anchor):
    path = path.resolve()
    return path.is_relative_to(root) and path.exists() and (not anchor or path.suffix != ".md" or anchor in anchors(path))


def broken_links(root):
    for page in source_files(root):
        if page.suffix == ".md":
            for line, target in links(page):
                name, _, anchor = target.partition("#")
                if not exists(root, page.parent / name if name else page, anchor):
                    yield f"{page.relative_to(root)}:{line}: {target}"


def missing_pages(root):
    for path in source_files(root):
        content = path.read_bytes()
        if b"docs/" in content and b"\0" not in content:
            for match in PAGE_NAME.finditer(without(URL, content.decode(errors="replace"))):
                name, _, anchor = match[0].partition("#")
                if not exists(root, root / name, anchor):
                    yield f"{path.relative_to(root)}:{line_of(match)}: {match[0]}"


def unlisted_pages(root):
    index = root / MANUAL / "README.md"
    listed = {index} | {(index.parent / target.partition("#")[0]).resolve() for _, target in links(index)}
    return [str(page.relative_to(index.parent)) for page in sorted(index.parent.rglob("*.md")) if page not in listed]


def check_planted_faults():
    root = Path(temp_dir())
    manual = root / MANUAL
    manual.mkdir()
    (manual / "README.md").write_text("[a](a.md#the-x-flag) [`a`](a.md#the-x-flag-1) `[code](no.md)` [web](https://example.org/)\n"
                                      "[a](a.md#comment) [gone](gone.md) [here](#nowhere) [outside](../..)\n")
    (manual / "a.md").write_text("# The `x` flag\n```\n# comment\n[code](no.md)\n```\n## The x flag?\n")
    (manual / "b.md").write_text("# B\n")
    (root / "Makefile").write_text(f"# See {MANUAL}/a.md and {MANUAL}/gone.md.\n")
    expected = [f"{MANUAL}/README.md:2: {target}" for target in ("a.md#comment", "gone.md", "#nowhere", "../..")]
    check(list(broken_links(root)) == expected, "broken links are found in a sample")
    check(list(missing_pages(root)) == [f"Makefile:1: {MANUAL}/gone.md"], "a missing page is found in a sample")
    check(unlisted_pages(root) == ["b.md"], "an unlisted page is found in a sample")


def check_none(findings, text):
    findings = list(findings)
    check(not findings, "\n        ".join([text, *findings]))


check_planted_faults()
check_none(broken_links(Path.cwd()), "every relative link and anchor exists")
check_none(missing_pages(Path.cwd()), "every page that a file names exists")
check_none(unlisted_pages(Path.cwd()), "the index lists every page")
done()
