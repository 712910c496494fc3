#!/usr/bin/env python3
"""idle_constants.py FUNCTIONS FILE...: prints a linker script that puts the constants of the listed functions together.

A symbol ordering file cannot do this, because string literals and jump tables have no symbols. The tool follows the relocations of the
functions to data, and from there to further data. The files are archives or objects in 64-bit little-endian ELF. The constants of
the functions below the first "# rare" heading get a section of their own.
"""
import struct
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

SHT_SYMTAB, SHT_RELA = 2, 4
SHF_ALLOC, SHF_EXECINSTR, SHF_STRINGS = 0x2, 0x4, 0x20
STB_LOCAL, STT_FUNC = 0, 2
LARGEST_TABLE_BYTES = 64 << 10  # A larger one gains nothing from its neighbours.


@dataclass(eq=False)
class Section:
    file: str  # as a pattern of the linker
    name: str
    flags: int
    size: int
    symbols: list["Section | str"]  # the object's symbol table: a local symbol's section, or a global symbol's name
    relocations: bytes = b""

    def targets(self) -> set["Section | str"]:
        return {self.symbols[symbol] for _, _, symbol, _ in struct.iter_unpack("<QIIq", self.relocations)}


@dataclass
class Program:
    functions: dict[str, set[Section]] = field(default_factory=dict)
    vtables: list[Section] = field(default_factory=list)
    definitions: dict[str, Section] = field(default_factory=dict)

    def add_object(self, file: str, data: bytes) -> None:
        (table,), (count, names) = struct.unpack_from("<Q", data, 40), struct.unpack_from("<HH", data, 60)
        headers = list(struct.iter_unpack("<IIQQQQIIQQ", data[table:table + 64 * count]))

        def text(strings: int, offset: int) -> str:
            begin = headers[strings][4] + offset
            return data[begin:data.index(b"\0", begin)].decode()

        symbols: list[Section | str] = []
        sections = [Section(file, text(names, header[0]), header[2], header[5], symbols) for header in headers]
        self.vtables += [section for section in sections if section.name.startswith(".rodata._ZTV")]
        for _, kind, _, _, offset, size, link, info, _, _ in headers:
            if kind == SHT_RELA and sections[info].flags & SHF_ALLOC:
                sections[info].relocations = data[offset:offset + size]
            if kind != SHT_SYMTAB:
                continue
            for name_offset, symbol_info, _, index, _, _ in struct.iter_unpack("<IBBHQQ", data[offset:offset + size]):
                name, section = text(link, name_offset), sections[index] if 0 < index < count else None
                is_local = symbol_info >> 4 == STB_LOCAL
                symbols.append(section if section and is_local else name)
                if section and not is_local:
                    self.definitions.setdefault(name, section)
                if section and symbol_info & 0xF == STT_FUNC:
                    self.functions.setdefault(name, set()).add(section)

    def targets(self, section: Section) -> Iterator[Section]:
        for target in section.targets():
            if found := self.definitions.get(target) if isinstance(target, str) else target:
                yield found

    def data_in_use(self, names: list[str]) -> set[Section]:
        """A virtual call reads a vtable that the caller does not name, so each vtable with a listed function counts."""
        listed = {section for name in names for section in self.functions.get(name, ())}
        used = {vtable for vtable in self.vtables if not listed.isdisjoint(self.targets(vtable))}
        pending = list(listed)
        while pending:
            for target in self.targets(pending.pop()):
                if target not in used and not target.flags & SHF_EXECINSTR:
                    used.add(target)
                    pending.append(target)
        return used


def objects_in(path: Path) -> Iterator[tuple[str, bytes]]:
    data = path.read_bytes()
    if not data.startswith(b"!<arch>\n"):
        yield f"*/{path.parent.name}/{path.name}", data
        return
    offset, long_names = 8, b""
    while offset < len(data):
        name, size = data[offset:offset + 16].rstrip(), int(data[offset + 48:offset + 58])
        member = data[offset + 60:offset + 60 + size]
        offset += 60 + size + size % 2
        if name == b"//":
            long_names = member
        elif member.startswith(b"\x7fELF"):
            name = long_names[int(name[1:]):] if name.startswith(b"/") else name
            yield f"*/{path.name}:{name.partition(b'/')[0].decode()}", member


def print_output_section(name: str, sections: set[Section]) -> None:
    names = defaultdict(set)
    for section in sections:
        if section.name.startswith(".rodata") and (section.size <= LARGEST_TABLE_BYTES or section.flags & SHF_STRINGS):
            # The linker keeps one copy of a vtable or an inline variable, from any file.
            is_shared = section.name.startswith(".rodata._Z") and not section.flags & SHF_STRINGS
            names["*" if is_shared else section.file].add(section.name)
    print(f"  {name} : {{")
    for file in sorted(names):
        print(f"    {file}({' '.join(sorted(names[file]))})")
    print("  }")


def main() -> None:
    program = Program()
    for path in sys.argv[2:]:
        for file, data in objects_in(Path(path)):
            program.add_object(file, data)
    frequent, _, rare = (program.data_in_use(text.splitlines()) for text in Path(sys.argv[1]).read_text().partition("# rare"))
    print("SECTIONS {")
    print_output_section(".rodata.idle", frequent)
    print_output_section(".rodata.idle.rare", rare - frequent)
    print("} INSERT BEFORE .rodata;")


if __name__ == "__main__":
    main()
