#!/usr/bin/env python3
"""Prints the CycloneDX 1.5 software bill of materials of one executable.

usage: make_sbom.py EXECUTABLE ARCH VERSION COMPONENTS

COMPONENTS is the output of embedded/third_party/components.sh. SOURCE_DATE_EPOCH is the document's time.
"""
import hashlib
import json
import os
import sys
import time
import uuid
from pathlib import Path
from urllib.parse import quote

JsonObject = dict[str, object]


def component(row: str) -> JsonObject:
    name, version, licence, source, source_version, _notice = row.split("\t")
    # Vulnerability scanners look up Debian's advisories by source package.
    purl = f"pkg:deb/debian/{quote(source)}@{quote(source_version)}?arch=source"
    return {
        "type": "application" if name == "crun" else "library",
        "bom-ref": purl,
        "name": name,
        "version": version,
        "purl": purl,
        "licenses": [{"expression": licence}],
    }


def document(executable: Path, arch: str, version: str, rows: list[str], epoch: int) -> JsonObject:
    digest = hashlib.sha256(executable.read_bytes()).hexdigest()
    purl = f"pkg:generic/skerry@{quote(version)}?arch={arch}"
    components = [component(row) for row in rows]
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "serialNumber": uuid.uuid5(uuid.NAMESPACE_URL, f"{purl}#{digest}").urn,
        "version": 1,
        "metadata": {
            "timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(epoch)),
            "component": {
                "type": "application",
                "bom-ref": purl,
                "name": "skerry",
                "version": version,
                "purl": purl,
                "licenses": [{"expression": "Apache-2.0"}],
                "hashes": [{"alg": "SHA-256", "content": digest}],
            },
        },
        "components": components,
        "dependencies": [{"ref": purl, "dependsOn": [part["bom-ref"] for part in components]}],
    }


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    executable, arch, version, components = sys.argv[1:]
    epoch = int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))
    rows = Path(components).read_text().splitlines()
    print(json.dumps(document(Path(executable), arch, version, rows, epoch), indent=2))


if __name__ == "__main__":
    main()
