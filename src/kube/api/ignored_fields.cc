#include "kube/api/ignored_fields.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::api {

void IgnoredFields::add(const std::string& path, std::string_view why) {
  constexpr size_t kMostNoted = 8, kLongestNote = 230;
  if (list_.size() == kMostNoted) list_.emplace_back("and more");
  if (list_.size() > kMostNoted) return;
  std::string note = (path + ": ").append(why).substr(0, kLongestNote);
  // Keys are the user's. A status that is cut inside a character would differ from the stored one, for ever.
  std::ranges::replace_if(
      note, [](unsigned char c) { return c < ' ' || c >= 0x7f; }, '?');
  if (std::ranges::count(list_, note) == 0) list_.push_back(std::move(note));
}

std::string IgnoredFields::message() const { return join(list_, "; "); }

FieldPlace FieldPlace::operator[](std::string_view key) const {
  return {*ignored_, json::find(*value_, key), (path_ + ".").append(key)};
}

std::vector<FieldPlace> FieldPlace::items() const {
  if (!value_->is_array()) ignore("it is not a list");
  std::vector<FieldPlace> all;
  for (const Json& item : json::array_or_empty(*value_))
    all.emplace_back(*ignored_, item, path_ + "[" + std::to_string(all.size()) + "]");
  return all;
}

void FieldPlace::ignore(std::string_view why) const {
  if (*this) ignored_->add(path_, why);
}

void FieldPlace::only(std::string_view known) const {
  if (!value_->is_object()) return ignore("it is not an object");
  const auto names = split(known, ' ');
  for (const auto& item : value_->items()) {
    const Json& member = item.value();
    const bool empty = member.is_structured() && member.empty();
    if (!empty && std::ranges::count(names, item.key()) == 0) (*this)[item.key()].ignore("Skerry does not support it");
  }
}

std::string FieldPlace::text(std::string_view fallback) const {
  if (value_->is_string()) return value_->get<std::string>();
  ignore("it is not a string");
  return std::string(fallback);
}

bool FieldPlace::boolean() const {
  if (!value_->is_boolean()) ignore("it is not true or false");
  return *value_ == true;
}

int64_t FieldPlace::within(int64_t least, int64_t most, int64_t fallback) const {
  if (!value_->is_number_integer()) {
    ignore("it is not an integer");
    return fallback;
  }
  const int64_t given = value_->get<int64_t>(), used = std::clamp(given, least, most);
  if (used != given) ignore("it is out of range, so " + std::to_string(used) + " is used");
  return used;
}

std::string FieldPlace::one_of(std::string_view values, std::string_view fallback) const {
  std::string given = text(fallback);
  if (given == fallback || std::ranges::count(split(values, ' '), given) > 0) return given;
  ignore("it is none of " + std::string(values));
  return std::string(fallback);
}

}  // namespace skerry::api
