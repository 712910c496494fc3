#!/usr/bin/env python3
"""Refuses a view or reference that outlives the result of api::Object::bytes() (a part of `make layers`).

The text of an object that is kept as a delta exists only while that result is held, and no compiler warns of it.
"""
import pathlib
import re
import sys

TEXT = r'\*\(?[\w.>()*-]+(?:\.|->)bytes\(\)'
DANGLING = re.compile(rf'(?:string_view|string&|auto&) \w+ ?[=({{][^;]*{TEXT}\)*(?: : [^;]*)?;|(?:Members|Elements) \w+\({TEXT}')


def main() -> None:
    found = [f'{path}:{number}: keep the result of bytes() in a variable'
             for path in sorted(pathlib.Path('src').rglob('*')) if path.suffix in ('.cc', '.h')
             for number, line in enumerate(path.read_text().splitlines(), 1) if 'bytes()' in line and DANGLING.search(line)]
    if found:
        sys.exit('\n'.join(found))


if __name__ == '__main__':
    main()
