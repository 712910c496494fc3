// JSON Schema, drafts 4 to 2020. (The schemas of api/ are Kubernetes' subset, without references and lists of types.)
#include <algorithm>
#include <cmath>

#include "delivery/helm/values.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"
#include "lib/json/unquote.h"

namespace skerry::helm {
namespace {

constexpr size_t kMostFaults = 20;

bool is_of_type(const Json& value, std::string_view type) {
  if (type == "integer") return value.is_number() && std::trunc(value.get<double>()) == value.get<double>();
  return type == value.type_name();
}

// What the keyword bounds; nothing if it says nothing of this value.
std::optional<double> measure_for(std::string_view keyword, const Json& value) {
  if (keyword.ends_with("imum") && value.is_number()) return value.get<double>();
  if (keyword.ends_with("Length") && value.is_string())
    return std::ranges::count_if(value.get_ref<const std::string&>(), [](char c) { return (c & 0xc0) != 0x80; });
  if ((keyword.ends_with("Items") && value.is_array()) || (keyword.ends_with("Properties") && value.is_object()))
    return value.size();
  return std::nullopt;
}

// Faults never quote a value: it may be a secret.
class SchemaCheck {
 public:
  SchemaCheck(Rendering& rendering, const Json& root) : rendering_(rendering), heap_(rendering.heap), root_(root) {}

  void check(const Json& schema, const Json& value) {
    if (schema.is_boolean() && !schema.get<bool>()) fault("not allowed");
    if (!heap_.descend(depth_) || !schema.is_object()) return;
    ++depth_;
    const size_t bytes = value.is_string() ? value.get_ref<const std::string&>().size() : 0;
    for (auto it = schema.begin(); it != schema.end() && heap_.work(it->size() + 1 + bytes / 64); ++it) {
      if (it->is_number()) check_bound(it.key(), *it, value);
      check_keyword(schema, it.key(), *it, value);
    }
    if (value.is_object()) check_object(schema, value);
    if (value.is_array()) check_array(schema, value);
    --depth_;
  }

  std::vector<std::string> faults;

 private:
  void fault(const std::string& what) {
    if (heap_.work((path_.size() + what.size()) / 16) && faults.size() < kMostFaults)
      faults.push_back("- at '" + path_ + "': " + what);
  }

  bool fits(const Json& schema, const Json& value) {
    auto before = std::exchange(faults, {});
    check(schema, value);
    return std::exchange(faults, std::move(before)).empty();
  }

  void check_below(const std::string& key, const Json& schema, const Json& value) {
    if (!heap_.work(key.size() / 64)) return;
    const size_t size = path_.size();
    path_.append("/").append(key);
    check(schema, value);
    path_.resize(size);
  }

  bool pay_to_read(const Json& value) {
    if (heap_.exhausted()) return false;
    const json::Extent extent = json::extent_of(value);
    return heap_.work(extent.values + extent.bytes / 32);
  }

  bool matches(const std::string& expression, const std::string& text) {
    if (!heap_.work(expression.size() / 32)) return false;
    const auto pattern = rendering_.pattern(expression);
    if (!pattern) fault(pattern.error().message);
    return pattern && pay_for_search(heap_, (*pattern)->regex, text.size()) && (*pattern)->regex.search(text);
  }

  void check_reference(const std::string& reference, const Json& value) {
    if (reference != "#" && !reference.starts_with("#/")) return;
    const Json* at = &root_;
    const auto steps = split_text(heap_, reference, "/");
    for (std::string_view step : std::span(steps).subspan(1)) {
      const std::string key =
          replace_all(heap_, replace_all(heap_, url_decode(step).value_or(""), "~1", "/"), "~0", "~");
      const auto index = static_cast<size_t>(parse_int(key).value_or(-1));
      at = at->is_array() && index < at->size() ? &(*at)[index] : &json::find(*at, key);
    }
    if (at->is_null()) fault("the schema has no " + reference);
    check(*at, value);
  }

  void check_bound(std::string_view keyword, const Json& rule, const Json& value) {
    const double bound = rule.get<double>();
    const auto got = measure_for(keyword, value);
    const bool broken =
        keyword == "multipleOf" && value.is_number()
            ? std::fabs(std::remainder(value.get<double>() / bound, 1)) > 1e-9
            : got && ((keyword.starts_with("min") && *got < bound) || (keyword.starts_with("max") && *got > bound) ||
                      (keyword == "exclusiveMinimum" && *got <= bound) ||
                      (keyword == "exclusiveMaximum" && *got >= bound));
    if (broken) fault(std::string(keyword) + ": want " + json::dump(rule));
  }

  void check_keyword(const Json& schema, std::string_view keyword, const Json& rule, const Json& value) {
    if (keyword == "type" && pay_to_read(rule)) {
      const auto types = rule.is_string() ? std::vector{rule.get<std::string>()} : json::strings(rule);
      if (std::ranges::none_of(types, [&](const std::string& type) { return is_of_type(value, type); }))
        fault("got " + std::string(value.type_name()) + ", want " + join(types, " or "));
    } else if (keyword == "$ref" && rule.is_string() && pay_to_read(rule)) {
      check_reference(rule.get<std::string>(), value);
    } else if (keyword == "enum" && pay_to_read(rule)) {
      if (std::count(rule.begin(), rule.end(), value) == 0) fault("value must be one of " + json::dump(rule));
    } else if (keyword == "const" && pay_to_read(rule)) {
      if (rule != value) fault("value must be " + json::dump(rule));
    } else if (keyword == "pattern" && rule.is_string() && value.is_string()) {
      if (!matches(rule.get<std::string>(), value.get<std::string>()))
        fault("does not match pattern " + json::dump(rule));
    } else if (keyword == "allOf") {
      for (const Json& one : rule) check(one, value);
    } else if (keyword == "anyOf" || keyword == "oneOf") {
      const auto count = std::count_if(rule.begin(), rule.end(), [&](const Json& one) { return fits(one, value); });
      if (count == 0 || (count > 1 && keyword == "oneOf")) fault("'" + std::string(keyword) + "' failed");
    } else if (keyword == "not") {
      if (fits(rule, value)) fault("'not' failed");
    } else if (keyword == "if") {
      check(json::find(schema, fits(rule, value) ? "then" : "else"), value);
    }
  }

  void require(const Json& names, const Json& value) {
    if (!pay_to_read(names)) return;
    for (const std::string& name : json::strings(names))
      if (!value.contains(name)) fault("missing property '" + name + "'");
  }

  void check_object(const Json& schema, const Json& value) {
    require(json::find(schema, "required"), value);
    for (const auto& [key, item] : value.items()) {
      if (!heap_.work(1)) return;
      const Json& own = json::find(schema, {"properties", key});
      bool known = !own.is_null();
      check_below(key, own, item);
      for (const auto& [expression, rule] : json::object_or_empty(json::find(schema, "patternProperties")).items())
        if (matches(expression, key)) known = true, check_below(key, rule, item);
      if (!known) check_below(key, json::find(schema, "additionalProperties"), item);
      if (const Json& rule = json::find(schema, "propertyNames"); !rule.is_null()) check_below(key, rule, key);
      for (const char* keyword : {"dependencies", "dependentRequired", "dependentSchemas"}) {
        const Json& rule = json::find(schema, {keyword, key});
        if (rule.is_array()) require(rule, value);
        else check(rule, value);
      }
    }
  }

  void check_array(const Json& schema, const Json& value) {
    const Json &items = json::find(schema, "items"), &wanted = json::find(schema, "contains");
    const Json& first = items.is_array() ? items : json::list_of(schema, "prefixItems");
    const Json& rest = items.is_array() ? json::find(schema, "additionalItems") : items;
    const bool unique = json::boolean(schema, "uniqueItems");
    bool contained = wanted.is_null();
    for (size_t i = 0; i < value.size() && heap_.work(1); ++i) {
      check_below(std::to_string(i), i < first.size() ? first[i] : rest, value[i]);
      contained = contained || fits(wanted, value[i]);
      for (size_t j = 0; unique && j < i && pay_to_read(value[i]); ++j)
        if (value[i] == value[j]) fault("items at " + std::to_string(j) + " and " + std::to_string(i) + " are equal");
    }
    if (!contained) fault("no items match contains schema");
  }

  Rendering& rendering_;
  Heap& heap_;
  const Json& root_;
  std::string path_;
  int depth_ = 0;
};

}  // namespace

std::vector<std::string> schema_faults(Rendering& rendering, const Json& schema, const Json& values) {
  SchemaCheck check(rendering, schema);
  check.check(schema, values);
  return std::move(check.faults);
}

}  // namespace skerry::helm
