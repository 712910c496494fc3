#!/usr/bin/env python3
"""Writes the general categories of Unicode, as Python knows them, for lib/base/regex_classes.h."""
import itertools
import unicodedata

print('#include "lib/base/regex_classes.h"')
print('namespace skerry::regex_classes {')
print('constexpr CategoryRun kRuns[] = {')
for category, run in itertools.groupby(range(0x110000), lambda code: unicodedata.category(chr(code))):
    print(f'{{{next(run):#x}, "{category}"}},')
print('};')
print('std::span<const CategoryRun> category_runs() { return kRuns; }')
print('}')
