#include "delivery/render/variables.h"

#include <algorithm>

#include "delivery/render/objects.h"
#include "kube/api/schema.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"

namespace skerry::render {
namespace {

constexpr size_t kMaxReference = 512, kMaxSubstituted = 2 << 20;

struct Reference {
  size_t begin = 0, end = 0;
  std::string_view name{};
  std::optional<std::string_view> fallback{};
  bool as_string = false, escaped = false;

  std::string_view root() const { return name.substr(0, name.find('.')); }
  bool is_among(const Json& variables) const { return variables.contains(root()) || variables.contains(name); }
  Error error(std::string_view why) const {
    return {Reason::kInvalid, "${" + std::string(name).append("} ").append(why)};
  }
};

bool is_name_letter(unsigned char c) { return std::isalnum(c) || c == '_' || c == '-' || c == '.' || c == '/'; }

std::optional<Reference> next_reference(std::string_view text, size_t from) {
  for (size_t at = text.find("${", from); at != text.npos; at = text.find("${", at + 2)) {
    const size_t length = text.substr(at + 2, kMaxReference).find('}');
    if (length == text.npos) continue;
    Reference found{.begin = at, .end = at + length + 3, .name = text.substr(at + 2, length)};
    found.as_string = found.name.ends_with("|string");
    if (found.as_string) found.name.remove_suffix(7);
    if (const size_t cut = found.name.find(":="); cut != text.npos) {
      found.fallback = found.name.substr(cut + 2);
      found.name = found.name.substr(0, cut);
    }
    if (found.name.empty() || !std::all_of(found.name.begin(), found.name.end(), is_name_letter)) continue;
    found.escaped = at > from && text[at - 1] == '$';
    return found;
  }
  return std::nullopt;
}

Json number_or_boolean_in(std::string_view text) {
  if (text == "true" || text == "false") return text == "true";
  if (const auto number = parse_int(text); number && std::to_string(*number) == text) return *number;
  return text;
}

// {n: 1} is {"false": 1} to YAML 1.1.
std::string hint_at_boolean_key(std::string_view name) {
  static constexpr std::string_view kWords[] = {"y", "Y", "yes", "Yes", "YES", "on",  "On",  "ON",
                                                "n", "N", "no",  "No",  "NO",  "off", "Off", "OFF"};
  for (const auto& key : split(name, '.'))
    if (std::ranges::find(kWords, key) != std::end(kWords))
      return " (YAML reads the key " + std::string(key) + " as a boolean unless it is in quotes)";
  return "";
}

std::string text_of_scalar(const Json& value) {
  return value.is_string() ? value.get<std::string>() : json::dump(value);
}

Json as_schema_wants(Json scalar, const api::Schema* schema) {
  using enum api::ValueKind;
  const api::ValueKind kind = schema ? schema->kind : kAny;
  if (kind == kString || kind == kBytes) return text_of_scalar(scalar);
  const bool plain = kind == kInt32 || kind == kInt64 || kind == kBool || kind == kIntOrString;
  return plain && scalar.is_string() ? number_or_boolean_in(scalar.get_ref<const std::string&>()) : scalar;
}

bool takes_variables(const Json& object, const Json& variables) {
  return variables.is_object() && json::str(object, {"metadata", "annotations", "skerry.io/substitute"}) != "disabled";
}

class Substitution {
 public:
  enum class In { kObject, kValues, kName };
  Substitution(const Json& variables, In in) : variables_(variables), in_(in) {}

  Status walk(Json& value, const api::Schema* schema) {
    if (value.is_string()) return replace(value, schema);
    if (!value.is_structured()) return {};
    for (auto it = value.begin(); it != value.end(); ++it) {
      const api::Field* field = schema && value.is_object() ? schema->find(it.key()) : nullptr;
      TRY(walk(*it, field ? field->schema : schema ? schema->items : nullptr));
    }
    return {};
  }

  Result<std::string> expand(std::string_view text) {
    std::string out;
    size_t done = 0;
    for (auto at = next_reference(text, 0); at; at = next_reference(text, at->end)) {
      if (!is_ours(*at)) continue;
      out += text.substr(done, at->begin - done);
      done = at->escaped ? at->begin + 1 : at->end;
      if (at->escaped) continue;
      const std::string part = text_of_scalar(TRY(value_of(*at, false)));
      if (in_ == In::kName && (part.empty() || !is_label_value(part)))
        return at->error("cannot be part of a name or a path: only letters, digits, '-', '_' and '.' can");
      out += part;
    }
    return out.append(text.substr(done));
  }

 private:
  bool is_ours(const Reference& at) const { return in_ == In::kName || at.is_among(variables_); }

  Result<Json> value_of(const Reference& at, bool may_be_structured) {
    const Json& value = find_variable(variables_, at.name);
    if (value.is_null() && at.fallback) return number_or_boolean_in(*at.fallback);
    if (value.is_null()) return at.error("has no value" + hint_at_boolean_key(at.name));
    if (value.is_structured() && !may_be_structured)
      return at.error("is a list or a map, which can only be a whole value of a chart");
    added_ += text_of_scalar(value).size();
    if (added_ > kMaxSubstituted) return at.error("makes it larger than 2 MiB");
    return value;
  }

  Status replace(Json& value, const api::Schema* schema) {
    const std::string& text = value.get_ref<const std::string&>();
    const auto first = next_reference(text, 0);
    if (!first) return {};
    if (first->begin == 0 && first->end == text.size() && !first->as_string && is_ours(*first))
      value = as_schema_wants(TRY(value_of(*first, in_ == In::kValues)), schema);
    else value = TRY(expand(text));
    return {};
  }

  const Json& variables_;
  const In in_;
  size_t added_ = 0;
};

}  // namespace

const Json& find_variable(const Json& variables, std::string_view name) {
  const Json& whole = json::find(variables, name);
  const size_t dot = name.find('.');
  if (!whole.is_null() || dot == name.npos || !variables.is_object()) return whole;
  return find_variable(json::find(variables, name.substr(0, dot)), name.substr(dot + 1));
}

void collect_variables(const Json& value, std::set<std::string>& names) {
  if (value.is_structured())
    for (const Json& item : value) collect_variables(item, names);
  if (!value.is_string()) return;
  const std::string& text = value.get_ref<const std::string&>();
  for (auto at = next_reference(text, 0); at; at = next_reference(text, at->end)) names.emplace(at->name);
}

std::vector<std::string> mistyped_variables(const Json& object, const Json& variables) {
  if (!takes_variables(object, variables) || json::str(object, "kind") == "Secret") return {};
  std::set<std::string> names;
  collect_variables(object, names);
  std::vector<std::string_view> known;
  for (auto it = variables.begin(); it != variables.end(); ++it) known.push_back(it.key());
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    const Reference at{.name = name};
    if (at.is_among(variables)) continue;
    if (const std::string hint = did_you_mean(at.root(), known); !hint.empty())
      warnings.push_back(at.error("is no variable and stays as it is" + hint).message);
  }
  return warnings;
}

Status substitute_in_object(Json& object, const Json& variables) {
  if (!takes_variables(object, variables)) return {};
  Substitution substitution(variables, Substitution::In::kObject);
  if (const api::Resource* row = builtin_row(object)) return substitution.walk(object, row->schema);
  for (auto it = object.begin(); object.is_object() && it != object.end(); ++it)
    TRY(substitution.walk(*it, it.key() == "metadata" ? api::find_schema("meta/v1.ObjectMeta") : nullptr));
  return {};
}

Status substitute_in_values(Json& values, const Json& variables) {
  if (!variables.is_object()) return {};
  return Substitution(variables, Substitution::In::kValues).walk(values, nullptr);
}

void escape_variables(Json& values, const Json& variables) {
  if (values.is_structured())
    for (Json& item : values) escape_variables(item, variables);
  if (!values.is_string()) return;
  const std::string& text = values.get_ref<const std::string&>();
  std::string out;
  size_t done = 0;
  for (auto at = next_reference(text, 0); at; at = next_reference(text, at->end)) {
    if (!at->is_among(variables)) continue;
    out.append(text, done, at->begin - done).push_back('$');
    done = at->begin;
  }
  values = out.append(text, done);
}

Result<std::string> substitute_in_name(std::string_view text, const Json& variables) {
  return Substitution(variables, Substitution::In::kName).expand(text);
}

}  // namespace skerry::render
