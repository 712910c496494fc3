// YamlNodes to JSON values, with the scalars, keys and merge keys of kubectl.
#include "lib/json/yaml.h"

#include <set>
#include <utility>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/documents.h"
#include "lib/json/extent.h"
#include "lib/json/yaml_scalar.h"

namespace skerry::json {
namespace {

constexpr size_t kMaxFileValues = 1'000'000;
constexpr size_t kMostRepeatsTold = 100, kLongestKeyTold = 256;

Error fault_of(const YamlNode& node, std::string_view cause) {
  return error_at_line(static_cast<size_t>(node.line), cause);
}

Result<Json> scalar_value(const YamlNode& node) {
  using enum YamlNode::Tag;
  if (node.tag == kString || node.tag == kUnknown) return Json(node.text);
  if (node.tag == kBinary) {
    std::string encoded = node.text;
    std::erase(encoded, '\n');
    auto bytes = base64_decode(encoded);
    if (!bytes) return fault_of(node, "!!binary value contains invalid base64 data");
    return Json(std::move(*bytes));
  }
  Json value = plain_scalar(node.text);
  const bool fits = node.tag == kPlain || (node.tag == kNull && value.is_null()) ||
                    (node.tag == kBool && value.is_boolean()) || (node.tag == kInt && value.is_number_integer()) ||
                    (node.tag == kFloat && value.is_number());
  if (!fits) return fault_of(node, "the value does not have the type of its tag");
  return value;
}

class ValueMaker {
 public:
  // `repeated` receives a sentence for each of the first keys that are given twice.
  explicit ValueMaker(DuplicateKeys duplicates, std::vector<std::string>* repeated = nullptr)
      : duplicates_(duplicates), repeated_(repeated) {}

  Result<Json> value_of(const YamlNode& node) const {
    if (node.is_scalar()) return scalar_value(node);
    if (node.is_map()) return object_of(node);
    Json list = Json::array();
    for (const YamlNode& item : node.children) list.push_back(TRY(value_of(item)));
    return list;
  }

 private:
  Result<Json> object_of(const YamlNode& map) const {
    Json object = Json::object();
    const bool checks_keys = duplicates_ == DuplicateKeys::kError || repeated_;
    std::set<const Json*> own;  // overriding a merged key is no repetition
    for (const YamlEntry& entry : entries_of(map)) {
      // Keys of JSON are text: numbers and booleans are written out.
      const Json key = TRY(scalar_value(entry.key));
      if (key.is_null()) return fault_of(entry.key, "a mapping has a key that is null");
      const std::string name = key.is_string() ? key.get<std::string>() : key.dump();
      Json& value = object[name];
      if (checks_keys && !entry.merged && !own.insert(&value).second) TRY(report_repeated(entry.key, name));
      value = TRY(value_of(entry.value));
    }
    return object;
  }

  Status report_repeated(const YamlNode& key, const std::string& name) const {
    const std::string quoted = dump(Json(name.substr(0, kLongestKeyTold)));
    if (duplicates_ == DuplicateKeys::kError) return fault_of(key, "key " + quoted + " is already set");
    if (repeated_->size() < kMostRepeatsTold)
      repeated_->push_back(fault_of(key, "key " + quoted + " already set in map").message);
    return {};
  }

  const DuplicateKeys duplicates_;
  std::vector<std::string>* const repeated_;
};

// Without a "---" between two objects, the keys of the second would replace those of the first.
Status check_one_object(const YamlNode& document) {
  int kinds = 0, metadata = 0;
  std::set<std::string_view> seen;
  const YamlNode* first_repeated = nullptr;
  for (const YamlEntry& entry : entries_of(document)) {
    if (entry.merged) continue;
    kinds += entry.key.text == "kind";
    metadata += entry.key.text == "metadata";
    if (first_repeated == nullptr && !seen.insert(entry.key.text).second) first_repeated = &entry.key;
  }
  if (first_repeated == nullptr || kinds < 2 || metadata < 2) return {};
  return fault_of(*first_repeated, "a second object starts here. Put a line \"---\" before it");
}

}  // namespace

Result<Json> parse_yaml(std::string_view text, DuplicateKeys duplicates) {
  Json value;
  TRY(read_yaml_trees(text, {.max_values = kMaxFileValues}, [&](const YamlNode& document) -> Status {
    if (!value.is_null()) return fault_of(document, "a second document starts here, but only one is allowed");
    value = TRY(ValueMaker(duplicates).value_of(document));
    return {};
  }));
  return value;
}

Result<Json> parse_yaml_body(std::string_view text, std::vector<std::string>& repeated) {
  Json value;
  int ignored = 0;
  const YamlOptions options{.max_values = kMaxBodyValues, .ignored_from_line = &ignored};
  TRY(read_yaml_trees(text, options, [&](const YamlNode& document) -> Status {
    value = TRY(ValueMaker(DuplicateKeys::kLastWins, &repeated).value_of(document));
    return {};
  }));
  if (ignored > 0)
    repeated.push_back("line " + std::to_string(ignored) + ": the text after the first document is ignored");
  return value;
}

Result<std::vector<Json>> parse_yaml_stream(std::string_view text, DuplicateKeys duplicates) {
  std::vector<Json> values;
  const YamlOptions options{.max_values = kMaxFileValues, .final_newline = true};
  TRY(read_yaml_trees(text, options, [&](const YamlNode& document) -> Status {
    values.push_back(TRY(ValueMaker(duplicates).value_of(document)));
    return {};
  }));
  return values;
}

Status read_documents(std::string_view bytes, const std::function<Status(Json, int)>& receive,
                      const YamlOptions& options) {
  return read_yaml_trees(bytes, options, [&](const YamlNode& document) -> Status {
    TRY(check_one_object(document));
    return receive(TRY(ValueMaker(DuplicateKeys::kLastWins).value_of(document)), document.line);
  });
}

}  // namespace skerry::json
