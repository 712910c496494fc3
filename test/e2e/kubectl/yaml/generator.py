"""Generates YAML in the styles that people write, and the mistakes that they make, from a seed."""
import json
import random

WORDS = ["shop", "till", "a", "b-c", "x.y/z", "100m", "1Gi", "é", "日本", "\U0001F525", "a:b", "a#b", "it's", "-x", "http://h:80/p", "$(V)",
         "100%", "a=b", "x\\y", "~a", "a*", "a&b", "<p>", "nullable", "a\u00a0b"]
TYPED = ["0", "1", "-7", "+3", "0755", "0644", "08", "0x1F", "0o17", "0b11", "1_000", "1.0", "1.10", "1.5", ".5", "5.", "1e3", "1E-2", "1.5e+3",
         "10485760", "9007199254740993", "9223372036854775807", "12:30", "1.2.3", "2026-01-02", "2026-01-02T03:04:05Z", "yes", "No", "on",
         "OFF", "y", "N", "true", "False", "tRue", "null", "Null", "~", "=", "!!str 12", "!!int '12'", "!!float 1", "!!bool 'yes'",
         "!!null ''", "!!binary aGk=", "!local 12", "! 12", "!!str"]
ESCAPES = ["\\n", "\\t", "\\\\", '\\"', "\\'", "\\x41", "\\xe9", "\\u00e9", "\\U0001F525", "\\N", "\\_", "\\L", "\\e", "\\0", "\\ ", "\\r"]
TEXT = WORDS + ["# not a comment", "key: value", "- item", "{a: [1]}", "'q'", '"q"', "\\ud83d\\udd25", "\\'", "a:,", "---x", "\ttab", "..."]
MISTAKES = ['"', "'", ":", ": ", " ", "\t", "- ", "[", "]", "{", "}", ",", "#", " #", "|", ">", "*", "&", "\\", "\n", "? ", "%", "@", "`", "!"]


class Generator:
    def __init__(self, seed: int, for_kustomize: bool = False) -> None:
        """`for_kustomize` leaves out tags, what kustomize refuses (repeated keys, empty documents), and what it damages when
        it writes a resource and reads it again (folded scalars, Unicode line breaks, an empty value in a flow collection)."""
        self.for_kustomize = for_kustomize
        self.random = random.Random(seed)
        self.maps: list[str] = []  # the anchors that name a mapping
        self.anchors: list[str] = []
        self.names = 0

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def words(self, choices: list[str], separators: list[str]) -> str:
        text = self.random.choice(choices)
        for _ in range(self.random.randrange(4)):
            text += self.random.choice(separators) + self.random.choice(choices)
        return text

    def comment(self) -> str:
        return self.random.choice(["", "", "", "", " ", "  # note", " # it's \"x\": ["])

    def key(self) -> str:
        if self.for_kustomize:
            self.names += 1
            return f"k{self.names}"
        return self.random.choice(WORDS[:9] * 3 + ["8080", "1.5", "yes", "'a b'", '"x: y"', "two words", '"<<"'])

    def scalar(self, indent: int, lines: bool) -> str:
        pad = " " * indent
        breaks = [" ", " ", "  "] + (["\n" + pad, " \n" + pad + " ", "\n\n" + pad, "\t\n" + pad] if lines else [])
        style = self.random.randrange(4)
        if style == 0:
            return self.random.choice([text for text in TYPED if not (self.for_kustomize and text.startswith("!"))])
        if style == 1:
            return self.words(WORDS, breaks)
        if style == 2:
            return "'" + self.words(TEXT + [""], breaks).replace("'", "''") + "'"
        safe = [word for word in WORDS if "\\" not in word]
        escapes = [escape for escape in ESCAPES if not (self.for_kustomize and escape in ("\\N", "\\L"))]
        return '"' + self.words(safe + escapes + ["", "# x", "a: b"], breaks + ["", "\\\n" + pad if lines else ""]) + '"'

    def block_scalar(self, indent: int) -> str:
        step = self.random.choice([1, 2, 2, 4])
        explicit = self.chance(0.2)
        head = self.random.choice("|" if self.for_kustomize else "||>") + self.random.choice(["", "", "-", "+"]) + (str(step) if explicit else "")
        pad = " " * (indent + step)
        lines = [""] if self.chance(0.1) else []
        lines.append(pad + ("  " if explicit else "") + self.words(WORDS, [" "]))
        for _ in range(self.random.randrange(5)):
            text = self.words(TEXT, [" "]) + self.random.choice(["", "", " "])
            lines.append(self.random.choice([pad + text, pad + text, pad + "  " + text, "", pad, pad + "  "]))
        return head + self.random.choice(["", "", " # note"]) + "\n" + "\n".join(lines) + "\n"

    def flow(self, indent: int, depth: int) -> str:
        if depth == 0 or self.chance(0.3):
            if self.anchors and self.chance(0.1) and not self.for_kustomize:
                return "*" + self.random.choice(self.anchors) + " "
            text = self.scalar(indent, self.chance(0.2))
            return text + " " if text.startswith("!") else text
        comma = self.random.choice([", ", ",", " , ", ",\n" + " " * indent, ", # note\n" + " " * indent])
        count = self.random.randrange(4)
        last = "," if count and self.chance(0.1) else ""
        if self.chance(0.5):
            return "[" + comma.join(self.flow(indent, depth - 1) for _ in range(count)) + last + "]"
        return "{" + comma.join(self.key() + ": " + self.flow(indent, depth - 1) for _ in range(count)) + last + "}"

    def value(self, indent: int, depth: int, in_list: bool = False) -> str:
        """Returns what follows "key:" or "-" at this indentation, with its last line break."""
        if self.anchors and self.chance(0.08):
            return " *" + self.random.choice(self.anchors) + "\n"
        self.names += 1
        anchor = f"a{self.names}" if self.chance(0.15) else ""
        kind = self.random.randrange(9 if depth else 6)
        inner = indent + self.random.choice([2, 2, 2, 1, 4])
        if kind == 0:
            text = self.comment() + "\n"
        elif kind <= 2:
            text = self.random.choice([" ", " ", "  ", "\n" + " " * inner]) + self.scalar(inner, self.chance(0.4)) + self.comment() + "\n"
        elif kind == 3:
            text = " " + self.block_scalar(indent)
        elif kind == 4:
            text = " " + self.flow(inner, 2) + self.comment() + "\n"
            if text.startswith(" *"):
                anchor = ""
        elif kind == 5:
            text = " " + json.dumps({"k": [self.words(TEXT, [" "]), 1.0, None]}, ensure_ascii=False, separators=(",", ":")) + "\n"
        elif kind == 6:
            at = inner if in_list or self.chance(0.5) else indent
            text = "\n" + "".join(" " * at + "-" + self.value(at, depth - 1, True) for _ in range(self.random.randint(1, 3)))
        elif in_list and not anchor:
            text = " " + self.mapping(indent + 2, depth - 1)[indent + 2:]
        else:
            text = self.comment() + "\n" + self.mapping(inner, depth - 1)
            self.maps += [anchor] if anchor else []
        self.anchors += [anchor] if anchor else []
        return (" &" + anchor if anchor else "") + text

    def mapping(self, indent: int, depth: int) -> str:
        pad = " " * indent
        text = ""
        for _ in range(self.random.randint(1, 4)):
            if self.maps and self.chance(0.3) and not (self.for_kustomize and text):
                merged = ["*" + self.random.choice(self.maps) for _ in range(self.random.randint(1, 2))]
                text += pad + "<<: " + (merged[0] if len(merged) == 1 else "[" + ", ".join(merged) + "]") + "\n"
            else:
                text += pad + self.key() + self.random.choice([":", ":", ":", " :"]) + self.value(indent, depth)
            text += self.random.choice(["", "", "", "", "", "\n", "# note\n"])
        return text

    def stream(self, name: str) -> str:
        """Returns one to three objects, whose names start with `name`."""
        text = self.random.choice(["", "", "---\n", "# note\n---\n"])
        for number in range(self.random.choice([1, 1, 2, 3])):
            self.maps, self.anchors = [], []
            if number:
                separators = ["---\n", "---\n", "--- # note\n", "---  \n"]
                text += self.random.choice(separators if self.for_kustomize else separators + ["---\n---\n", "...\n---\n"])
            indent = self.random.choice([0, 0, 0, 0, 2])
            head = ["apiVersion: example.com/v1", "kind: Sample", f"metadata: {{name: {name}-{number}}}", "spec:"]
            text += "".join(" " * indent + line + "\n" for line in head) + self.mapping(indent + 2, 3)
        return text

    def with_mistake(self, text: str) -> str:
        """Inserts or removes one character in the last object's spec, or cuts the text short there."""
        at = self.random.randrange(text.rindex("spec:\n") + 8, len(text))
        kind = self.random.randrange(8)
        if kind == 0:
            return text[:at]
        if kind <= 3:
            marks = [i for i in range(at, len(text)) if text[i] in "\"':-[]{}|> \n"] or [at]
            return text[:marks[0]] + text[marks[0] + 1:]
        return text[:at] + self.random.choice(MISTAKES) + text[at:]
