"""Sends the cases of a sample to an API server, and keeps of each answer what any server should say alike."""
import http.client, json, re, time, urllib.parse

import cases

NAMESPACE = "validation"
OWN_METADATA = ("uid", "resourceVersion", "creationTimestamp", "managedFields")
OWN_WARNINGS = re.compile("not honoured yet|no part of Skerry acts")
# What differs from one run to the next, and words that changed between releases of Kubernetes wherever they stand.
ALIKE = [(re.compile(pattern), text) for pattern, text in [
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UID"),
    (r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z", "TIME"),
    (r"kube-api-access-\w{5}", "kube-api-access"),
    (r"\b10\.43\.\d+\.\d+", "CLUSTER-IP"),
    (r'([nN]odePort": )3[012]\d\d\d\b', r'\1"NODE-PORT"'),
    (r"x{100,}", "LONG"),
    (r"(must be no more than \d+) bytes", r"\1 characters"),
    (r"(metadata\.ownerReferences)\[\d+\](?=[\w.]*: )", r"\1"),
    (r"a qualified name must consist", "a valid label key must consist"),
]]


def cause_text(cause):
    """Without the structures and differences that Kubernetes prints in the names of its own source."""
    message = cause.get("message", "").split("\n")[0]
    if start := re.match(r"[A-Z][a-z ]+: (?=[\[{]|null)", message):
        try:
            message = start[0] + "VALUE" + message[json.JSONDecoder().raw_decode(message, start.end())[1]:]
        except ValueError:
            pass
    return f"{cause.get('field', '')}: {message}"


def leaves(value):
    return {cases.name_of(path): inner for path, inner in cases.fields(value)
            if inner not in (None, []) and (inner == {} or not isinstance(inner, (dict, list)))}


def essence(case, code, warnings, body):
    """Lines: the code, then the causes of a refusal, or the warnings and how the object differs from what was sent."""
    if code == 422:
        lines = {cause_text(c) for c in body.get("details", {}).get("causes", [])}
    elif code >= 400:
        lines = set() if "cannot be handled as" in body["message"] else {body["message"]}
    else:
        sent, got = (leaves(cases.merged(o, {"metadata": dict.fromkeys(OWN_METADATA)})) for o in (case.object, body))
        lines = {f'"{field}": {json.dumps(got.get(field))}' for field in sent.keys() | got.keys() if sent.get(field) != got.get(field)}
        lines |= {"Warning: " + w for w in warnings if not OWN_WARNINGS.search(w)}
    text = "\n".join(lines)
    for pattern, alike in ALIKE:
        text = pattern.sub(alike, text)
    return [str(code)] + sorted(set(text.splitlines()))


class Api:
    def __init__(self, url, context, token=None):
        self.connection = http.client.HTTPSConnection(urllib.parse.urlsplit(url).netloc, context=context, timeout=60)
        self.headers = {"Authorization": "Bearer " + token} if token else {}

    def call(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.connection.request(method, path, body and json.dumps(body).encode(), {**self.headers, "Content-Type": kind})
        answer = self.connection.getresponse()
        text = answer.read()
        return answer.status, answer.headers.get_all("Warning", []), json.loads(text) if text.startswith(b"{") else {"message": text.decode()}

    def until(self, what, found):
        end = time.time() + 30
        while not (value := found()):
            if time.time() > end:
                raise RuntimeError("waited in vain for " + what)
            time.sleep(0.02)
        return value

    def begin(self, topic):
        self.connection.close()
        self.namespace = f"{NAMESPACE}-{topic.replace('_', '-')}"
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace}})
        self.call("POST", f"/api/v1/namespaces/{self.namespace}/serviceaccounts", {"metadata": {"name": "default"}, "automountServiceAccountToken": False})
        self.call("PATCH", f"/api/v1/namespaces/{self.namespace}/serviceaccounts/default", {"automountServiceAccountToken": False})

    def place(self, sample):
        """The path of the sample's collection, and whether anything is kept there."""
        group = ("/apis/" if "/" in sample["apiVersion"] else "/api/") + sample["apiVersion"]
        row = self.until(sample["kind"], lambda: next(
            (r for r in self.call("GET", group)[2].get("resources", []) if r["kind"] == sample["kind"] and "/" not in r["name"]), None))
        return f"{group}{'/namespaces/' + self.namespace if row['namespaced'] else ''}/{row['name']}", "update" in row["verbs"]

    def remove(self, path):
        if self.call("DELETE", path, {"gracePeriodSeconds": 0, "propagationPolicy": "Background"})[0] >= 400:
            return
        left = self.call("PATCH", path, {"metadata": {"finalizers": None}})[2]
        if left.get("kind") == "Namespace":
            self.call("PUT", path + "/finalize", {**left, "spec": {}})
        self.until("the end of " + path, lambda: self.call("GET", path)[0] == 404)

    def put(self, path, value, query=""):
        """Whatever else has written the object meanwhile."""
        for _ in range(20):
            answer = self.call("PUT", path + query, cases.merged(value, {"metadata": {"resourceVersion": self.revision}}))
            if answer[0] != 409:
                break
            self.revision = self.call("GET", path)[2]["metadata"]["resourceVersion"]
        return answer

    def ask(self, sample):
        """[write, field, change, lines] for each case."""
        answers = []

        def note(case, answer):
            answers.append([case.write, case.field, case.change, essence(case, *answer)])

        collection, is_kept = self.place(sample)
        name = sample.get("metadata", {}).get("name")
        path = f"{collection}/{urllib.parse.quote(name)}" if name and is_kept else None
        if path:
            self.remove(path)
        for case in cases.creates(sample):
            note(case, self.call("POST", collection + "?dryRun=All", case.object))
        code, _, stored = self.call("POST", collection, cases.plain(sample)) if path else (0, 0, 0)
        if code != 201:
            return answers
        self.revision = stored["metadata"]["resourceVersion"]
        stored["metadata"].pop("managedFields", None)
        if "status" in sample:
            stored = cases.merged(stored, {"status": sample["status"]})
            note(cases.Case("status", "-", "as it is", stored), self.put(path + "/status", stored))
        for case in cases.updates(sample, stored):
            answer = self.put(path + "/status" * (case.write == "status"), case.object, "?dryRun=All")
            if case.write == "update" and answer[0] == 200:  # the status is that of whoever wrote last
                answer[2]["status"] = case.object.get("status")
            note(case, answer)
        if not sample.get("_stays"):
            self.remove(path)
        return answers
