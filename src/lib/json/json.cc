#include "lib/json/json.h"

#include "lib/json/plain.h"

namespace skerry::json {
namespace {

const Json kNull;
const Json kEmptyArray = Json::array();
const Json kEmptyObject = Json::object();

// A cheap scan before parsing: nlohmann's parser is iterative, but destroying and dumping a value recurse.
bool too_deep(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (in_string) {
      if (c == '\\') ++i;
      else if (c == '"') in_string = false;
    } else if (c == '"') {
      in_string = true;
    } else if (c == '{' || c == '[') {
      if (++depth > kMaxDepth) return true;
    } else if (c == '}' || c == ']') {
      --depth;
    }
  }
  return false;
}

// Most keys differ in their first byte, which saves the call of memcmp at each level of the tree.
struct MemberKey {
  std::string_view text;

  friend bool operator<(const std::string& key, const MemberKey& wanted) {
    if (wanted.text.empty()) return false;
    const auto first = static_cast<unsigned char>(key[0]), other = static_cast<unsigned char>(wanted.text[0]);
    return first != other ? first < other : std::string_view(key) < wanted.text;
  }
};

const Json* find_member(const Json::object_t& members, std::string_view key) {
  const auto found = members.lower_bound(MemberKey{key});
  return found != members.end() && found->first == key ? &found->second : nullptr;
}

}  // namespace

Result<Json> parse_json(std::string_view text) {
  if (Json value; read_plain(text, value)) return value;
  if (too_deep(text)) return Error(Reason::kBadRequest, "JSON is nested too deeply");
  try {
    return Json::parse(text.begin(), text.end());
  } catch (const Json::exception& e) {
    return Error(Reason::kBadRequest, std::string("invalid JSON: ") + e.what());
  }
}

std::string dump(const Json& value) {
  std::string text;
  write_plain(value, text);
  return text;
}

const Json& find(const Json& root, std::initializer_list<std::string_view> keys) {
  const Json* at = &root;
  for (auto key : keys) {
    const auto* members = at->get_ptr<const Json::object_t*>();
    if (members == nullptr) return kNull;
    at = find_member(*members, key);
    if (at == nullptr) return kNull;
  }
  return *at;
}

std::string str(const Json& root, std::initializer_list<std::string_view> keys, std::string_view fallback) {
  const Json& v = find(root, keys);
  return v.is_string() ? v.get_ref<const std::string&>() : std::string(fallback);
}

int64_t integer(const Json& root, std::initializer_list<std::string_view> keys, int64_t fallback) {
  const Json& v = find(root, keys);
  if (v.is_number_unsigned() && v.get<uint64_t>() > INT64_MAX) return fallback;
  return v.is_number_integer() ? v.get<int64_t>() : fallback;
}

bool boolean(const Json& root, std::initializer_list<std::string_view> keys, bool fallback) {
  const Json& v = find(root, keys);
  return v.is_boolean() ? v.get<bool>() : fallback;
}

const Json& array_or_empty(const Json& value) { return value.is_array() ? value : kEmptyArray; }
const Json& object_or_empty(const Json& value) { return value.is_object() ? value : kEmptyObject; }

const Json& entry_with(const Json& entries, std::string_view field, const Json& value) {
  for (const Json& entry : array_or_empty(entries))
    if (find(entry, field) == value) return entry;
  return kNull;
}

std::vector<std::string> strings(const Json& value) {
  std::vector<std::string> out;
  for (const Json& item : array_or_empty(value))
    if (item.is_string()) out.push_back(item.get<std::string>());
  return out;
}

}  // namespace skerry::json
