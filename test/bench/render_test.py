#!/usr/bin/env python3
"""render.py replaces the rows that it has results for and keeps the others, and the page agrees with its template."""
from lib import check, done
from render import PAGES, Results, render

TEMPLATE = """# One
| get | {{ours:0}} | {{peer:0}} | {{kept ours 10}} |
| size | {{size:2}} |
# Two
| size | {{other_size:0}} |
"""
PAGE = """# One
| get | 20 | 1,000 | **no** |
| size | 1.50 |
# Two
| size | 7 |
"""


def updated(*lines, template=TEMPLATE):
    return render(template, PAGE, Results(lines))


def filled(field, *lines):
    return render("{{%s}}" % field, "", Results(lines)).strip()


check(updated() == PAGE, "without results the page stays as it is")
check(updated("ours 9 us", "peer 2000 us") == PAGE.replace("20 | 1,000 | **no**", "9 | 2,000 | yes"), "only the measured row changes")
check(updated("size 2 MB") == PAGE.replace("1.50", "2.00"), "a row of the same wording in another section is kept")
check("| 9 | (not measured) |" in updated("ours 9 us"), "a new figure never stands beside the peer's figure of an earlier run")
check("| bytes | (not measured) |" in updated(template=TEMPLATE.replace("size |", "bytes |")), "a reworded row loses its figures")
check(filled("a:0", "a 1 s", "a 9 s", "a 2 s", "# a failed") == "2", "several runs give the median")
check(filled("run a", "# today 2 processors", "a 1 s", "# later 4 processors", "b 1 s") == "today 2 processors", "a figure names its own run")
for claim, answer in (("reached a 4", "yes"), ("reached a 4 b 9", "**no**"), ("below a b", "yes"), ("below a b/2", "**no**"),
                      ("reached a 5 or kept b 8", "yes"), ("reached a 5 or kept b 7.5", "**no**"), ("below a c", "(not measured)")):
    check(filled(claim, "a 4 s", "b 8 s") == answer, f"{claim} gives {answer}")

for template, page in PAGES.items():
    check(render(template.read_text(), page.read_text(), Results([])) == page.read_text(), f"{page.name} has the template's text: run test/bench/render.py")
done()
