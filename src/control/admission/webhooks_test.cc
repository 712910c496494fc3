// Whom webhooks are asked about, in which order, and what is made of their answers. The webhooks are functions here;
// kube/client/webhook_test.cc has real ones.
#include <doctest/doctest.h>

#include <mutex>

#include "control/admission/plugins.h"
#include "kube/auth/rbac.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

struct WebhookWorld {
  std::vector<Json> mutating, validating;  // the webhooks of one configuration each
  std::function<Result<Json>(const std::string& url, const Json& request)> answer;
  std::mutex mutex;
  std::vector<std::string> asked;

  SystemClock clock;
  SystemRandom random;
  Executor executor{4, clock};
  api::Catalog catalog;
  auth::Rbac rbac;
  Chain chain;

  WebhookWorld() {
    const Reader reader{[](const api::Gvr&, const std::string&, const std::string& name) {
                          return api::Object::from_json({{"metadata", {{"name", name}}}});
                        },
                        [this](const api::Gvr& gvr, const std::string&) {
                          std::vector<api::ObjectPtr> out;
                          const auto& webhooks = gvr.resource.starts_with("mutating") ? mutating : validating;
                          for (size_t i = 0; i < webhooks.size(); ++i)
                            out.push_back(api::Object::from_json(
                                {{"metadata", {{"name", "c" + std::to_string(i)}}}, {"webhooks", {webhooks[i]}}}));
                          return out;
                        }};
    const WebhookParts parts{
        catalog,
        rbac,
        executor,
        random,
        [this](const Json& config, const Json& review, std::chrono::seconds) -> Result<Json> {
          const std::string url = json::str(config, "url");
          {
            std::lock_guard lock(mutex);
            asked.push_back(url);
          }
          Json response = TRY(answer(url, review["request"]));
          response["uid"] = review["request"]["uid"];
          return Json{{"apiVersion", review["apiVersion"]}, {"kind", review["kind"]}, {"response", response}};
        },
        [](const Json& object, const api::Resource&, const api::Resource& to) -> Result<Json> {
          Json converted = object;
          converted["apiVersion"] = to.api_version();
          return converted;
        }};
    chain.add(make_mutating_webhooks(reader, parts));
    chain.add(make_validating_webhooks(reader, parts));
  }

  api::Request request(api::Verb verb = api::Verb::kCreate) {
    api::Request r;
    r.verb = verb;
    r.gvr = api::kConfigMaps;
    r.ns = "default";
    return r;
  }
  Json object() const {
    return {{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", {{"name", "cm"}}}, {"data", {{"start", "yes"}}}};
  }
  // "" or why not.
  std::string create(Json& sent, const api::Request& asked_for) {
    Attempt attempt{asked_for, *catalog.find(asked_for.gvr), api::Verb::kCreate, &sent, nullptr, {}};
    Status done = chain.mutate(attempt, sent);
    if (done) done = chain.validate(attempt);
    warnings = attempt.warnings;
    annotations = attempt.annotations;
    return done ? "" : done.error().message;
  }
  std::vector<std::string> warnings;
  std::map<std::string, std::string> annotations;
};

Json hook(const std::string& name, Json more = Json::object()) {
  Json webhook = {
      {"name", name + ".example.com"},
      {"clientConfig", {{"url", name}}},
      {"admissionReviewVersions", {"v1"}},
      {"sideEffects", "None"},
      {"failurePolicy", "Fail"},
      {"matchPolicy", "Equivalent"},
      {"timeoutSeconds", 10},
      {"rules", {{{"operations", {"*"}}, {"apiGroups", {"*"}}, {"apiVersions", {"*"}}, {"resources", {"*/*"}}}}}};
  webhook.update(more);
  return webhook;
}

Json patch(const Json& operations) {
  return {{"allowed", true}, {"patchType", "JSONPatch"}, {"patch", base64_encode(operations.dump())}};
}

Json allow() { return {{"allowed", true}}; }

}  // namespace

TEST_CASE("webhooks: each sees what those before it have made; unknown fields go; others see the result") {
  WebhookWorld w;
  w.mutating = {hook("one"), hook("two")};
  w.validating = {hook("judge")};
  w.answer = [](const std::string& url, const Json& request) -> Result<Json> {
    const Json& data = request["object"]["data"];
    if (url == "one")
      return patch({{{"op", "add"}, {"path", "/data/one"}, {"value", "yes"}},
                    {{"op", "add"}, {"path", "/unknown"}, {"value", 1}}});
    CHECK(data.contains("one"));
    CHECK(!request["object"].contains("unknown"));
    if (url == "two") return patch({{{"op", "add"}, {"path", "/data/two"}, {"value", "yes"}}});
    CHECK(data.contains("two"));
    CHECK(request["operation"] == "CREATE");
    CHECK(request["oldObject"].is_null());
    Json answer = allow();
    answer["warnings"] = {"careful"};
    answer["auditAnnotations"] = {{"key", "value"}};
    return answer;
  };
  Json sent = w.object();
  CHECK(w.create(sent, w.request()) == "");
  CHECK(sent["data"] == Json{{"start", "yes"}, {"one", "yes"}, {"two", "yes"}});
  CHECK(w.asked == std::vector<std::string>{"one", "two", "judge"});
  CHECK(w.warnings == std::vector<std::string>{"careful"});
  CHECK(w.annotations["judge.example.com/key"] == "value");
  CHECK(w.annotations["mutation.webhook.admission.k8s.io/round_0_index_1"] ==
        R"({"configuration":"c1","mutated":true,"webhook":"two.example.com"})");
  CHECK(w.annotations.contains("patch.webhook.admission.k8s.io/round_0_index_0"));
}

TEST_CASE("webhooks: who wants to is asked again when another one has changed the object after him, once") {
  WebhookWorld w;
  w.mutating = {hook("again", {{"reinvocationPolicy", "IfNeeded"}}), hook("never", {{"reinvocationPolicy", "Never"}}),
                hook("last", {{"reinvocationPolicy", "IfNeeded"}})};
  bool changes = true;
  w.answer = [&](const std::string& url, const Json& request) -> Result<Json> {
    if (url != "never" || !changes) return allow();
    return patch({{{"op", "add"}, {"path", "/data/n"}, {"value", request["uid"]}}});
  };
  Json sent = w.object();
  CHECK(w.create(sent, w.request()) == "");
  CHECK(w.asked == std::vector<std::string>{"again", "never", "last", "again"});
  w.asked.clear();
  changes = false;
  CHECK(w.create(sent, w.request()) == "");
  CHECK(w.asked == std::vector<std::string>{"again", "never", "last"});
}

TEST_CASE("webhooks: refusals, failures and the failurePolicy, in Kubernetes' words") {
  WebhookWorld w;
  const Error dead(Reason::kTimeout, "Post \"https://x/?timeout=10s\": context deadline exceeded");
  for (bool mutating : {true, false}) {
    CAPTURE(mutating);
    auto& webhooks = mutating ? w.mutating : w.validating;
    webhooks = {hook("h")};
    Json sent = w.object();
    w.answer = [](auto&&...) -> Result<Json> {
      return Json{{"allowed", false}, {"status", {{"message", "not here"}}}};
    };
    CHECK(w.create(sent, w.request()) == "admission webhook \"h.example.com\" denied the request: not here");
    w.answer = [&](auto&&...) -> Result<Json> { return dead; };
    CHECK(w.create(sent, w.request()) ==
          "Internal error occurred: failed calling webhook \"h.example.com\": failed to call webhook: " + dead.message);
    w.answer = [&](auto&&...) -> Result<Json> { return Error(Reason::kTooManyRequests, "too many"); };
    CHECK(w.create(sent, w.request()) == "too many");
    webhooks = {hook("h", {{"failurePolicy", "Ignore"}})};
    CHECK(w.create(sent, w.request()) == "too many");  // nobody was asked
    w.answer = [&](auto&&...) -> Result<Json> { return dead; };
    CHECK(w.create(sent, w.request()) == "");
    CHECK(w.annotations[std::string("failed-open.") + (mutating ? "mutation" : "validating") +
                        ".webhook.admission.k8s.io/round_0_index_0"] == "h.example.com");
    webhooks.clear();
  }
  w.mutating = {hook("h")};
  w.answer = [](auto&&...) -> Result<Json> { return patch({{{"op", "remove"}, {"path", "/data/none"}}}); };
  Json sent = w.object();
  CHECK(w.create(sent, w.request()).starts_with("Internal error occurred: "));
  CHECK(sent == w.object());
}

TEST_CASE("webhooks: a dry run reaches only those without side effects") {
  WebhookWorld w;
  w.answer = [](const std::string&, const Json& request) -> Result<Json> {
    CHECK(request["dryRun"] == true);
    return allow();
  };
  api::Request request = w.request();
  request.options.dry_run = true;
  Json sent = w.object();
  w.validating = {hook("h", {{"sideEffects", "NoneOnDryRun"}})};
  CHECK(w.create(sent, request) == "");
  w.validating = {hook("h", {{"sideEffects", "Some"}})};
  CHECK(w.create(sent, request) == "admission webhook \"h.example.com\" does not support dry run");
}

TEST_CASE("webhooks: match conditions, and what no webhook is asked about") {
  WebhookWorld w;
  w.answer = [](auto&&...) -> Result<Json> { return Json{{"allowed", false}}; };
  Json sent = w.object();
  w.validating = {
      hook("h", {{"matchConditions", {{{"name", "not-me"}, {"expression", "object.metadata.name != 'cm'"}}}}})};
  CHECK(w.create(sent, w.request()) == "");
  sent["metadata"]["name"] = "other";
  CHECK(w.create(sent, w.request()) == "admission webhook \"h.example.com\" denied the request without explanation");

  w.mutating = w.validating = {hook("h")};
  api::Request request = w.request();
  request.gvr = {"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"};
  request.ns = "";
  CHECK(w.create(sent, request) == "");
  // What the server itself needs before any pod can serve.
  request = w.request();
  request.user.name = "system:apiserver";
  CHECK(w.create(sent, request) != "");
  request.may_wait = false;
  CHECK(w.create(sent, request) == "");
}

TEST_CASE("webhooks: deletions and connections; of a status only the status can be changed") {
  WebhookWorld w;
  std::vector<std::string> seen;
  w.answer = [&](const std::string&, const Json& request) -> Result<Json> {
    seen.push_back(request["operation"].get<std::string>() + " " + json::str(request, "subResource"));
    return allow();
  };
  w.mutating = {hook("m")};
  w.validating = {hook("v")};
  api::Request request = w.request(api::Verb::kDelete);
  request.name = "cm";
  const Json stored = w.object();
  Attempt deletion{request, *w.catalog.find(request.gvr), api::Verb::kDelete, nullptr, &stored, {}};
  CHECK(w.chain.validate(deletion));

  request.gvr = api::kPods;
  request.subresource = "exec";
  Json options = {{"kind", "PodExecOptions"}, {"apiVersion", "v1"}, {"command", {"ls"}}};
  Attempt connection{request, *w.catalog.find(request.gvr), api::Verb::kOther, &options, nullptr, {}};
  CHECK(w.chain.connect(connection, options));
  CHECK(seen == std::vector<std::string>{"DELETE ", "DELETE ", "CONNECT exec", "CONNECT exec"});

  w.answer = [](auto&&...) -> Result<Json> {
    return patch({{{"op", "add"}, {"path", "/status/message"}, {"value", "seen"}},
                  {{"op", "replace"}, {"path", "/spec/nodeName"}, {"value", "elsewhere"}}});
  };
  request.subresource = "status";
  Json pod = {{"apiVersion", "v1"},
              {"kind", "Pod"},
              {"metadata", {{"name", "p"}, {"namespace", "default"}}},
              {"spec", {{"nodeName", "here"}, {"containers", {{{"name", "c"}, {"image", "i"}}}}}},
              {"status", {{"phase", "Running"}}}};
  const Json before = pod;
  Attempt status{request, *w.catalog.find(request.gvr), api::Verb::kUpdate, &pod, &before, {}};
  CHECK(w.chain.mutate(status, pod));
  CHECK(pod["status"]["message"] == "seen");
  CHECK(pod["spec"] == before["spec"]);
}

TEST_CASE("webhooks: a patch does not change the text of a stored quantity") {
  WebhookWorld w;
  w.mutating = {hook("m")};
  w.answer = [](auto&&...) -> Result<Json> {
    return patch({{{"op", "add"}, {"path", "/metadata/labels"}, {"value", {{"seen", "yes"}}}}});
  };
  api::Request request = w.request(api::Verb::kUpdate);
  request.gvr = api::kPods;
  const Json stored = {
      {"apiVersion", "v1"},
      {"kind", "Pod"},
      {"metadata", {{"name", "p"}, {"namespace", "default"}}},
      {"spec", {{"overhead", {{"memory", "64000"}}}, {"containers", {{{"name", "c"}, {"image", "i"}}}}}}};
  Json pod = stored;
  Attempt update{request, *w.catalog.find(request.gvr), api::Verb::kUpdate, &pod, &stored, {}};
  REQUIRE(w.chain.mutate(update, pod));
  CHECK(pod["metadata"]["labels"]["seen"] == "yes");
  CHECK(pod["spec"]["overhead"]["memory"] == "64000");
}
