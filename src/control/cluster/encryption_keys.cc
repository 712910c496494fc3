#include "control/cluster/encryption_keys.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::app {
namespace {

using crypt::Key;
using crypt::Method;

constexpr std::string_view kNameBegin = "skerry-";

// "skerry-12-4f0c66a1" -> 12
int64_t number_of(const Key& key) {
  if (!key.name.starts_with(kNameBegin)) return 0;
  const std::string_view rest = std::string_view(key.name).substr(kNameBegin.size());
  return parse_int(rest.substr(0, rest.find('-'))).value_or(0);
}

bool is_key(const Key& key) { return key.method != Method::kNone; }

// The random part keeps keys of different files apart: a lost one is not taken for one that is there.
Key make_key(const std::vector<Key>& keys, Random& random) {
  int64_t last = 0;
  for (const Key& key : keys) last = std::max(last, number_of(key));
  return {Method::kAesGcm, std::string(kNameBegin) + std::to_string(last + 1) + "-" + hex_encode(random.bytes(4)),
          random.bytes(32)};
}

Error no_use(const std::string& why) { return {Reason::kConflict, why}; }

}  // namespace

crypt::Rule first_keys(Random& random) { return {{"secrets"}, {make_key({}, random), Key()}}; }

bool is_enabled(const crypt::Rule& rule) { return !rule.keys.empty() && is_key(rule.keys[0]); }

const Key* next_key(const crypt::Rule& rule) {
  const auto current = std::find_if(rule.keys.begin(), rule.keys.end(), is_key);
  if (current == rule.keys.end()) return nullptr;
  for (const Key& key : rule.keys)
    if (number_of(key) > number_of(*current)) return &key;
  return nullptr;
}

Result<crypt::Rule> change_keys(const std::string& word, crypt::Rule rule, bool settled, Random& random) {
  std::vector<Key>& keys = rule.keys;
  const bool enabled = is_enabled(rule);
  if (word == "enable" || word == "disable") {
    if (enabled == (word == "enable")) return no_use("encryption is already " + word + "d");
    if (std::none_of(keys.begin(), keys.end(), is_key)) keys.push_back(make_key(keys, random));
    std::erase(keys, Key());
    keys.insert(enabled ? keys.begin() : keys.end(), Key());
    return rule;
  }
  if (word != "prepare" && word != "rotate" && word != "rotate-keys")
    return Error(Reason::kBadRequest, "unknown action " + in_quotes(word));
  if (!enabled) return no_use("encryption is disabled");
  const Key* next = next_key(rule);
  if (word == "prepare" && next != nullptr)
    return no_use("the next key is already prepared: run `skerry secrets-encrypt rotate` to use it");
  if (word == "rotate" && next == nullptr)
    return no_use("there is no next key: run `skerry secrets-encrypt prepare` first");
  const Key chosen = next != nullptr ? *next : make_key(keys, random);
  std::erase(keys, chosen);
  keys.insert(word == "prepare" ? keys.begin() + 1 : keys.begin(), chosen);
  while (settled && keys.size() > kKeptKeys + 1) {
    const auto oldest = std::min_element(keys.begin() + 2, keys.end(), [](const Key& a, const Key& b) {
      return is_key(a) != is_key(b) ? is_key(a) : number_of(a) < number_of(b);
    });
    keys.erase(oldest);
  }
  return rule;
}

}  // namespace skerry::app
