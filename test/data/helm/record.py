#!/usr/bin/env python3
"""Records what the real Helm makes of expressions.txt and of charts/*, for src/delivery/helm/chart_test.cc.

usage: HELM=/path/to/helm record.py [FOLDER]

A chart is rendered with its defaults and with each of its ci/*.yaml. To compare other charts, put them into
FOLDER/charts, record, and run the test with RECORDED_CHARTS=FOLDER.
"""
import base64
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path


def template(chart, values):
    command = [os.environ.get("HELM", "helm"), "template", "demo", chart, "--namespace=shop", "--include-crds",
               "--kube-version=v1.36.0"] + (["--values", values] if values else [])
    return subprocess.run(command, capture_output=True, text=True, env={**os.environ, "TZ": "UTC"})


def evaluate(expression, values):
    """What it prints; None if it fails."""
    with tempfile.TemporaryDirectory() as chart:
        Path(chart, "Chart.yaml").write_text("{apiVersion: v2, name: one, version: 1.0.0}")
        Path(chart, "templates").mkdir()
        Path(chart, "templates/a.yaml").write_text(
            '{{ define "it" }}' + expression + '{{ end }}text: "{{ include "it" . | b64enc }}"')
        done = template(chart, values)
    return None if done.returncode else base64.b64decode(done.stdout.split('"')[1]).decode().replace("<no value>", "")


def main():
    top = Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).parent
    for chart in sorted(top.glob("charts/*")):
        folder = top / "recorded" / chart.name
        folder.mkdir(parents=True, exist_ok=True)
        for values in [None, *chart.glob("ci/*.yaml")]:
            done = template(chart, values)
            text = done.stderr[done.stderr.find("Error: "):] if done.returncode else done.stdout
            (folder / (values.name if values else "defaults.yaml")).write_text(text)
    if (top / "expressions.txt").exists():
        lines = (top / "expressions.txt").read_text().splitlines()
        results = [evaluate(line, top / "expression-values.yaml") for line in lines]
        (top / "expressions.json").write_text(json.dumps(results, indent=0, ensure_ascii=False) + "\n")


if __name__ == "__main__":
    main()
