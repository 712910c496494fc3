#include <doctest/doctest.h>

#include "control/admission/plugins.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

struct Allows final : auth::Authorizer {
  auth::Decision authorize(const auth::Attributes& a) const override {
    asked.push_back(a.user.name + " " + a.verb + " " + a.resource + " " + a.ns + "/" + a.name);
    return {a.resource == allowed ? auth::Decision::Kind::kAllow : auth::Decision::Kind::kNoOpinion, "no role"};
  }
  std::string allowed = "pods";
  mutable std::vector<std::string> asked;
};

// Objects by "resource/namespace/name", and the plugins over them.
struct Cluster {
  std::map<std::string, api::ObjectPtr> objects;
  const api::Catalog catalog{};
  Allows authorizer;

  void put(const std::string& key, const Json& object) { objects[key] = api::Object::from_json(object); }
  PolicyParts parts() {
    return {{[this](const api::Gvr& gvr, const std::string& ns, const std::string& name) -> api::ObjectPtr {
               auto it = objects.find(gvr.resource + "/" + ns + "/" + name);
               return it == objects.end() ? nullptr : it->second;
             },
             [this](const api::Gvr& gvr, const std::string& ns) {
               std::vector<api::ObjectPtr> out;
               for (const auto& [key, value] : objects)
                 if (key.starts_with(gvr.resource + "/" + ns)) out.push_back(value);
               return out;
             }},
            catalog,
            authorizer,
            [](const Json& object, const api::Resource&, const api::Resource&) -> Result<Json> { return object; },
            [](const api::Resource&, api::ObjectPtr stored) -> Result<api::ObjectPtr> { return stored; }};
  }

  // A policy with one binding. `spec` and `binding` are added to what every test needs.
  void policy(const std::string& name, const char* spec, const char* binding = "{}", bool mutates = false) {
    const std::string prefix = mutates ? "mutating" : "validating", sort = mutates ? "Mutating" : "Validating";
    Json policy = {{"apiVersion", "admissionregistration.k8s.io/v1"},
                   {"kind", sort + "AdmissionPolicy"},
                   {"metadata", {{"name", name}}}};
    policy["spec"] = Json::parse(R"j({"matchConstraints": {"resourceRules": [
        {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"]}]}})j");
    policy["spec"].update(Json::parse(spec));
    Json bound = {{"apiVersion", "admissionregistration.k8s.io/v1"},
                  {"kind", sort + "AdmissionPolicyBinding"},
                  {"metadata", {{"name", "b"}}},
                  {"spec", {{"policyName", name}}}};
    if (!mutates) bound["spec"]["validationActions"] = {"Deny"};
    bound["spec"].update(Json::parse(binding));
    for (Json* object : {&policy, &bound}) {
      const auto row = catalog.find_kind("admissionregistration.k8s.io/v1", json::str(*object, "kind"));
      REQUIRE(api::set_defaults(*row, *object));
    }
    put(prefix + "admissionpolicies//" + name, policy);
    put(prefix + "admissionpolicybindings//" + name, bound);
  }
};

struct Answer {
  std::string error;
  std::string reason;
  std::vector<std::string> warnings;
  std::map<std::string, std::string> annotations;
  Json object;
};

const Json kPod = Json::parse(R"j({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": "n"},
    "spec": {"replicas": 3, "containers": [{"name": "c", "image": "x"}]}})j");

// A pod that is created.
Answer write(Cluster& cluster, bool mutates, Json object = kPod) {
  Chain chain;
  chain.add(mutates ? make_mutating_policies(cluster.parts()) : make_validating_policies(cluster.parts()));
  api::Request request;
  request.verb = api::Verb::kCreate;
  request.gvr = api::kPods;
  request.ns = "n";
  request.user.name = "ann";
  Attempt attempt{request, *cluster.catalog.find(api::kPods), api::Verb::kCreate, &object, nullptr, {}};
  const Status done = mutates ? chain.mutate(attempt, object) : chain.validate(attempt);
  Answer out{done ? "" : done.error().message, done ? "" : std::string(reason_name(done.error().reason)),
             attempt.warnings, attempt.annotations, object};
  return out;
}

std::string refused(const char* spec, const char* binding = "{}") {
  Cluster cluster;
  cluster.put("namespaces//n", {{"metadata", {{"name", "n"}, {"labels", {{"team", "red"}}}}}});
  cluster.put("configmaps/n/limits",
              {{"metadata", {{"name", "limits"}, {"namespace", "n"}}}, {"data", {{"most", "2"}}}});
  cluster.policy("p.example", spec, binding);
  std::string error = write(cluster, false).error;
  const std::string words =
      "pods \"p\" is forbidden: ValidatingAdmissionPolicy 'p.example' with binding 'b' denied request: ";
  return error.starts_with(words) ? error.substr(words.size()) : error;
}

}  // namespace

TEST_CASE("validating policies: what they say of a pod") {
  struct Case {
    const char *spec, *error;
  };
  const Case cases[] = {
      {R"j({"validations": [{"expression": "object.spec.replicas > 1"}]})j", ""},
      {R"j({"validations": [{"expression": " object.spec.replicas > 5"}]})j",
       "failed expression: object.spec.replicas > 5"},
      {R"j({"validations": [{"expression": "false", "message": "no "}]})j", "no"},
      {R"j({"validations": [{"expression": "false", "message": "no", "messageExpression": "'not ' + request.name"}]})j",
       "not p"},
      {R"j({"validations": [{"expression": "false", "message": "no", "messageExpression": "object.nothing"}]})j", "no"},
      {R"j({"validations": [{"expression": "oldObject == null && request.operation == 'CREATE' && request.userInfo.username == 'ann'"}]})j",
       ""},
      {R"j({"validations": [{"expression": "namespaceObject.metadata.labels.team == 'blue'"}]})j",
       "failed expression: namespaceObject.metadata.labels.team == 'blue'"},
      {R"j({"validations": [{"expression": "object.nothing == 1"}]})j",
       "expression 'object.nothing == 1' resulted in error: no such key: nothing"},
      {R"j({"failurePolicy": "Ignore", "validations": [{"expression": "object.nothing == 1"}]})j", ""},
      {R"j({"matchConditions": [{"name": "a", "expression": "request.namespace == 'x'"}], "validations": [{"expression": "false"}]})j",
       ""},
      {R"j({"matchConditions": [{"name": "a", "expression": "object.nothing"}], "validations": [{"expression": "true"}]})j",
       "compilation error: must evaluate to bool but got dyn"},
      {R"j({"variables": [{"name": "a", "expression": "object.spec.replicas"}, {"name": "b", "expression": "variables.a * 2"}],
           "validations": [{"expression": "variables.b == 7", "messageExpression": "string(variables.b)"}]})j",
       "6"},
      // What nobody asks for is not worked out.
      {R"j({"variables": [{"name": "a", "expression": "object.nothing"}], "validations": [{"expression": "true || variables.a"}]})j",
       ""},
      {R"j({"variables": [{"name": "a", "expression": "object.nothing"}], "validations": [{"expression": "variables.a == 1"}]})j",
       "expression 'variables.a == 1' resulted in error: composited variable \"a\" fails to evaluate: no such key: "
       "nothing"},
      // A name that is given twice: the second may refer to the first.
      {R"j({"variables": [{"name": "a", "expression": "1"}, {"name": "a", "expression": "variables.a + 1"}], "validations": [{"expression": "variables.a == 2"}]})j",
       ""},
      {R"j({"validations": [{"expression": "authorizer.group('').resource('pods').check('get').allowed() && !authorizer.serviceAccount('n', 's').group('').resource('secrets').check('get').allowed()"}]
})j",
       ""},
      {R"j({"validations": [{"expression": "authorizer.requestResource.check('approve').allowed()"}]
})j",
       ""},
      {R"j({"paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}, "validations": [{"expression": "params == null"}]})j",
       ""},
  };
  for (const Case& c : cases) {
    CAPTURE(c.spec);
    CHECK(refused(c.spec) == c.error);
  }
}

TEST_CASE("validating policies: parameters") {
  const char* spec = R"j({"paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
      "validations": [{"expression": "object.spec.replicas <= int(params.data.most)", "messageExpression": "'at most ' + params.data.most"}]
})j";
  CHECK(refused(spec, R"j({"paramRef": {"name": "limits", "parameterNotFoundAction": "Deny"}})j") == "at most 2");
  CHECK(refused(spec, R"j({"paramRef": {"selector": {}, "parameterNotFoundAction": "Deny"}})j") == "at most 2");
  CHECK(refused(spec, R"j({"paramRef": {"name": "none", "parameterNotFoundAction": "Allow"}})j") == "");
  CHECK(refused(spec, R"j({"paramRef": {"name": "none", "parameterNotFoundAction": "Deny"}})j") ==
        "failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction");
  const char* unknown =
      R"j({"paramKind": {"apiVersion": "a.b/v1", "kind": "C"}, "validations": [{"expression": "true"}]})j";
  CHECK(refused(unknown, R"j({"paramRef": {"name": "x", "parameterNotFoundAction": "Allow"}})j") ==
        "pods \"p\" is forbidden: ValidatingAdmissionPolicy 'p.example' denied request: failed to configure policy: "
        "failed to find resource referenced by paramKind: 'a.b/v1, Kind=C'");
}

TEST_CASE("validating policies: warnings, notes for the audit log, reasons") {
  Cluster cluster;
  cluster.policy("p", R"j({"validations": [{"expression": "true"}, {"expression": "false", "message": "no"}],
      "auditAnnotations": [{"key": "k", "valueExpression": "'by ' + request.userInfo.username"}, {"key": "none", "valueExpression": "null"}]})j",
                 R"j({"validationActions": ["Warn", "Audit"]})j");
  Answer answer = write(cluster, false);
  CHECK(answer.error == "");
  CHECK(answer.warnings ==
        std::vector<std::string>{"Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': no"});
  CHECK(
      answer.annotations ==
      std::map<std::string, std::string>{
          {"p/k", "by ann"},
          {"validation.policy.admission.k8s.io/validation_failure",
           R"j([{"binding":"b","expressionIndex":1,"message":"no","policy":"p","validationActions":["Warn","Audit"]}])j"}});
  cluster.policy("p", R"j({"validations": [{"expression": "false", "reason": "Forbidden"}]})j");
  CHECK(write(cluster, false).reason == "Forbidden");
  cluster.policy("p", R"j({"validations": [{"expression": "false"}]})j");
  CHECK(write(cluster, false).reason == "Invalid");
}

TEST_CASE("validating policies: costs have a bound, for each expression and for all of a policy") {
  const std::string loop = "[0,1,2,3,4,5,6,7,8,9]", deep = loop + ".all(a, " + loop + ".all(b, " + loop + ".all(c, " +
                                                           loop + ".all(d, " + loop + ".all(e, true)))))";
  Json spec;
  for (int i = 0; i < 40; ++i) spec["validations"].push_back({{"expression", deep}});
  CHECK(refused(json::dump(spec).c_str()) ==
        "validation failed due to running out of cost budget, no further validation rules will be run");
  spec["failurePolicy"] = "Ignore";
  CHECK(refused(json::dump(spec).c_str()).empty());
  spec = {{"validations", Json::array({{{"expression", loop + ".all(z, " + deep + ")"}}})}};
  CHECK(refused(json::dump(spec).c_str())
            .ends_with("resulted in error: operation cancelled: actual cost limit exceeded"));
  // Variables that refer to each other without an end in sight.
  spec = {{"validations", Json::array({{{"expression", "variables.v99 == 0"}}})}};
  spec["variables"].push_back({{"name", "v0"}, {"expression", "0"}});
  for (int i = 1; i < 100; ++i)
    spec["variables"].push_back(
        {{"name", "v" + std::to_string(i)}, {"expression", "variables.v" + std::to_string(i - 1)}});
  CHECK(refused(json::dump(spec).c_str()).find("variables refer to each other too deeply") != std::string::npos);
}

TEST_CASE("policies see no policies") {
  Cluster cluster;
  cluster.policy("p", R"j({"validations": [{"expression": "false"}]})j");
  Chain chain;
  chain.add(make_validating_policies(cluster.parts()));
  for (const char* resource :
       {"validatingadmissionpolicies", "mutatingadmissionpolicybindings", "validatingwebhookconfigurations"}) {
    api::Request request;
    request.gvr = {"admissionregistration.k8s.io", "v1", resource};
    Json object = {{"metadata", {{"name", "x"}}}};
    Attempt attempt{request, *cluster.catalog.find(request.gvr), api::Verb::kUpdate, &object, &object, {}};
    CHECK(chain.validate(attempt).has_value() == (resource != std::string("validatingwebhookconfigurations")));
  }
}

TEST_CASE("mutating policies: what they make of a pod") {
  struct Case {
    const char *type, *expression, *changed, *error;
  };
  const Case cases[] = {
      {"ApplyConfiguration", "Object{metadata: Object.metadata{labels: {'a': request.operation}}}",
       R"j({"/metadata/labels/a": "CREATE"})j", ""},
      {"ApplyConfiguration",
       "Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, image: "
       "'r/' + c.image})}}",
       R"j({"/spec/containers/0/image": "r/x", "/spec/containers/0/imagePullPolicy": "Always"})j", ""},
      {"ApplyConfiguration", "Object{spec: Object.spec{containers: [Object.spec.containers{name: 'd', image: 'y'}]}}",
       R"j({"/spec/containers/1/name": "d"})j", ""},
      {"ApplyConfiguration", "Object{spec: Object.spec{?hostname: optional.none()}}", "{}", ""},
      {"ApplyConfiguration", "Object{spec: Object.spec{containers: [Object.spec.containers{name: 'c', args: ['x']}]}}",
       "{}",
       "error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: "
       ".spec.containers[0].args"},
      {"ApplyConfiguration", "Object{spec: Object.wrong{hostname: 'x'}}", "{}",
       "type mismatch: unexpected type name \"Object.wrong\", expected \"Object.spec\", which matches field name path "
       "from root Object type"},
      {"ApplyConfiguration", "Object{spec: Object.spec{nothing: 1}}", "{}",
       "error applying patch: failed to convert patch object to typed object: .spec.nothing: field not declared in "
       "schema"},
      {"JSONPatch",
       "[JSONPatch{op: 'add', path: '/metadata/labels', value: {'a': 'b'}}, JSONPatch{op: 'add', path: "
       "'/metadata/labels/' + jsonpatch.escapeKey('x/y'), value: 'z'}]",
       R"j({"/metadata/labels/a": "b", "/metadata/labels/x~1y": "z"})j", ""},
      {"JSONPatch",
       "[JSONPatch{op: 'test', path: '/metadata/name', value: 'q'}, JSONPatch{op: 'remove', path: '/spec'}]",
       R"j({"/metadata/name": "p"})j", ""},
      {"JSONPatch",
       "[JSONPatch{op: 'add', path: '/spec/securityContext', value: Object.spec.securityContext{runAsUser: 5}}]",
       R"j({"/spec/securityContext/runAsUser": 5})j", ""},
  };
  for (const Case& c : cases) {
    CAPTURE(c.expression);
    Cluster cluster;
    Json spec = {{"mutations", Json::array({{{"patchType", c.type}}})}};
    spec["mutations"][0][c.type == std::string("JSONPatch") ? "jsonPatch" : "applyConfiguration"]["expression"] =
        c.expression;
    cluster.policy("m", json::dump(spec).c_str(), "{}", true);
    Json pod = kPod;
    pod["spec"].erase("replicas");
    Answer answer = write(cluster, true, pod);
    CHECK(answer.error ==
          (c.error[0] == '\0' ? "" : "policy 'm' with binding 'b' denied request: " + std::string(c.error)));
    const Json changed = Json::parse(c.changed);
    for (const auto& [path, value] : changed.items()) {
      const Json::json_pointer at(path);
      REQUIRE(answer.object.contains(at));
      CHECK(answer.object.at(at) == value);
    }
  }
}

TEST_CASE("mutating policies: who wants to sees what others have changed since") {
  auto labels = [](const char* first_policy) {
    Cluster cluster;
    Json count = Json::parse(R"j({"mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression":
      "Object{metadata: Object.metadata{labels: {'seen': string(size(object.metadata.?labels.orValue({})))}}}"}}]})j");
    count["reinvocationPolicy"] = first_policy;
    cluster.policy("a", json::dump(count).c_str(), "{}", true);
    cluster.policy(
        "b",
        R"j({"reinvocationPolicy": "Never", "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression":
      "Object{metadata: Object.metadata{labels: {'b': 'x'}}}"}}]})j",
        "{}", true);
    Json pod = kPod;
    pod["spec"].erase("replicas");
    return write(cluster, true, pod).object["metadata"]["labels"];
  };
  CHECK(labels("Never") == Json({{"seen", "0"}, {"b", "x"}}));
  CHECK(labels("IfNeeded") == Json({{"seen", "2"}, {"b", "x"}}));
}
