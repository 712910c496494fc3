#include "lib/crypto/keyring.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::crypt;

namespace {

const std::string kHead = "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n";
const std::string kKey32 = base64_encode(std::string(32, 'a')), kOther32 = base64_encode(std::string(32, 'b'));

Keyring ring_of(const std::string& resources) {
  auto ring = Keyring::parse(kHead + resources);
  REQUIRE_MESSAGE(ring, ring.error().message);
  return std::move(*ring);
}

}  // namespace

TEST_CASE("keyring: the first rule for a resource decides, its first key is written with, all are read with") {
  SystemRandom random;
  const Keyring ring = ring_of(
      "- resources: [secrets, deployments.apps]\n  providers:\n  - aesgcm: {keys: [{name: new, secret: " + kKey32 +
      "}, {name: old, secret: " + kOther32 + "}]}\n  - identity: {}\n" +
      "- resources: [configmaps]\n  providers: [{identity: {}}, {secretbox: {keys: [{name: s, secret: " + kKey32 +
      "}]}}]\n- resources: ['*.batch']\n  providers: [{aescbc: {keys: [{name: c, secret: " + kKey32 + "}]}}]\n");
  const std::pair<const char*, const char*> rows[] = {
      {"/registry/secrets/default/x", "new"}, {"/registry/deployments.apps/a/b", "new"},
      {"/registry/configmaps/a/b", ""},       {"/registry/jobs.batch/a/b", "c"},
      {"/registry/deployments/a/b", ""},      {"/registry/secretsx/a/b", ""},
      {"/registry/pods/a/secrets", ""},       {"/skerry/claims/x", ""},
  };
  for (const auto& row : rows) {
    const auto &path = row.first, &name = row.second;
    CAPTURE(path);
    const Key* key = ring.key_for(path);
    CHECK((key ? key->name : "") == name);
    CHECK(ring.is_stale(path, "{}") == (key != nullptr));
  }
  CHECK(ring.prefixes() == std::vector<std::string>{"/registry/"});

  const std::string path = "/registry/secrets/default/x";
  const Key* fresh = ring.key_for(path);
  const std::string sealed = ring.seal(*fresh, path, "{}", random).value();
  CHECK(sealed.starts_with("k8s:enc:aesgcm:v1:new:"));
  CHECK(Keyring::is_sealed(sealed));
  CHECK(!ring.is_stale(path, sealed));
  CHECK(ring.unseal(path, sealed).value() == "{}");
  const std::string by_old = ring.seal(ring.rules()[0].keys[1], path, "{}", random).value();
  CHECK(ring.is_stale(path, by_old));
  CHECK(ring.unseal(path, by_old).value() == "{}");
  CHECK(ring.is_stale("/registry/configmaps/a/b", by_old));  // is to be plain again
  CHECK(Keyring::parse(ring.text()).value().rules() == ring.rules());
}

TEST_CASE("keyring: a lost key, or another one by its name, is told") {
  SystemRandom random;
  const std::string path = "/registry/secrets/default/x";
  const auto with = [](const std::string& name, const std::string& secret) {
    return ring_of("- resources: ['*.*']\n  providers: [{aesgcm: {keys: [{name: " + name + ", secret: " + secret +
                   "}]}}]\n");
  };
  const Keyring ring = with("k1", kKey32);
  const std::string sealed = ring.seal(*ring.key_for(path), path, "{}", random).value();
  const auto lost = with("k2", kKey32).unseal(path, sealed), other = with("k1", kOther32).unseal(path, sealed);
  REQUIRE(!lost);
  REQUIRE(!other);
  CHECK(lost.error().is(Reason::kServiceUnavailable));
  CHECK(lost.error().message == path + " is encrypted with the aesgcm key \"k1\", which is missing");
  CHECK(other.error().message == path + " is encrypted, and the aesgcm key \"k1\" that is here does not open it");
  CHECK(!ring.unseal(path, "k8s:enc:kms:v2:x:y"));
  CHECK(!ring.unseal(path, "k8s:enc:aesgcm"));
  CHECK(!ring.unseal(path, "k"));
  CHECK(!ring.unseal(path, "12345678" + sealed.substr(8)));
  CHECK(!Keyring().unseal(path, sealed));
  CHECK(ring.key_for("/registry/leases.coordination.k8s.io/a/b") == nullptr);
}

TEST_CASE("keyring: what is wrong with a configuration is named with its place") {
  const std::string keys = "[{name: a, secret: " + kKey32 + "}]";
  const std::pair<std::string, std::string> rows[] = {
      {" []", "resources: there has to be one"},
      {"- {resources: [], providers: [{identity: {}}]}", "resources[0].resources: there has to be one"},
      {"- {resources: ['*'], providers: [{identity: {}}]}", "resources[0].resources: \"*\" is no resource"},
      {"- {resources: [nodes], providers: [{identity: {}}]}", "resources[0].resources: nodes are written all the time"},
      {"- {resources: [s\xe9"
       "crets], providers: [{identity: {}}]}",
       "line 4: invalid UTF-8"},
      {"- {resources: [!!binary c+k=], providers: [{identity: {}}]}", "resources: it is not UTF-8 text"},
      {"- {resources: [secrets]}", "resources[0].providers: there has to be one"},
      {"- {resources: [secrets], providers: [{kms: {}}]}", "resources[0].providers[0]: \"kms\" is not there"},
      {"- {resources: [secrets], providers: [{identity: {}, aesgcm: {keys: " + keys + "}}]}",
       "resources[0].providers[0]: it has to have one of"},
      {"- {resources: [secrets], providers: [{aesgcm: {}}]}", "resources[0].providers[0].aesgcm.keys: there has to be"},
      {"- {resources: [secrets], providers: [{secretbox: {keys: [{name: a, secret: YWJj}]}}]}",
       "resources[0].providers[0].secretbox.keys[0].secret: a key of 3 bytes does not fit secretbox"},
      {"- {resources: [secrets], providers: [{aesgcm: {keys: [{name: a, secret: '?'}]}}]}",
       "resources[0].providers[0].aesgcm.keys[0].secret: it has to be in base64"},
      {"- {resources: [secrets], providers: [{aesgcm: {keys: " + keys +
           "}}, {aesgcm: {keys: [{name: a, secret: " + kOther32 + "}]}}]}",
       "resources: two keys are called \"a\""},
  };
  for (const auto& row : rows) {
    const auto &text = row.first, &message = row.second;
    CAPTURE(text);
    const auto ring = Keyring::parse(kHead + text);
    REQUIRE(!ring);
    CHECK_MESSAGE(ring.error().message.starts_with(message), ring.error().message);
    CHECK(ring.error().message.find(kKey32) == std::string::npos);
  }
  CHECK(!Keyring::parse("kind: EncryptionConfiguration"));
}
