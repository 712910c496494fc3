#include "control/cluster/encryption_keys.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::app;

namespace {

// "1* 2 -": key 1 is written with, key 2 is there, values may be plain.
std::string shape(const crypt::Rule& rule) {
  std::string out;
  for (const crypt::Key& key : rule.keys) {
    if (!out.empty()) out += " ";
    out += key.method == crypt::Method::kNone ? "-" : key.name.substr(7, key.name.find('-', 7) - 7);
    if (&key == &rule.keys[0]) out += "*";
  }
  return out;
}

}  // namespace

TEST_CASE("encryption keys: what each word makes of them") {
  SeededRandom random(1);
  crypt::Rule keys = first_keys(random);
  CHECK(shape(keys) == "1* -");
  const std::pair<const char*, const char*> rows[] = {
      {"enable", ""},
      {"rotate", ""},
      {"prepare", "1* 2 -"},
      {"prepare", ""},
      {"rotate", "2* 1 -"},
      {"rotate", ""},
      {"rotate-keys", "3* 2 1 -"},
      {"prepare", "3* 4 2 1 -"},
      {"rotate-keys", "4* 3 2 1 -"},
      {"disable", "-* 4 3 2 1"},
      {"disable", ""},
      {"prepare", ""},
      {"rotate-keys", ""},
      {"enable", "4* 3 2 1 -"},
      {"nonsense", ""},
  };
  for (const auto& row : rows) {
    const auto &word = row.first, &after = row.second;
    CAPTURE(word);
    CAPTURE(shape(keys));
    auto changed = change_keys(word, keys, true, random);
    CHECK(changed.has_value() == (*after != '\0'));
    if (!changed) continue;
    CHECK(shape(*changed) == after);
    keys = std::move(*changed);
  }
  CHECK(shape(change_keys("enable", {{"secrets"}, {crypt::Key()}}, true, random).value()) == "1* -");
}

TEST_CASE("encryption keys: old ones go one day, but none that something may be written with") {
  SeededRandom random(2);
  crypt::Rule keys = first_keys(random);
  for (int i = 0; i < 40; ++i) keys = change_keys("rotate-keys", keys, false, random).value();
  CHECK(keys.keys.size() == 42);
  const crypt::Key now = keys.keys[0];
  keys = change_keys("rotate-keys", keys, true, random).value();
  CHECK(keys.keys.size() == kKeptKeys + 1);
  CHECK(keys.keys[1] == now);
  CHECK(keys.keys.back() == crypt::Key());
}
