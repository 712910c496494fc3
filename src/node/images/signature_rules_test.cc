#include "node/images/signature_rules.h"

#include <doctest/doctest.h>

#include "lib/crypto/sha256.h"

namespace skerry::agent {
namespace {

bool needs_signature(const char* spec, const std::string& reference, const std::vector<std::string>& names) {
  runtime::RegistryOptions registries;
  registries.mirrors["a.example"].endpoints = {"https://mirror.example"};
  runtime::ImageInfo image;
  image.repo_tags = names;
  return !policies_for({{"test", json::parse_json(spec).value()}}, reference, image, registries).empty();
}

TEST_CASE("signature rules: neither a mirror nor an ID avoids a policy") {
  const char* shop = R"({"images": ["a.example/shop"]})";
  CHECK(needs_signature(shop, "mirror.example/shop:1", {"mirror.example/shop:1"}));
  CHECK(!needs_signature(shop, "b.example/shop:1", {"b.example/shop:1", "a.example/shop:1"}));
  CHECK(needs_signature(shop, "0123456789ab", {"b.example/shop:1", "a.example/shop:1"}));
  CHECK(!needs_signature(shop, "0123456789ab", {"b.example/shop:1"}));
  CHECK(needs_signature(shop, "0123456789ab", {}));
}

TEST_CASE("signature rules: an exclusion applies only to what came from there") {
  const char* all = R"({"images": ["*"], "exclude": ["a.example/open", "docker.io"]})";
  CHECK(!needs_signature(all, "a.example/open:1", {"a.example/open:1"}));
  CHECK(needs_signature(all, "0123456789ab", {"b.example/shop:1"}));
  const std::string file = "/app@sha256:" + std::string(64, 'a'), open = "https://a.example/open" + file;
  CHECK(!needs_signature(all, open, {open}));
  CHECK(needs_signature(all, open, {"https://b.example" + file}));
  CHECK(needs_signature(all, "https://a.example/open/%2e%2e" + file, {open}));
}

TEST_CASE("signature rules: an unreadable marker refuses every image") {
  runtime::ImageInfo image;
  image.repo_tags = {"a.example/shop:1"};
  const SignaturePolicies policies = policies_for(policies_in_marker(Json::object()), image.repo_tags[0], image, {});
  const Status checked = check_signatures(policies, image.repo_tags[0], {});
  REQUIRE(!checked);
  CHECK(checked.error().message.find("the policy is invalid") != std::string::npos);
}

TEST_CASE("signature rules: a peer's manifests count only if they lead to the image") {
  const std::string id = crypt::sha256_digest("configuration");
  const std::string manifest = R"({"layers": [], "config": {"size": 13, "digest": ")" + id + "\"}}";
  const std::string index = R"({"manifests": [{"digest": ")" + crypt::sha256_digest(manifest) + "\"}]}";
  CHECK(runtime::chain_leads_to({index, manifest}, id));
  CHECK(!runtime::chain_leads_to({index, manifest}, crypt::sha256_digest("other")));
  CHECK(!runtime::chain_leads_to({index, manifest + " "}, id));
  CHECK(!runtime::chain_leads_to({index}, id));
}

}  // namespace
}  // namespace skerry::agent
