// Against what the real sops and age wrote: test/data/sops/record.sh.
#include "lib/crypto/sops.h"

#include <doctest/doctest.h>

#include <fstream>

#include "lib/json/yaml.h"

namespace skerry::crypt {
namespace {

std::string recorded(const std::string& name) {
  std::ifstream file("test/data/sops/" + name);
  REQUIRE(file.good());
  return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<AgeKey> both_keys() { return *parse_age_keys(recorded("other-key.txt") + recorded("key.txt")); }

TEST_CASE("sops: files of every format become what they were") {
  for (std::string name : {"whole/secret.yaml", "part/secret.yaml", "mac-of-part/secret.yaml", "whole/values.json",
                           "whole/settings.env", "whole/blob.bin"}) {
    CAPTURE(name);
    const std::string want = recorded("plain" + name.substr(name.find('/')));
    const SopsFormat format = sops_format(name);
    CHECK(is_sops(recorded(name)));
    CHECK(!is_sops(want));
    const auto got = sops_decrypt(recorded(name), format, both_keys());
    REQUIRE_MESSAGE(got, got.error().message);
    if (format == SopsFormat::kDotenv || format == SopsFormat::kBinary) CHECK(*got == want);
    else CHECK(Json(*json::parse_yaml_stream(*got)) == Json(*json::parse_yaml_stream(want)));
    CHECK(sops_decrypt(recorded(name), format, *parse_age_keys(recorded("other-key.txt")))
              .error()
              .is(Reason::kForbidden));
  }
}

TEST_CASE("sops: what was changed, moved, added or removed is noticed") {
  auto opens = [](const std::string& folder, std::string_view what, std::string_view by) {
    std::string text = recorded(folder + "/secret.yaml");
    REQUIRE(text.find(what) != text.npos);
    for (size_t at = 0; (at = text.find(what, at)) != text.npos; at += by.size()) text.replace(at, what.size(), by);
    return sops_decrypt(text, SopsFormat::kYaml, both_keys()).has_value();
  };
  CHECK(!opens("part", "name: db", "name: other"));
  CHECK(!opens("part", "password:", "user:"));
  CHECK(!opens("part", "password:", "#"));
  CHECK(!opens("part", "kind:", "added: x\nkind:"));
  CHECK(!opens("part", "lastmodified: \"2", "lastmodified: \"3"));
  CHECK(!opens("part", " mac:", " no:"));
  CHECK(!opens("part", "\nsops:", "\nsops:\n    mac_only_encrypted: true"));
  CHECK(opens("mac-of-part", "name: db", "name: other"));
  CHECK(!opens("mac-of-part", "password:", "#"));
}

TEST_CASE("age: a file opens only whole and unchanged") {
  const auto keys = both_keys();
  const std::string zeros = recorded("zeros.age"), empty = recorded("empty.age");
  CHECK(age_decrypt(zeros, keys).value_or("") == std::string(65540, '\0'));
  CHECK(!age_decrypt(zeros.substr(0, zeros.size() - 20), keys));  // its first chunk
  CHECK(age_decrypt(empty, keys).value_or("failed") == "");
  for (size_t i = 0; i < empty.size(); ++i) {
    std::string changed = empty;
    changed[i] ^= 1;
    CHECK(!age_decrypt(changed, keys));
    CHECK(!age_decrypt(empty.substr(0, i), keys));
  }
}

TEST_CASE("age: a mistyped key is refused") {
  std::string text = recorded("key.txt");
  char& sign = text[text.size() - 20];
  sign = sign == 'Q' ? 'P' : 'Q';
  CHECK(!parse_age_keys(text));
}

}  // namespace
}  // namespace skerry::crypt
