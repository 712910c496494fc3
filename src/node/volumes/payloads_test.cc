#include "node/volumes/payloads.h"

#include <doctest/doctest.h>

#include "kube/auth/spiffe.h"
#include "lib/json/yaml.h"

using namespace skerry;

TEST_CASE("payloads: trust bundles are selected by name, or by signer and labels") {
  const std::string a = auth::make_spiffe_ca("a", WallTime())->cert_pem;
  const std::string b = auth::make_spiffe_ca("b", WallTime())->cert_pem;
  const auto bundle = [](const char* yaml, const std::string& pem) {
    Json object = *json::parse_yaml(yaml);
    object["spec"]["trustBundle"] = pem;
    return api::Object::from_json(object);
  };
  const std::vector<api::ObjectPtr> bundles{
      bundle("{metadata: {name: plain, labels: {live: 'true'}}}", b),
      bundle("{metadata: {name: one, labels: {live: 'true'}}, spec: {signerName: a.io/s}}", a),
      bundle("{metadata: {name: two}, spec: {signerName: a.io/s}}", b + a)};
  const auto select = [&](const char* source) {
    return agent::select_trust_anchors(*json::parse_yaml(source), bundles).value_or("error");
  };
  CHECK(select("{name: plain}") == b);
  CHECK(select("{signerName: a.io/s, labelSelector: {}}") == a + b);
  CHECK(select("{signerName: a.io/s, labelSelector: {matchLabels: {live: 'true'}}}") == a);
  CHECK(select("{signerName: a.io/s}") == "error");
  CHECK(select("{name: absent}") == "error");
  CHECK(select("{name: absent, optional: true}") == "");
}
