// Custom kinds that a webhook converts, through the registry. How one is reached: app/server/custom_kinds_test.cc.
#include "control/registry/views.h"

#include <doctest/doctest.h>

#include <thread>

#include "control/registry/test_support.h"
#include "kube/api/custom_kind.h"
#include "lib/base/guarded.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

const api::Gvr kOld{"example.com", "v1", "berths"}, kNew{"example.com", "v2", "berths"};

// v1 has {place: "east/3"}, v2 {harbour: east, number: 3}.
Json spec_in(const std::string& version, const Json& spec) {
  if (version == "example.com/v2" && spec.contains("place")) {
    const std::string place = spec["place"];
    const size_t slash = place.find('/');
    return {{"harbour", place.substr(0, slash)}, {"number", std::stoi(place.substr(slash + 1))}};
  }
  if (version == "example.com/v1" && spec.contains("harbour"))
    return {{"place", spec["harbour"].get<std::string>() + "/" + std::to_string(spec["number"].get<int>())}};
  return spec;
}

struct Webhook {
  struct State {
    std::vector<size_t> calls;  // how many objects each had
    bool away = false, closed = false;
  };
  Mutex mutex;
  ConditionVariable changed;
  State state;  // guarded by mutex

  Result<Json> operator()(const Json& config, const Json& review) {
    CHECK(config["url"] == "https://berths.example.com/convert");
    std::unique_lock l(mutex);
    state.calls.push_back(review["request"]["objects"].size());
    changed.notify_all();
    changed.wait(l, [&] { return !state.closed; });
    if (state.away) return Error(Reason::kServiceUnavailable, "Post \"https://berths\": connect: connection refused");
    const std::string version = review["request"]["desiredAPIVersion"];
    Json made = review["request"]["objects"];
    for (Json& object : made) {
      object["apiVersion"] = version;
      object["spec"] = spec_in(version, json::object_or_empty(json::find(object, "spec")));
    }
    return Json{{"apiVersion", "apiextensions.k8s.io/v1"},
                {"kind", "ConversionReview"},
                {"response",
                 {{"uid", review["request"]["uid"]}, {"result", {{"status", "Success"}}}, {"convertedObjects", made}}}};
  }
  void set(bool State::*what, bool value) {
    std::lock_guard l(mutex);
    state.*what = value;
    changed.notify_all();
  }
  std::vector<size_t> take_calls() {
    std::lock_guard l(mutex);
    return std::exchange(state.calls, {});
  }
};

struct Harbour {
  Webhook webhook;
  World w;

  Harbour() {
    w.registry->convert_by(
        [this](const Json& config, const Json& body, std::chrono::seconds, size_t) { return webhook(config, body); });
    define("v1", {"v1"});
  }

  void define(const std::string& stored, const std::vector<std::string>& has_stored) {
    const Json kinds = Json::parse(R"({
      "v1":{"type":"object","required":["place"],"properties":{"place":{"type":"string","pattern":"/"}}},
      "v2":{"type":"object","required":["harbour"],"properties":{
        "harbour":{"type":"string"},"number":{"type":"integer","maximum":99},"depth":{"type":"integer"}}}})");
    Json versions = Json::array();
    for (const auto& [name, spec] : kinds.items())
      versions.push_back(
          {{"name", name},
           {"served", true},
           {"storage", name == stored},
           {"selectableFields", Json::array({{{"jsonPath", name == "v1" ? ".spec.place" : ".spec.harbour"}}})},
           {"subresources", {{"status", Json::object()}}},
           {"schema",
            {{"openAPIV3Schema",
              {{"type", "object"}, {"properties", {{"spec", spec}, {"status", {{"type", "object"}}}}}}}}}});
    const Json definition = {
        {"metadata", {{"name", "berths.example.com"}}},
        {"spec",
         {{"group", "example.com"},
          {"scope", "Namespaced"},
          {"names", {{"plural", "berths"}, {"singular", "berth"}, {"kind", "Berth"}, {"listKind", "BerthList"}}},
          {"versions", versions},
          {"conversion",
           {{"strategy", "Webhook"},
            {"webhook",
             {{"clientConfig", {{"url", "https://berths.example.com/convert"}}},
              {"conversionReviewVersions", {"v1"}}}}}}}},
        {"status", {{"storedVersions", has_stored}}}};
    auto rows = api::rows_of_definition(api::Object::from_json(definition), w.registry->revision());
    REQUIRE_MESSAGE(rows, rows.error().message);
    REQUIRE(w.catalog.set_custom("example.com", "berths", *rows));
  }
  static Json old_berth(const std::string& name, const std::string& place) {
    return {{"apiVersion", "example.com/v1"},
            {"kind", "Berth"},
            {"metadata", {{"name", name}}},
            {"spec", {{"place", place}}}};
  }
  static Json new_berth(const std::string& name, const std::string& harbour, int number) {
    return {{"apiVersion", "example.com/v2"},
            {"kind", "Berth"},
            {"metadata", {{"name", name}}},
            {"spec", {{"harbour", harbour}, {"number", number}}}};
  }
  // As it is stored.
  Json stored(const std::string& name) { return w.registry->find(kOld, "default", name)->json(); }
};

}  // namespace

TEST_CASE("views: objects are read and written in every version, and kept in one") {
  Harbour h;
  REQUIRE(h.w.create(kOld, "default", h.old_berth("a", "east/3")));
  CHECK(h.webhook.take_calls().empty());
  const auto seen = h.w.get(kNew, "default", "a");
  REQUIRE_MESSAGE(seen, seen.error().message);
  CHECK((*seen)->json()["spec"] == Json({{"harbour", "east"}, {"number", 3}}));
  CHECK(h.webhook.take_calls().size() == 1);
  REQUIRE(h.w.get(kNew, "default", "a"));
  CHECK(h.webhook.take_calls().empty());  // it is known

  // Written by the rules of the version that is spoken, and kept in the other.
  const auto made = h.w.create(kNew, "default", h.new_berth("b", "west", 4));
  REQUIRE_MESSAGE(made, made.error().message);
  CHECK((*made)->json()["spec"] == Json({{"harbour", "west"}, {"number", 4}}));
  CHECK(h.stored("b")["apiVersion"] == "example.com/v1");
  CHECK(h.stored("b")["spec"] == Json({{"place", "west/4"}}));
  CHECK(h.w.create(kNew, "default", h.new_berth("c", "west", 100)).error().message.find("spec.number") !=
        std::string::npos);
  auto patched = h.w.patch(kNew, "default", "a", {{"spec", {{"number", 7}}}});
  REQUIRE_MESSAGE(patched, patched.error().message);
  CHECK((*patched)->json()["spec"] == Json({{"harbour", "east"}, {"number", 7}}));
  CHECK((*patched)->meta().generation == 2);
  CHECK(h.stored("a")["spec"] == Json({{"place", "east/7"}}));
  const int64_t revision = (*patched)->meta().revision;
  CHECK((*h.w.patch(kNew, "default", "a", {{"spec", {{"number", 7}}}}))->meta().revision == revision);
  auto status = h.w.update(kNew, "default", (*patched)->json(), "status");
  REQUIRE_MESSAGE(status, status.error().message);

  // A field is that of the version that asks.
  api::Options west;
  west.field_selector = "spec.harbour=west";
  auto found = h.w.list(kNew, "default", west);
  REQUIRE_MESSAGE(found, found.error().message);
  REQUIRE(found->items.size() == 1);
  CHECK(found->items[0]->meta().name == "b");
  REQUIRE(h.w.remove(kNew, "default", "b"));
}

TEST_CASE("views: a list is converted by one call, and what all watchers want by one for them together") {
  Harbour h;
  for (int i = 0; i < 30; ++i) REQUIRE(h.w.create(kOld, "default", h.old_berth("b" + std::to_string(i), "east/1")));
  const auto all = h.w.list(kNew, "");
  REQUIRE_MESSAGE(all, all.error().message);
  CHECK(all->items.size() == 30);
  CHECK(h.webhook.take_calls() == std::vector<size_t>{30});

  api::Options now;
  now.resource_version = std::to_string(h.w.registry->revision());
  std::vector<std::unique_ptr<WatchStream>> streams;
  for (int i = 0; i < 20; ++i) streams.push_back(std::move(*h.w.watch(kNew, "default", now)));
  for (auto& stream : streams) REQUIRE(stream->next());
  REQUIRE(h.w.create(kOld, "default", h.old_berth("new", "west/2")));
  // The webhook takes its time until all of them wait, or are about to.
  h.webhook.set(&Webhook::State::closed, true);
  std::atomic<int> heard{0}, asking{0};
  {
    std::vector<std::jthread> watchers;
    for (auto& stream : streams)
      watchers.emplace_back([&] {
        ++asking;
        auto events = stream->next();
        heard += events && events->size() == 1 && (*events)[0].object->json()["spec"]["harbour"] == "west";
      });
    while (asking < 20) std::this_thread::yield();
    h.webhook.set(&Webhook::State::closed, false);
  }
  CHECK(heard == 20);
  CHECK(h.webhook.take_calls() == std::vector<size_t>{1});
}

TEST_CASE("views: without its webhook a kind can be used in the version in which it is kept, and others say why not") {
  Harbour h;
  REQUIRE(h.w.create(kOld, "default", h.old_berth("a", "east/3")));
  h.webhook.set(&Webhook::State::away, true);
  const std::string why =
      "conversion webhook for example.com/v1, Kind=Berth failed: Post \"https://berths\": connect: connection refused";
  CHECK(h.w.get(kNew, "default", "a").error().message == why);
  CHECK(h.w.list(kNew, "").error().message == why);
  CHECK(h.w.patch(kNew, "default", "a", {{"spec", {{"number", 1}}}}).error().message == why);
  CHECK(h.w.create(kNew, "default", h.new_berth("b", "west", 4))
            .error()
            .message.starts_with("conversion webhook for example.com/v2, Kind=Berth failed: "));
  CHECK(h.w.registry->find(kOld, "default", "b") == nullptr);
  auto stream = h.w.watch(kNew, "default");
  REQUIRE(stream);
  CHECK((*stream)->next().error().message == why);
  REQUIRE(h.w.patch(kOld, "default", "a", {{"spec", {{"place", "east/4"}}}}));
  // It is asked again as soon as somebody wants it.
  h.webhook.set(&Webhook::State::away, false);
  CHECK((*h.w.get(kNew, "default", "a"))->json()["spec"]["number"] == 4);
}

TEST_CASE(
    "views: an object of the former storage version is read in the new one, and rewritten by a write of the same") {
  Harbour h;
  REQUIRE(h.w.create(kOld, "default", h.old_berth("a", "east/3")));
  h.define("v2", {"v1", "v2"});
  const auto seen = h.w.get(kNew, "default", "a");
  REQUIRE_MESSAGE(seen, seen.error().message);
  CHECK((*seen)->json()["spec"] == Json({{"harbour", "east"}, {"number", 3}}));
  CHECK(h.stored("a")["apiVersion"] == "example.com/v1");
  // As a migration does.
  auto written = h.w.update(kNew, "default", (*seen)->json());
  REQUIRE_MESSAGE(written, written.error().message);
  CHECK((*written)->meta().revision > (*seen)->meta().revision);
  CHECK((*written)->meta().generation == (*seen)->meta().generation);
  CHECK(h.stored("a")["apiVersion"] == "example.com/v2");
  CHECK((*h.w.get(kOld, "default", "a"))->json()["spec"] == Json({{"place", "east/3"}}));
}

TEST_CASE("views: who applies in another version owns what the webhook makes of his fields") {
  Harbour h;
  const auto apply = [&](const api::Gvr& gvr, const char* manager, Json config) {
    auto r = h.w.request(api::Verb::kPatch, gvr, "default", "a");
    r.patch_type = api::PatchType::kApply;
    r.options.field_manager = manager;
    r.body = std::move(config);
    return h.w.object(h.w.call(std::move(r)));
  };
  auto made = apply(kOld, "crew", h.old_berth("a", "east/3"));
  REQUIRE_MESSAGE(made, made.error().message);
  const auto refused = apply(kNew, "port", h.new_berth("a", "west", 3));
  REQUIRE(!refused);
  CHECK(refused.error().message == "Apply failed with 1 conflict: conflict with \"crew\": .spec.place");
  h.webhook.set(&Webhook::State::away, true);
  CHECK(apply(kNew, "port", h.new_berth("a", "west", 3)).error().message.starts_with("conversion webhook for "));
  h.webhook.set(&Webhook::State::away, false);
  REQUIRE(apply(kNew, "port", h.new_berth("a", "east", 3)));
  h.webhook.set(&Webhook::State::away, true);
  auto r = h.w.request(api::Verb::kPatch, kOld, "default", "a");
  r.patch_type = api::PatchType::kMerge;
  r.body = Json::parse(R"({"metadata":{"labels":{"a":"b"}}})");
  CHECK(api::read_managed(h.w.object(h.w.call(std::move(r))).value()->managed_fields()).size() == 2);
}

TEST_CASE("views: of many who count up one object at once, in both versions, nobody's write is lost") {
  Harbour h;
  REQUIRE(h.w.create(kOld, "default", h.old_berth("a", "east/0")));
  constexpr int kWriters = 6, kEach = 8;
  const auto count_up = [&](const api::Gvr& gvr) -> Result<api::ObjectPtr> {
    Json berth = TRY(h.w.get(gvr, "default", "a"))->json();
    Json spec = spec_in(kNew.api_version(), berth["spec"]);
    spec["number"] = json::integer(spec, "number") + 1;
    berth["spec"] = spec_in(gvr.api_version(), spec);
    return h.w.update(gvr, "default", berth);
  };
  {
    std::vector<std::jthread> writers;
    for (int w = 0; w < kWriters; ++w)
      writers.emplace_back([&, w] {
        for (int done = 0; done < kEach;) {
          const auto written = count_up(w % 2 == 0 ? kOld : kNew);
          done += written || !written.error().is(Reason::kConflict);
        }
      });
  }
  CHECK(h.stored("a")["spec"] == Json({{"place", "east/" + std::to_string(kWriters * kEach)}}));
  CHECK((*h.w.get(kNew, "default", "a"))->json()["spec"]["number"] == kWriters * kEach);
}

TEST_CASE("views: an object's version is found behind fields that come first") {
  Harbour h;
  Json berth = Harbour::old_berth("a", "east/3");
  berth["anchor"] = true;
  CHECK(h.w.registry->show(*h.w.catalog.find(kOld), api::Object::from_json(berth)));
  CHECK(h.webhook.take_calls().empty());
}
