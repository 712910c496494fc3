#include "kube/api/apply/field_set.h"

#include <cmath>

#include "lib/base/byte_search.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"
#include "lib/json/go_format.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxStepValues = 10'000;

// 80.0 is 80.
Json whole(const Json& value) {
  if (!value.is_number_float()) return value;
  const double d = value.get<double>();
  return std::nearbyint(d) == d && std::abs(d) < 9e15 ? Json(static_cast<int64_t>(d)) : value;
}

// The step as we write it; empty: of a kind that is not known.
Result<std::string> read_step(const std::string& text) {
  if (text.size() < 2) return Error(Reason::kBadRequest, "key must be 2 characters long:");
  if (text[1] != ':') return Error(Reason::kBadRequest, "missing colon: " + text);
  const std::string_view rest = std::string_view(text).substr(2);
  switch (text[0]) {
    case 'f':
      return text;
    case 'v':
      return value_step(TRY(json::parse_json_body(rest, kMaxStepValues)));
    case 'k': {
      const Json keys = TRY(json::parse_json_body(rest, kMaxStepValues));
      if (!keys.is_object()) return Error(Reason::kBadRequest, "expected an object of keys: " + text);
      return keys_step(keys);
    }
    case 'i':
      if (auto place = parse_int(rest)) return "i:" + std::to_string(*place);
      return Error(Reason::kBadRequest, "expected a number: " + text);
    default:
      return std::string();
  }
}

std::string scalar_text(const Json& value) {
  return value.is_string() ? json::go_quote(value.get_ref<const std::string&>()) : json::go_text(value);
}

void add_paths(const FieldSet& set, const std::string& path, size_t& room, std::vector<std::string>& out) {
  for (const auto& [step, child] : set.below) {
    if (!child.member) continue;
    std::string text = path + step_text(step);
    if (text.size() > room) {
      room = 0;
      return;
    }
    room -= text.size();
    out.push_back(std::move(text));
  }
  for (const auto& [step, child] : set.below)
    if (!child.below.empty() && path.size() + step.size() < room) add_paths(child, path + step_text(step), room, out);
}

}  // namespace

std::string step_text(std::string_view step) {
  const std::string_view rest = step.substr(2);
  if (step[0] == 'f') return "." + std::string(rest);
  if (step[0] == 'i') return "[" + std::string(rest) + "]";
  const Json value = json::parse_json(rest).value_or(Json());
  if (step[0] == 'v') return "[=" + scalar_text(value) + "]";
  std::string out;
  for (const auto& [key, v] : value.items())
    out.append(out.empty() ? "[" : ",").append(key).append("=").append(scalar_text(v));
  return out + "]";
}

std::string field_step(std::string_view name) { return std::string("f:").append(name); }

std::string value_step(const Json& value) { return "v:" + json::dump(whole(value)); }

std::string keys_step(const Json& keys) {
  for (const Json& value : keys)
    if (value.is_number_float()) {
      Json copy = keys;
      for (Json& v : copy) v = whole(v);
      return "k:" + json::dump(copy);
    }
  return "k:" + json::dump(keys);
}

Result<FieldSet> FieldSet::parse(const Json& fields) {
  if (!fields.is_object()) return Error(Reason::kBadRequest, "fieldsV1 must be an object");
  FieldSet set;
  for (const auto& [key, value] : fields.items()) {
    if (key == ".") {
      set.member = true;
      continue;
    }
    const std::string step = TRY(read_step(key));
    if (step.empty()) continue;
    FieldSet child = TRY(parse(value));
    if (child.below.empty()) child.member = true;
    auto [it, is_new] = set.below.try_emplace(step);
    if (is_new) it->second = std::move(child);
    else it->second.unite(child);  // two ways to write one step
  }
  return set;
}

void append_step(std::string_view step, std::string& out) {
  if (find_byte(step.begin(), step.end(), [](auto c) { return (c < ' ') | (c == '"') | (c == '\\'); }) == step.end()) {
    out += '"';
    out += step;
    out += '"';
    return;
  }
  bool plain = true;  // ASCII; other bytes may be no UTF-8, and nobody could read the object
  for (char c : step) plain = plain && static_cast<signed char>(c) >= ' ';
  if (!plain) {
    out += json::dump(Json(step));
    return;
  }
  out += '"';
  for (char c : step) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  out += '"';
}

void append_fields(const FieldSet& set, std::string& out) {
  out += '{';
  if (set.member && !set.below.empty()) out += "\".\":{},";
  for (const auto& [step, child] : set.below) {
    append_step(step, out);
    out += ':';
    append_fields(child, out);
    out += ',';
  }
  if (out.back() == ',') out.back() = '}';
  else out += '}';
}

std::string FieldSet::encode() const {
  std::string out;
  append_fields(*this, out);
  return out;
}

void FieldSet::add(std::string step, FieldSet set) {
  if (!set.empty()) below.insert_or_assign(std::move(step), std::move(set));
}

void FieldSet::unite(const FieldSet& other) {
  member = member || other.member;
  for (const auto& [step, child] : other.below) below[step].unite(child);
}

void FieldSet::subtract(const FieldSet& other) {
  if (other.member) member = false;
  // Through the smaller one: a large change is taken from each of many small owners.
  if (below.size() < other.below.size()) {
    for (auto it = below.begin(); it != below.end();) {
      if (auto gone = other.below.find(it->first); gone != other.below.end()) it->second.subtract(gone->second);
      it = it->second.empty() ? below.erase(it) : std::next(it);
    }
    return;
  }
  for (const auto& [step, gone] : other.below) {
    auto it = below.find(step);
    if (it == below.end()) continue;
    it->second.subtract(gone);
    if (it->second.empty()) below.erase(it);
  }
}

void FieldSet::subtract_trees(const FieldSet& other) {
  if (other.member) {
    *this = {};
    return;
  }
  for (const auto& [step, gone] : other.below) {
    auto it = below.find(step);
    if (it == below.end()) continue;
    it->second.subtract_trees(gone);
    if (it->second.empty()) below.erase(it);
  }
}

void FieldSet::intersect(const FieldSet& other) {
  member = member && other.member;
  for (auto it = below.begin(); it != below.end();) {
    auto there = other.below.find(it->first);
    if (there != other.below.end()) it->second.intersect(there->second);
    if (there == other.below.end() || it->second.empty()) it = below.erase(it);
    else ++it;
  }
}

std::vector<std::string> FieldSet::paths(size_t most) const {
  std::vector<std::string> out;
  add_paths(*this, "", most, out);
  return out;
}

}  // namespace skerry::api
