#include "delivery/gitops/applications/crd_fields.h"

#include <doctest/doctest.h>

#include "delivery/gitops/applications/release.h"
#include "lib/json/yaml.h"

namespace skerry::gitops {
namespace {

TEST_CASE("crd fields: only a value that somebody has set counts as lost") {
  const auto of_spec = [](const std::string& spec) {
    return json::parse_yaml("{properties: {spec: " + spec + "}}").value();
  };
  const Json live = of_spec(
      "{properties: {mode: {default: fast}, tuning: {default: {unit: s}, properties: {level: {default: 1}}}},"
      " x-kubernetes-preserve-unknown-fields: true}");
  const struct {
    std::string schema, spec;
    bool loses;
  } cases[] = {
      {"{}", "{mode: fast}", false},
      {"{}", "{mode: slow}", true},
      {"{}", "{free: 1}", true},
      {"{}", "{free: {}}", true},
      {"{}", "{mode: null, free: [null]}", false},
      {"{}", "{tuning: {unit: s, level: 1}}", false},
      {"{}", "{tuning: {unit: s, level: 2}}", true},
      {"{x-kubernetes-preserve-unknown-fields: true}", "{free: {a: 1}}", false},
      {"{x-kubernetes-preserve-unknown-fields: true, properties: {free: {}}}", "{free: {a: 1}}", true},
      {"{additionalProperties: {properties: {a: {}}}}", "{any: {a: 1}}", false},
      {"{additionalProperties: {properties: {a: {}}}}", "{any: {b: 1}}", true},
      {"{additionalProperties: true}", "{any: 1}", false},
      {"{additionalProperties: true}", "{any: {a: 1}}", true},
      {"{x-kubernetes-preserve-unknown-fields: true, items: {properties: {a: {}}}}", "[{b: 1}]", false},
      {"{items: {properties: {a: {}}}}", "[{a: 1}, {b: 1}]", true},
      {"{x-kubernetes-embedded-resource: true}", "{kind: Pod, metadata: {name: a}}", false},
  };
  for (const auto& one : cases) {
    CAPTURE(one.schema);
    CAPTURE(one.spec);
    const Json object =
        json::parse_yaml("{kind: A, metadata: {name: a}, status: {b: 1}, spec: " + one.spec + "}").value();
    CHECK(loses_value(object, of_spec(one.schema), live) == one.loses);
    if (one.loses) CHECK(may_drop_values_of(of_spec(one.schema), live));
  }
  CHECK_FALSE(may_drop_values_of(live, live));
  CHECK_FALSE(may_drop_values_of(of_spec("{properties: {a: {}, b: {}}}"), of_spec("{properties: {a: {}}}")));
}

TEST_CASE("crd fields: the storage version prunes other versions once it changes, or their webhook is removed") {
  const auto crd = [](const std::string& storage, const std::string& conversion = "null") {
    return json::parse_yaml("spec: {conversion: " + conversion + ", versions: [{storage: true, name: " + storage +
                            "}]}")
        .value();
  };
  const std::string webhook = "{strategy: Webhook}";
  CHECK(new_storage_version(crd("v2"), crd("v1")) == "v2");
  CHECK(new_storage_version(crd("v1"), crd("v1")) == "");
  CHECK(new_storage_version(crd("v2", webhook), crd("v1")) == "");
  CHECK(new_storage_version(crd("v2"), crd("v1", webhook)) == "");
  CHECK(new_storage_version(crd("v1", "{strategy: None}"), crd("v1", webhook)) == "v1");
}

TEST_CASE("crd fields: a release of commit 7a9bd3d9 knows the CRDs of crds/ from its chart's description") {
  Json head;
  head["helm"] = {{"name", "a"}, {"description", R"({"sources":{"CustomResourceDefinition/templated":"a/b.yaml"}})"}};
  std::string stored = json::dump(head);
  for (const char* name : {"bundled", "templated"})
    stored +=
        "\n" + json::dump(ObjectId{"apiextensions.k8s.io/v1", "CustomResourceDefinition", "", name}.entry()) + "\n{}";
  const Release release = Release::decode(Release::decode(stored).value().encode()).value();
  CHECK(release.items.at(0).is_bundled);
  CHECK_FALSE(release.items.at(1).is_bundled);
}

}  // namespace
}  // namespace skerry::gitops
