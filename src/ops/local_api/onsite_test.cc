#include <doctest/doctest.h>

#include "kube/auth/certificates.h"
#include "kube/kubeconfig/proof.h"
#include "ops/local_api/book.h"
#include "ops/local_api/rights.h"
#include "ops/local_api/roll.h"
#include "ops/local_api/workloads.h"

namespace skerry::onsite {
namespace {

Json parsed(const std::string& text) { return json::parse_json(text).value(); }
Json with_containers(const std::string& list) { return parsed(R"({"spec":{"containers":)" + list + "}}"); }

TEST_CASE("on site: fields are those of server-side apply, and lead from before to after") {
  const struct {
    const char *before, *after, *text;
  } cases[] = {
      {R"([{"name":"a","image":"1"},{"name":"b"}])", R"([{"name":"a","image":"2"},{"name":"b"}])",
       R"(.spec.containers[name="a"].image: "1" -> "2")"},
      {R"([{"name":"a"}])", R"([{"name":"a","env":[{"name":"X"}]}])",
       R"(.spec.containers[name="a"].env[name="X"]: none -> {"name":"X"})"},
      {R"([{"name":"a","env":[{"name":"X"}]}])", R"([{"name":"a"}])",
       R"(.spec.containers[name="a"].env[name="X"]: {"name":"X"} -> none)"},
      {R"([{"name":"a","livenessProbe":{"periodSeconds":1}}])", R"([{"name":"a"}])",
       R"(.spec.containers[name="a"].livenessProbe: {"periodSeconds":1} -> none)"},
      {R"([{"name":"a"},{"name":"b"}])", R"([{"name":"b"},{"name":"a"}])",
       R"(.spec.containers: [{"name":"a"},{"name":"b"}] -> [{"name":"b"},{"name":"a"}])"},
  };
  for (const auto& c : cases) {
    Json object = with_containers(c.before);
    const Fields fields = fields_between(type_of(api::kPods), object, with_containers(c.after));
    CHECK(fields_text(fields) == c.text);
    for (int times = 0; times < 2; ++times) {
      CHECK(merge_fields(type_of(api::kPods), object, fields).empty());
      CHECK(object == with_containers(c.after));
    }
  }
}

TEST_CASE("on site: a change is merged whole unless somebody else has changed one of its fields") {
  const auto type = type_of(api::kPods);
  const Fields fields = fields_between(type, with_containers(R"([{"name":"a","image":"1"}])"),
                                       with_containers(R"([{"name":"a","image":"2","args":["x"]}])"));
  Json other_field = with_containers(R"([{"name":"z"},{"name":"a","image":"1","workingDir":"/"}])");
  CHECK(merge_fields(type, other_field, fields).empty());
  CHECK(other_field == with_containers(R"([{"name":"z"},{"name":"a","image":"2","args":["x"],"workingDir":"/"}])"));
  for (const char* meanwhile : {R"([{"name":"a","image":"3"}])", R"([{"name":"b","image":"1"}])"}) {
    Json object = with_containers(meanwhile);
    CHECK(!merge_fields(type, object, fields).empty());
    CHECK(object == with_containers(meanwhile));
  }
}

TEST_CASE("on site: what no admission has seen gets into a pod only by somebody without limits") {
  const Json from = with_containers(R"([{"name":"a","image":"1"}])");
  Json to = with_containers(R"([{"name":"a","image":"2","securityContext":{"privileged":true}}])");
  to["spec"]["hostPID"] = true;
  Change change;
  change.fields = {{{"f:spec", "f:template", "f:spec", "f:hostPID"}, Json(), true}};
  CHECK(fields_text(pod_fields(from, to, {&change})) == R"(.spec.containers[name="a"].image: "1" -> "2")");
  change.unlimited = true;
  CHECK(pod_fields(from, to, {&change}).size() == 2);
}

// Of each pod: its name, which begins with s if it was made on site; + it fits; ! ready, h held, e ending.
std::string step_after(Goal goal, std::initializer_list<std::string> pods) {
  std::vector<Member> members;
  for (const std::string& pod : pods) {
    const auto has = [&](char c) { return pod.find(c, 2) != std::string::npos; };
    members.push_back({pod.substr(0, 2), pod[0] == 's', has('+'), has('!'),
                       has('h')   ? Member::Is::kHeld
                       : has('e') ? Member::Is::kEnding
                                  : Member::Is::kRunning});
  }
  const Step step = next_step(goal, members);
  std::string text = "make " + std::to_string(step.make);
  for (const std::string& uid : step.release) text += ", run " + uid;
  for (const std::string& uid : step.stop) text += ", stop " + uid;
  return text;
}

TEST_CASE("on site: the next step of a roll") {
  const Goal two{.wanted = 2, .surge = 1}, alone{.wanted = 1, .exclusive = true};
  CHECK(step_after(two, {"a1+!"}) == "make 1");
  CHECK(step_after(two, {"a1!", "a2!"}) == "make 1");
  CHECK(step_after(two, {"a1!", "a2!", "s1+"}) == "make 0");
  CHECK(step_after(two, {"a1", "a2", "s1+"}) == "make 0");  // after a boot
  CHECK(step_after(two, {"a1!", "a2", "s1+!"}) == "make 0, stop a2");
  CHECK(step_after(two, {"a1+!", "a2+!", "s1"}) == "make 0, stop s1");  // undone
  CHECK(step_after(two, {"a1+", "a2+!", "a3+!"}) == "make 0, stop a1");
  CHECK(step_after(two, {"a1+h", "a2+h", "s1!", "s2!"}) == "make 0, run a1");
  CHECK(step_after({}, {"a1+!", "s1+!"}) == "make 0, stop a1, stop s1");
  CHECK(step_after(alone, {"a1!"}) == "make 0, stop a1");
  CHECK(step_after(alone, {"a1e"}) == "make 0");
  CHECK(step_after(alone, {"a1h"}) == "make 1");
  CHECK(step_after(alone, {"a1+h", "s1e"}) == "make 0");
}

TEST_CASE("on site: pods made there go only for pods of the cluster") {
  const Goal one{.wanted = 1, .surge = 1, .unavailable = 1, .makes_pods = false};
  const Goal alone{.wanted = 1, .exclusive = true, .makes_pods = false};
  CHECK(step_after(one, {"s1!"}) == "make 0");
  CHECK(step_after(one, {"s1!", "a1+h"}) == "make 0, run a1");
  CHECK(step_after(one, {"s1!", "a1+"}) == "make 0");
  CHECK(step_after(one, {"s1!", "a1+!"}) == "make 0, stop s1");
  CHECK(step_after(alone, {"s1!"}) == "make 0");
  CHECK(step_after(alone, {"s1!", "a1+h"}) == "make 0, stop s1");
}

Change numbered(int64_t number, Path path = {"f:spec", "f:replicas"}) {
  Change change;
  change.book = "book";
  change.number = number;
  change.by = "root";
  change.gvr = api::kDeployments;
  change.ns = change.name = "a";
  change.fields = {{std::move(path), 1, 2}};
  change.say();
  return change;
}

TEST_CASE("on site: the ledger takes a number once, and forgets nothing that is open") {
  Ledger ledger;
  ledger.take_in({numbered(1), numbered(2)}, "book");
  ledger.take_in({numbered(2)}, "book");
  REQUIRE(ledger.changes.size() == 2);
  CHECK(ledger.changes[0].first_use);
  ledger.changes[1].state = State::kDone;
  for (int64_t number = 3; number < 30; ++number) {
    ledger.take_in({numbered(number)}, "book");
    ledger.changes.back().state = State::kDone;
  }
  Json book;
  ledger.write_to(book);
  ledger = Ledger::of(book);
  CHECK(ledger.find(numbered(1)) != nullptr);
  CHECK(ledger.find(numbered(2)) == nullptr);
  ledger.take_in({numbered(2)}, "book");
  CHECK(!ledger.changes.back().first_use);
  for (int64_t number = 100; number < 300; ++number) ledger.take_in({numbered(number)}, "book");
  CHECK(ledger.changes.size() <= kMostChanges + 10);
  CHECK(read_changes(write_changes({numbered(1, {"f:metadata", "f:ownerReferences"}), numbered(2, {"f:status"})}))
            .empty());
}

TEST_CASE("on site: a signature names a person only for its purpose, and while his certificate lasts") {
  const auto authority = auth::Authority::create("clients").value(), other = auth::Authority::create("other").value();
  const WallTime now = WallTime() + std::chrono::years(60);
  const auto name_by = [&](const char* name, std::string_view purpose, const std::string& trusted, WallTime at) {
    auth::CertificateSpec spec;
    spec.common_name = name;
    spec.client = true;
    const auth::KeyPair pair = authority.issue(spec, now).value();
    const auto user = signer_of(pair.cert_pem, purpose, "text",
                                kubeconfig::sign(pair.key_pem, kubeconfig::kToAsk, "text").value(), trusted, at);
    return user ? user->name : "";
  };
  CHECK(name_by("ann", kubeconfig::kToAsk, other.cert_pem() + authority.cert_pem(), now) == "ann");
  CHECK(name_by("ann", kubeconfig::kToChange, authority.cert_pem(), now) == "");
  CHECK(name_by("ann", kubeconfig::kToAsk, other.cert_pem(), now) == "");
  CHECK(name_by("ann", kubeconfig::kToAsk, authority.cert_pem(), now + std::chrono::years(2)) == "");
  CHECK(name_by("system:node:box", kubeconfig::kToAsk, authority.cert_pem(), now) == "");
}

TEST_CASE("on site: a node is told only of people, and of the kinds that it shows") {
  const Json binding = parsed(R"({"metadata":{"namespace":"a"},"subjects":[{"kind":"Group","name":"staff"},
                                  {"kind":"ServiceAccount","name":"robot"}]})");
  const Json role = parsed(R"({"rules":[{"apiGroups":[""],"verbs":["get"],"resources":["secrets","pods/log"]},
                               {"apiGroups":[""],"verbs":["list"],"resources":["persistentvolumes"]}]})");
  const Json grants = Json::array({grant_of(binding, role)});
  CHECK(json::dump(grants).find("robot") == std::string::npos);
  CHECK(json::dump(grants).find("secrets") == std::string::npos);
  auth::Attributes asked;
  asked.user.groups = {"staff"};
  asked.verb = "get";
  asked.resource = "pods";
  asked.ns = "a";
  CHECK(!is_granted(grants, asked));
  asked.subresource = "log";
  CHECK(is_granted(grants, asked));
  asked.ns = "";
  CHECK(!is_granted(grants, asked));
  Json cluster_binding = binding;
  cluster_binding["metadata"].erase("namespace");
  asked.verb = "list";
  asked.resource = "persistentvolumes";
  asked.subresource = "";
  CHECK(is_granted(Json::array({grant_of(cluster_binding, role)}), asked));
}

}  // namespace
}  // namespace skerry::onsite
