// Every parser of a file that users write gives the same result however the file was saved. The files that only a
// whole command reads are in test/e2e/app/config/saved_files_test.py.
#include <doctest/doctest.h>

#include <functional>

#include "control/audit/policy.h"
#include "delivery/fleet/layout/fleet_file.h"
#include "delivery/helm/chart.h"
#include "kube/auth/static_tokens.h"
#include "kube/kubeconfig/config.h"
#include "lib/base/strings.h"
#include "lib/base/testing/saved_text.h"
#include "lib/crypto/keyring.h"
#include "lib/crypto/sops.h"
#include "lib/oci/registries_file.h"
#include "lib/os/files.h"
#include "lib/resolver/host_files.h"
#include "lib/tree/tree.h"
#include "net/ingress/passwords.h"
#include "node/images/image_folder.h"
#include "ops/replace/deed.h"

namespace skerry::app {
namespace {

// Returns something that depends on the first and on the last line of the file.
using FileSummary = std::function<Result<std::string>(const std::string& bytes)>;

void check_every_way(std::string_view text, const std::string& wanted, const FileSummary& read) {
  for (const auto& saved : test_support::ways_to_save(text)) {
    INFO(saved.how);
    const auto got = read(saved.bytes);
    CHECK((got ? *got : got.error().message) == wanted);
  }
}

// For a file that holds one YAML document: nothing after it is ignored.
void check_one_document(const std::string& text, const std::string& wanted, const FileSummary& read) {
  check_every_way(text, wanted, read);
  check_every_way("# comment\n---\n" + text + "---\n", wanted, read);
  CHECK(!read(text + "---\n" + text));
  const auto unclosed = read(text + "note: \"unclosed\n");
  REQUIRE(!unclosed);
  CHECK(unclosed.error().message.find("line ") != std::string::npos);
}

TEST_CASE("saved files: static tokens") {
  check_every_way("one,ann,1\ntwo,bob,2,\"a,b\"\n", "ann a b", [](const std::string& bytes) -> Result<std::string> {
    const auto tokens = TRY(auth::StaticTokens::parse(bytes));
    return tokens.find("one").value_or(api::UserInfo()).name + " " +
           join(tokens.find("two").value_or(api::UserInfo()).groups, " ");
  });
}

TEST_CASE("saved files: htpasswd") {
  check_every_way("ann:{PLAIN}one\n# comment\nbob:{PLAIN}two\n", "ann:one bob:two ", [](const std::string& bytes) {
    Json secret;
    secret["data"]["auth"] = base64_encode(bytes);
    std::string accepted;
    for (const std::string login : {"ann:one", "ann:two", "bob:two"})
      if (const auto claim = ingress::Passwords(secret).claim_of("Basic " + base64_encode(login));
          claim && claim->holds())
        accepted += login + " ";
    return accepted;
  });
}

TEST_CASE("saved files: resolv.conf, a list of images, a recovery code") {
  check_every_way("nameserver 192.0.2.1\nsearch a.test b.test\n", "1 a.test b.test", [](const std::string& bytes) {
    const auto conf = resolver::ResolvConf::parse(bytes);
    return std::to_string(conf.servers.size()) + " " + join(conf.searches, " ");
  });
  check_every_way("web:1 # the shop\ndb:2\n", "web:1 db:2", [](const std::string& bytes) -> Result<std::string> {
    return join(TRY(agent::parse_image_list(bytes)), " ");
  });
  SystemRandom random;
  const std::string code = estate::make_code(random);
  check_every_way(code, code, estate::parse_code);
}

TEST_CASE("saved files: kubeconfig") {
  check_one_document("current-context: a\ncontexts:\n- name: a\n  context: {cluster: b}\n", "a 1",
                     [](const std::string& bytes) -> Result<std::string> {
                       const auto config = TRY(kubeconfig::parse_config(bytes, "config"));
                       return config.current_context + " " + std::to_string(config.contexts.size());
                     });
}

TEST_CASE("saved files: the fleet file") {
  check_one_document("applications:\n- {name: till, path: till}\nsiteValues: shops\n", "1 shops",
                     [](const std::string& bytes) -> Result<std::string> {
                       const auto file = TRY(fleet::FleetFile::parse("fleet.yaml", bytes));
                       return std::to_string(file.applications.size()) + " " + file.site_values;
                     });
}

TEST_CASE("saved files: audit policy") {
  check_one_document("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n- level: Request\n", "Request",
                     [](const std::string& bytes) -> Result<std::string> {
                       const auth::Attributes request;
                       return std::string(audit::level_name(TRY(audit::Policy::parse(bytes)).of(request).level));
                     });
}

TEST_CASE("saved files: encryption configuration") {
  const std::string text =
      "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n- resources: [secrets]\n"
      "  providers:\n  - aescbc: {keys: [{name: one, secret: " +
      base64_encode(std::string(32, 'k')) + "}]}\n";
  check_one_document(text, crypt::Keyring::parse(text)->text(), [](const std::string& bytes) -> Result<std::string> {
    return TRY(crypt::Keyring::parse(bytes)).text();
  });
}

TEST_CASE("saved files: registries.yaml") {
  check_every_way(
      "mirrors:\n  a.test:\n    endpoint: [https://m.test]\n  b.test:\n    endpoint: [https://m.test]\n"
      "---\nmirrors: {c.test: {endpoint: [https://m.test]}}\n",
      "3 0", [](const std::string& bytes) -> Result<std::string> {
        const auto parsed = TRY(oci::parse_registries(bytes, "registries.yaml"));
        return std::to_string(parsed.options.mirrors.size()) + " " + std::to_string(parsed.warnings.size());
      });
}

TEST_CASE("saved files: age keys, and files encrypted by SOPS") {
  const auto sample = [](const std::string& name) { return *os::read_file("test/data/sops/" + name); };
  const auto keys = *crypt::parse_age_keys(sample("key.txt"));
  for (const std::string name : {"whole/secret.yaml", "whole/values.json", "whole/settings.env"}) {
    INFO(name);
    const crypt::SopsFormat format = crypt::sops_format(name);
    const std::string plain = *crypt::sops_decrypt(sample(name), format, keys);
    check_every_way(sample(name), plain, [&](const std::string& bytes) -> Result<std::string> {
      if (!crypt::is_sops(bytes)) return "not recognized";
      return crypt::sops_decrypt(bytes, format, keys);
    });
  }
  check_every_way(sample("key.txt"), sample("plain/blob.bin"), [&](const std::string& bytes) -> Result<std::string> {
    return crypt::sops_decrypt(sample("whole/blob.bin"), crypt::SopsFormat::kBinary, TRY(crypt::parse_age_keys(bytes)));
  });
}

TEST_CASE("saved files: each file of a chart") {
  const std::map<std::string, std::string> chart = {
      {"Chart.yaml", "name: till\nversion: 1.2.3\n"},
      {"values.yaml", "size: 10485760\n---\nkind: Given\n"},
      {"values.schema.json", "{\n\"required\": [\"size\"]}\n"},
      {".helmignore", "templates/broken.yaml\ntemplates/worse.yaml\n"},
      {"templates/broken.yaml", "{{"},
      {"templates/worse.yaml", "{{"},
      {"templates/a.yaml", "kind: {{ .Values.kind }}\n---\nkind: V{{ .Chart.Version }}-{{ .Values.size }}\n"},
      {"crds/a.yaml", "kind: One\n---\nkind: Two\n"}};
  for (const auto& file : chart) {
    INFO(file.first);
    check_every_way(file.second, "One Two Given V1.2.3-10485760 ",
                    [&](const std::string& bytes) -> Result<std::string> {
                      auto files = chart;
                      files[file.first] = bytes;
                      const helm::Chart loaded = TRY(helm::Chart::load(tree::Tree::of(files)));
                      const helm::Rendered rendered = TRY(loaded.render({.name = "till"}));
                      std::string kinds;
                      for (const auto* objects : {&rendered.definitions, &rendered.objects})
                        for (const Json& object : *objects) kinds += json::str(object, "kind") + " ";
                      return kinds;
                    });
  }
}

}  // namespace
}  // namespace skerry::app
