#include "delivery/gitops/restore/generated_values.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

struct GeneratedValue {
  Release::Item* secret = nullptr;
  std::string key{}, value{}, other{};
  std::optional<std::string> live{};
};

std::optional<std::string> decoded_secret_value(const Json& secret, const std::string& key) {
  const Json& value = json::find(secret, {"data", key});
  if (!value.is_string()) return std::nullopt;
  return base64_decode(value.get<std::string>()).value_or("");
}

void replace_password(std::string& text, const std::string& from, const std::string& to) {
  if (from.empty()) return;
  for (size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
}

std::vector<GeneratedValue> find_generated_values(Release& release, const Release& other,
                                                  const std::map<std::string, Json>& live) {
  std::vector<GeneratedValue> values;
  for (Release::Item& item : release.items) {
    if (!item.id.is("", "Secret")) continue;
    const std::string key = item.id.key();
    const auto twin = std::ranges::find(other.items, key, [](const Release::Item& one) { return one.id.key(); });
    if (twin == other.items.end()) continue;
    const Json own = item.object(), others = twin->object(), existing = live.contains(key) ? live.at(key) : Json();
    for (const auto& entry : json::object_or_empty(json::find(own, "data")).items())
      if (entry.value() != json::find(others, {"data", entry.key()}))
        values.push_back({&item, entry.key(), decoded_secret_value(own, entry.key()).value_or(""),
                          decoded_secret_value(others, entry.key()).value_or(""),
                          decoded_secret_value(existing, entry.key())});
  }
  return values;
}

}  // namespace

void keep_generated_values(Release& release, const Release& other, const std::map<std::string, Json>& live) {
  std::vector<GeneratedValue> values = find_generated_values(release, other, live), passwords;
  std::ranges::sort(values, {}, [](const GeneratedValue& one) { return std::pair(!one.live, one.value.size()); });
  for (GeneratedValue& one : values) {
    for (const GeneratedValue& password : passwords) {
      replace_password(one.value, password.value, *password.live);
      replace_password(one.other, password.other, *password.live);
    }
    if (one.value != one.other && one.live) {
      passwords.push_back(one);
      one.value = *one.live;
    }
    Json secret = one.secret->object();
    secret["data"][one.key] = base64_encode(one.value);
    one.secret->text = json::dump(secret);
  }
}

}  // namespace skerry::gitops
