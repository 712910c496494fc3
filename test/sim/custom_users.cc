// Users of a custom kind.
#include "kube/api/pod.h"
#include "users.h"

namespace skerry::sim {
namespace {

// After a definition has gone, so that nothing that was written before it went is still on its way to the next one.
constexpr Time kGap = 2 * kMinute;

Json schema_with(const std::string& colour) {
  Json spec = {{"type", "object"}, {"properties", {{"value", {{"type", "integer"}}}}}};
  if (!colour.empty()) spec["properties"]["colour"] = {{"type", "string"}, {"default", colour}};
  return {{"type", "object"}, {"properties", {{"spec", spec}}}};
}

Json definition(const std::string& colour) {
  const Json version = {
      {"name", "v1"}, {"served", true}, {"storage", true}, {"schema", {{"openAPIV3Schema", schema_with(colour)}}}};
  return {{"apiVersion", "apiextensions.k8s.io/v1"},
          {"kind", "CustomResourceDefinition"},
          {"metadata", {{"name", kThingsName}}},
          {"spec",
           {{"group", kThings.group},
            {"scope", "Namespaced"},
            {"names", {{"plural", "things"}, {"kind", "Thing"}}},
            {"versions", Json::array({version})}}}};
}

std::string some_colour() {
  static constexpr const char* kColours[] = {"", "red", "blue"};
  return kColours[below(3)];
}

int64_t value_of_thing(const api::ObjectPtr& thing) { return json::integer(thing->json(), {"spec", "value"}); }

}  // namespace

const api::Gvr kThings{"sim.example.com", "v1", "things"};

bool have_colour(const Json& definition) {
  const Json& version = json::find(definition, {"spec", "versions"}).at(0);
  return json::find(version, {"schema", "openAPIV3Schema", "properties", "spec", "properties", "colour"}).is_object();
}

void User::define_things() {
  begin([this, gone_since = std::make_shared<Time>(-kGap)] {
    pause(30 * kSecond);
    auto there = uplink_.get(api::kCustomResourceDefinitions, "", kThingsName);
    if (!there && !there.error().is(Reason::kNotFound)) return;
    if (!there) {
      if (*gone_since == kForever) *gone_since = now();
      if (now() - *gone_since >= kGap)
        (void)uplink_.create(api::kCustomResourceDefinitions, "", definition(some_colour()));
      return;
    }
    *gone_since = kForever;
    if (one_in(4)) {
      (void)uplink_.remove(api::kCustomResourceDefinitions, "", kThingsName);
      return;
    }
    Json object = (*there)->json();
    object["spec"]["versions"][0]["schema"]["openAPIV3Schema"] = schema_with(some_colour());
    (void)uplink_.update(api::kCustomResourceDefinitions, "", object);
  });
}

std::string User::definition_now() {
  auto there = uplink_.get(api::kCustomResourceDefinitions, "", kThingsName);
  if (!there || (*there)->meta().deleting) return "";
  const Json definition = (*there)->json();
  return json::str(api::find_condition(definition, "Established"), "status") == "True" ? (*there)->meta().uid : "";
}

void User::write_things(const std::string& name) {
  begin([this, name, value = std::make_shared<int64_t>(0)] {
    pause(5 * kSecond);
    const std::string of = definition_now();
    if (of.empty()) return;
    Read r{name + "@" + of, 0, now(), 0, 0};
    auto found = uplink_.get(kThings, kNamespace, name);
    if (!found && !found.error().is(Reason::kNotFound)) return;
    r.done = now();
    if (found) r.value = value_of_thing(*found);
    if (definition_now() != of) return;  // what was read may be another's, or gone with it
    history_.other_reads.push_back(r);

    const size_t index = history_.other_writes.size();
    history_.other_writes.push_back({r.key, ++*value, now(), kForever, 0});
    Json object = found ? (*found)->json()
                        : Json{{"apiVersion", "sim.example.com/v1"}, {"kind", "Thing"}, {"metadata", {{"name", name}}}};
    object["spec"]["value"] = *value;
    auto written = found ? uplink_.update(kThings, kNamespace, object) : uplink_.create(kThings, kNamespace, object);
    if (!written) return;
    const Time done = now();
    if (definition_now() != of) return;  // it may have gone with the old one
    history_.other_writes[index].done = done;
    history_.other_writes[index].revision = (*written)->meta().revision;
  });
}

}  // namespace skerry::sim
