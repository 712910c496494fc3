#!/usr/bin/python3
"""Do Skerry and Kubernetes answer alike to odd objects? See README.md.

    compare.py [TOPIC...]            the differences between $SKERRY and the API server of $KUBECONFIG
    compare.py --show [TOPIC...]     what that API server answers
    compare.py --record [TOPIC...]   keep its answers as sums, in answers/
    compare.py --check [TOPIC...]    $SKERRY against those sums: needs no Kubernetes
"""
import collections, hashlib, json, os, pathlib, re, ssl, sys

import yaml

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parents[1] / "security"))
import asking, lib

CACHE = HERE.parents[3] / "build/validation"
KNOWN = [re.compile(line) for line in (HERE / "known.txt").read_text().splitlines() if line and not line.startswith("#")]


class Loader(yaml.CSafeLoader):
    """Times stay text."""


Loader.add_constructor("tag:yaml.org,2002:timestamp", Loader.construct_yaml_str)


def digest(value, letters):
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:letters]


def answers_of(topic, ask):
    """{(sample write field, change): lines}, but for the known differences."""
    found = {}
    for i, sample in enumerate(filter(None, yaml.load_all((HERE / f"samples/{topic}.yaml").read_text(), Loader))):
        name = sample.get("metadata", {}).get("name") or f"{sample['kind']}-{i}"
        for write, field, change, lines in ask(sample):
            place = f"{name} {write} {field}"
            case = f"{topic} {place} {change}"
            if not any(k.fullmatch(case) for k in KNOWN):
                found[place, change] = [line for line in lines if not any(k.fullmatch(f"{topic}: {line}") for k in KNOWN)]
    return found


def of_kubernetes(topics):
    config = yaml.safe_load(open(os.environ["KUBECONFIG"]))
    api = asking.Api(config["clusters"][0]["cluster"]["server"], ssl._create_unverified_context(), config["users"][0]["user"]["token"])
    source = [api.call("GET", "/version")[2], (HERE / "cases.py").read_text(), (HERE / "asking.py").read_text()]
    CACHE.mkdir(parents=True, exist_ok=True)

    def ask(sample):
        kept = CACHE / digest([source, api.namespace, sample], 32)
        if not kept.exists():
            kept.write_text(json.dumps(api.ask(sample)))
        return json.loads(kept.read_text())

    for topic in topics:
        api.begin(topic)
        yield topic, answers_of(topic, ask)


def of_skerry(topics):
    server = lib.Server("--disable-controller-manager", "--disable-scheduler")
    tls = server.dir + "/data/server/tls/client-admin"
    api = asking.Api(f"https://{server.host}:{server.port}", server.context((tls + ".crt", tls + ".key")))
    for topic in topics:
        api.begin(topic)
        yield topic, answers_of(topic, api.ask)


def sums(answers):
    """One for all the cases of a field."""
    places = collections.defaultdict(list)
    for (place, _), lines in answers.items():
        places[place].append(lines)
    return {place: digest(all_lines, 6) for place, all_lines in places.items()}


def show(topics):
    for topic, answers in of_kubernetes(topics):
        for (place, change), lines in answers.items():
            if change == "as it is":
                usual = lines[1:]
            print(topic, place, change, "->", "\n      ".join(l[:400] for l in lines if change == "as it is" or l not in usual))


def record(topics):
    for topic, answers in of_kubernetes(topics):
        (HERE / f"answers/{topic}.txt").write_text("".join(f"{value} {place}\n" for place, value in sums(answers).items()))


def check(topics):
    for topic, answers in of_skerry(topics):
        wanted = dict(reversed(line.split(" ", 1)) for line in (HERE / f"answers/{topic}.txt").read_text().splitlines())
        wrong = {place for place, _ in wanted.items() ^ sums(answers).items()}
        for (place, change), lines in [item for item in answers.items() if item[0][0] in wrong][:20]:
            print("   ", place, change, "->", lines)
        lib.check(not wrong, f"{topic}: {len(answers)} answers, not those of Kubernetes for {len(wrong)} fields {sorted(wrong)[:5] or ''}")


def compare(topics):
    wanted = dict(of_kubernetes(topics))  # first: Skerry is asked in a network of its own
    for topic, ours in of_skerry(topics):
        theirs, told, differing = wanted[topic], set(), 0
        for key in {**theirs, **ours}:
            a, b = theirs.get(key, ["not asked"]), ours.get(key, ["not asked"])
            if a == b:
                continue
            differing += 1
            if a[0] != b[0]:  # what became of an object that only one of them takes is beside the point
                a, b = (lines[:1] if lines[0].startswith("2") else lines for lines in (a, b))
            text = "".join(f"\n    {who} {line[:600]}" for who, x, y in (("Kubernetes", a, b), ("Skerry    ", b, a)) for line in x if line not in y)
            if text not in told:
                told.add(text)
                print(topic, *key, text)
        lib.check(not differing, f"{topic}: {differing} of {len(theirs)} answers differ")


if __name__ == "__main__":
    modes = {"--show": show, "--record": record, "--check": check}
    arguments = sys.argv[1:]
    mode = modes[arguments.pop(0)] if arguments and arguments[0] in modes else compare
    if any(a.startswith("-") for a in arguments):
        sys.exit(__doc__)
    mode(arguments or sorted(path.stem for path in HERE.glob("samples/*.yaml")))
    lib.done()
