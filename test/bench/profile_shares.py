#!/usr/bin/env python3
"""Prints a row of the profile table of README.md for each file of `perf record`: the shares of the samples, in percent."""
import re
import subprocess
import sys
from collections import Counter

# The first pattern that matches a function's name decides.
PARTS = {
    "TLS": r"aes|gcm|ghash|^(EVP|SSL|ssl|tls|ossl|OSSL|CRYPTO|OPENSSL|BN|bn|ecp|x25519|sha)",
    "SQLite": r"^(sqlite3|btree|pager|pcache|wal|vdbe|balance|.*Cell)",
    "JSON": r"^(\S+ )?(skerry::json::|nlohmann::)|find_byte|next_quote",
    "locks": r"pthread|futex|__lll_",
    "maps": r"^(\S+ )?std::_Rb_tree",
    "memory": r"^(_*mem|_*str[a-z]+|_int_|_*malloc|c?free|operator (new|delete)|unlink_chunk)|keep_or_free|SmallBlocks|^(\S+ )?std::__cxx11::basic_string<[^:]*std::",
}
COLUMNS = ("kernel", *PARTS, "other", "recorder")


def part_of(address: str, function: str) -> str:
    if address.startswith("ffff"):
        return "kernel"
    return next((part for part, pattern in PARTS.items() if re.search(pattern, function)), "other")


def shares(path: str) -> list[float]:
    """The flight recorder's threads count in their parts, and once more in the last column."""
    script = subprocess.run(["perf", "script", "-i", path, "-G", "-F", "comm,ip,sym"], check=True, capture_output=True, text=True).stdout
    samples = re.findall(r"^ *(.+?) +([0-9a-f]{6,}) (.*)$", script, re.M)
    counts = Counter(part_of(address, function) for _, address, function in samples)
    counts["recorder"] = sum(thread == "history" for thread, _, _ in samples)
    return [100 * counts[column] / len(samples) for column in COLUMNS]


if __name__ == "__main__":
    print("| |", " | ".join(COLUMNS), "|")
    for file in sys.argv[1:]:
        print("|", file, "|", " | ".join(f"{share:.0f}" for share in shares(file)), "|")
