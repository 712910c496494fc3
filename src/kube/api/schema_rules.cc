#include "kube/api/schema_rules.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <tuple>
#include <unordered_map>

#include "kube/api/expression_types.h"
#include "kube/api/field_errors.h"
#include "lib/base/strings.h"
#include "lib/cel/format.h"
#include "lib/cel/program.h"

namespace skerry::api {
namespace {

using cel::Evaluation;
using cel::Kind;
using cel::Limits;
using cel::Program;
using cel::TypeRef;
using cel::Value;

constexpr uint64_t kMaxRuleCost = 10'000'000, kMaxCostOfSchema = 100'000'000;  // estimated
constexpr uint64_t kMaxCostOfObject = 10'000'000;                              // really
constexpr size_t kMaxRuleMessage = 5 * 1024;
constexpr size_t kMaxRulePath = 16 * 1024;
constexpr size_t kMaxRuleFaults = 64 * 1024;  // bytes of what is said to be wrong with one object
constexpr uint64_t kMaxRequestSize = 3 * 1024 * 1024;

struct CompiledRule {
  std::optional<Program> program, message_program;
  std::string rule, message, message_expression, reason, field;
  bool uses_old = false, optional_old = false;
};

std::string too_expensive(const std::string& what, uint64_t cost, uint64_t limit) {
  double factor = static_cast<double>(cost) / static_cast<double>(limit);
  char text[32] = "more than 100x";
  if (factor <= 100) std::snprintf(text, sizeof text, factor < 1.5 ? "%fx" : "%.1fx", factor);
  return what + " exceeds budget by factor of " + text +
         " (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings "
         "are declared)";
}

bool has_rules(const Schema& schema) {
  if (!schema.custom) return false;
  const Rule* metadata = schema.rule(Keyword::kMetadata);
  return schema.rule(Keyword::kValidations) != nullptr || (schema.items != nullptr && has_rules(*schema.items)) ||
         (metadata != nullptr && has_rules(metadata->schemas[0])) ||
         std::any_of(schema.fields.begin(), schema.fields.end(), [](const Field& f) { return has_rules(*f.schema); });
}

// As OpenAPI has it.
std::string type_word(ValueKind kind) {
  switch (kind) {
    case ValueKind::kObject:
    case ValueKind::kMap:
      return "object";
    case ValueKind::kList:
      return "array";
    case ValueKind::kString:
      return "string";
    case ValueKind::kInt64:
      return "integer";
    case ValueKind::kDouble:
      return "number";
    case ValueKind::kBool:
      return "boolean";
    default:
      return "";
  }
}

bool has_lines(std::string_view text) { return text.find_first_of("\r\n") != std::string_view::npos; }

// A rule as Kubernetes' own type prints, whose names users know from such messages.
std::string as_printed(const Json& rule) {
  std::string out;
  for (auto [name, key, otherwise] :
       {std::tuple("Rule", "rule", "\"\""), std::tuple("Message", "message", "\"\""),
        std::tuple("MessageExpression", "messageExpression", "\"\""), std::tuple("Reason", "reason", "null"),
        std::tuple("FieldPath", "fieldPath", "\"\""), std::tuple("OptionalOldSelf", "optionalOldSelf", "null")}) {
    const Json& value = json::find(rule, key);
    out +=
        (out.empty() ? "{\"" : ",\"") + std::string(name) + "\":" + (value.is_null() ? otherwise : json::dump(value));
  }
  return out + "}";
}

// A rule's fieldPath, ".spec.x['y.z']", as a path of errors: "spec.x.y.z" or "spec.map[key]". Nothing if no such field
// is declared.
std::optional<std::string> declared_path(std::string_view text, const Schema* schema) {
  std::string out;
  while (!text.empty()) {
    std::string name;
    if (text.starts_with("['")) {
      size_t i = 2;
      for (; i < text.size() && text[i] != '\''; ++i) {
        if (text[i] == '\\') ++i;
        if (i < text.size()) name += text[i];
      }
      if (!text.substr(std::min(i, text.size())).starts_with("']")) return std::nullopt;
      text.remove_prefix(i + 2);
    } else if (text.starts_with('.')) {
      text.remove_prefix(1);
      name = text.substr(0, text.find_first_of(".["));
      if (name.empty()) return std::nullopt;
      text.remove_prefix(name.size());
    } else {
      return std::nullopt;
    }
    if (schema->kind == ValueKind::kMap) {
      schema = schema->items;
      out += "[" + name + "]";
    } else if (const Field* field = schema->find(name)) {
      schema = field->schema;
      out = child(out, name);
    } else {
      return std::nullopt;
    }
  }
  return out;
}

}  // namespace

// A part of the schema that has rules, or has parts that have some.
struct SchemaRules::Place {
  std::string type_name;  // "object"
  TypeRef type;
  std::vector<CompiledRule> rules;
  std::map<std::string, std::unique_ptr<Place>> fields;
  std::unique_ptr<Place> elements;  // of a list or a map
  std::vector<std::string> keys;    // of a list that is a map
};

SchemaRules::SchemaRules() = default;
SchemaRules::~SchemaRules() = default;
SchemaRules::SchemaRules(SchemaRules&&) noexcept = default;
SchemaRules& SchemaRules::operator=(SchemaRules&&) noexcept = default;

class SchemaRules::Reader {
 public:
  explicit Reader(std::vector<ErrorCause>& faults) : faults_(faults) {}

  // `times`: how often the value may stand in an object; nothing if there is no bound. `uncorrelated`: the list in
  // which elements cannot be found again. `type`: its own, if something above has rules; types are large, and shared.
  std::unique_ptr<Place> read(const Schema& schema, const std::string& path, std::optional<uint64_t> times,
                              const std::string& uncorrelated, TypeRef type) {
    if (too_long_ || !schema.custom) return nullptr;
    if (path.size() > kMaxRulePath) {  // it is written down for every part of the schema
      too_long_ = true;
      add("FieldValueInvalid", path.substr(0, 200) + "...", "Invalid value: names in the schema are too long");
      return nullptr;
    }
    auto out = std::make_unique<Place>();
    out->type_name = type_word(schema.kind);
    if (const Rule* validations = schema.rule(Keyword::kValidations)) {
      const Json rules = json::parse_json(validations->text()).value_or(Json());
      if (type == nullptr) type = type_of(schema, true);
      out->type = type;
      if (type == nullptr && !json::array_or_empty(rules).empty())
        add("InternalError", path + ".x-kubernetes-validations",
            "Internal error: internal error: failed to construct type information for x-kubernetes-validations rules: "
            "unable to convert structural schema to CEL declarations");
      for (size_t i = 0; i < json::array_or_empty(rules).size() && type != nullptr; ++i)
        read_rule(*out, schema, rules[i], path + ".x-kubernetes-validations[" + std::to_string(i) + "]", times,
                  uncorrelated);
    }
    auto type_of_field = [&](std::string_view name) {
      const cel::Type::Field* declared = type != nullptr ? type->field(escape_field(name)) : nullptr;
      return declared != nullptr ? declared->type : nullptr;
    };
    auto read_field = [&](std::string_view name, const Schema& field) {
      const std::string key(name);
      if (auto place = read(field, path + ".properties[" + key + "]", times, uncorrelated, type_of_field(name)))
        out->fields[key] = std::move(place);
    };
    for (const Field& field : schema.fields) read_field(field.name, *field.schema);
    if (const Rule* metadata = schema.rule(Keyword::kMetadata)) read_field("metadata", metadata->schemas[0]);
    if (schema.items != nullptr) out->elements = read_elements(schema, *out, path, times, uncorrelated, type);
    bool needed = !out->rules.empty() || !out->fields.empty() || out->elements != nullptr;
    return needed ? std::move(out) : nullptr;
  }

  void check_total(const std::string& path) {
    if (total_ <= kMaxCostOfSchema) return;
    std::stable_sort(costs_.begin(), costs_.end(), [](const auto& a, const auto& b) { return a.second > b.second; });
    for (size_t i = 0; i < std::min<size_t>(costs_.size(), 4) && costs_[i].second >= kMaxCostOfSchema / 100; ++i)
      forbidden(costs_[i].first,
                "contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema");
    forbidden(path, too_expensive("x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
                                  total_, kMaxCostOfSchema));
  }

 private:
  std::unique_ptr<Place> read_elements(const Schema& schema, Place& place, const std::string& path,
                                       std::optional<uint64_t> times, const std::string& uncorrelated,
                                       const TypeRef& type) {
    const bool list = schema.kind == ValueKind::kList, map = schema.list_type == ListType::kMap;
    const Rule* most = schema.rule(list ? Keyword::kMaxItems : Keyword::kMaxProperties);
    if (times && most != nullptr)
      times = (cel::Range::exactly(*times) *
               cel::Range::exactly(static_cast<uint64_t>(std::clamp(most->number, 0.0, 9e15))))
                  .most;
    else times = std::nullopt;
    if (list && map)
      for (std::string_view key : schema.list_keys()) place.keys.emplace_back(key);
    return read(*schema.items, path + (list ? ".items" : ".additionalProperties"), times,
                list && !map && uncorrelated.empty() ? path : uncorrelated,
                type != nullptr && !type->params.empty() ? type->params.back() : nullptr);
  }

  void add(const char* reason, const std::string& field, std::string message) {
    faults_.push_back({reason, std::move(message), field});
  }
  void required(const std::string& field, const std::string& what) {
    add("FieldValueRequired", field, "Required value: " + what);
  }
  void invalid(const std::string& field, const Json& value, const std::string& what) {
    add("FieldValueInvalid", field, "Invalid value: " + json::dump(value) + ": " + what);
  }
  void forbidden(const std::string& field, const std::string& what) {
    add("FieldValueForbidden", field, "Forbidden: " + what);
  }

  void read_rule(Place& place, const Schema& schema, const Json& source, const std::string& path,
                 std::optional<uint64_t> times, const std::string& uncorrelated) {
    const size_t before = faults_.size();
    CompiledRule out;
    out.rule = json::str(source, "rule");
    out.message = json::str(source, "message");
    out.message_expression = json::str(source, "messageExpression");
    out.reason = json::str(source, "reason", "FieldValueInvalid");
    out.optional_old = json::boolean(source, "optionalOldSelf");
    check_words(out, path);
    if (std::string field = json::str(source, "fieldPath"); !field.empty()) {
      auto found = declared_path(field, &schema);
      if (!found) invalid(path + ".fieldPath", field, "must be a valid path");
      out.field = found.value_or("");
    }
    if (faults_.size() > before) return;

    cel::Environment environment;
    environment.variables = {{"self", place.type},
                             {"oldSelf", out.optional_old ? cel::optional_of(place.type) : place.type}};
    environment.pattern_steps = &pattern_steps_;
    const std::string shown = as_printed(source);
    out.program = compile(out.rule, environment, Kind::kBool, path + ".rule", shown,
                          times.value_or(kMaxRequestSize / (place.type->min_json + 1)));
    if (!out.message_expression.empty())
      out.message_program =
          compile(out.message_expression, environment, Kind::kString, path + ".messageExpression", shown, 1);
    if (!out.program) return;
    out.uses_old = out.program->uses(1);
    if (out.uses_old && !uncorrelated.empty())
      return invalid(path + ".rule", out.rule,
                     "oldSelf cannot be used on the uncorrelatable portion of the schema within " + uncorrelated);
    if (!out.uses_old && source.contains("optionalOldSelf"))
      return invalid(path + ".optionalOldSelf", out.optional_old, "may not be set if oldSelf is not used in rule");
    // The estimate only decides whether a CRD is accepted. A stored rule runs, within the limits of a run.
    place.rules.push_back(std::move(out));
  }

  void check_words(const CompiledRule& rule, const std::string& path) {
    std::string_view text = trim(rule.rule), message = trim(rule.message);
    if (text.empty()) required(path + ".rule", "rule is not specified");
    else if (!rule.message.empty() && message.empty())
      invalid(path + ".message", rule.message, "must be non-empty if specified");
    else if (has_lines(message)) invalid(path + ".message", rule.message, "must not contain line breaks");
    else if (has_lines(text) && message.empty())
      required(path + ".message", "message must be specified if rule contains line breaks");
    if (!rule.message_expression.empty() && trim(rule.message_expression).empty())
      required(path + ".messageExpression", "messageExpression must be non-empty if specified");
    for (std::string_view known :
         {"FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"})
      if (rule.reason == known) return;
    add("FieldValueNotSupported", path + ".reason",
        "Unsupported value: " + json::dump(rule.reason) +
            ": supported values: \"FieldValueDuplicate\", \"FieldValueForbidden\", \"FieldValueInvalid\", "
            "\"FieldValueRequired\"");
  }

  // `often`: how many times one object may make it run.
  std::optional<Program> compile(const std::string& expression, const cel::Environment& environment, Kind wanted,
                                 const std::string& field, const std::string& shown, uint64_t often) {
    const bool is_rule = wanted == Kind::kBool;
    auto program = Program::compile(expression, environment);
    if (!program || program->type().kind != wanted) {
      std::string why = !program
                            ? (is_rule ? "" : "messageExpression ") + ("compilation failed: " + program.error().message)
                        : is_rule ? "cel expression must evaluate to a bool"
                                  : "messageExpression must evaluate to a string";
      add("FieldValueInvalid", field, "Invalid value: " + shown + ": " + why);
      return std::nullopt;
    }
    const uint64_t cost = (program->estimated_cost() * cel::Range::exactly(often)).most;
    if (cost > kMaxRuleCost)
      forbidden(field, too_expensive(is_rule ? "estimated rule cost" : "estimated messageExpression cost", cost,
                                     kMaxRuleCost));
    total_ = (cel::Range::exactly(total_) + cel::Range::exactly(cost)).most;
    costs_.emplace_back(field, cost);
    return std::move(*program);
  }

  std::vector<ErrorCause>& faults_;
  std::vector<std::pair<std::string, uint64_t>> costs_;
  uint64_t total_ = 0;
  bool too_long_ = false;
  size_t pattern_steps_ = 4 * cel::kPatternSteps;
};

SchemaRules SchemaRules::compile(const Schema& schema, const std::string& path, std::vector<ErrorCause>& faults) {
  SchemaRules out;
  if (!has_rules(schema)) return out;
  Reader reader(faults);
  out.root_ = reader.read(schema, path, 1, "", nullptr);
  reader.check_total(path);
  return out;
}

class SchemaRules::Check {
 public:
  // What a value was before: where it, or else what it stands in, can be found again.
  struct Before {
    const Json* value = nullptr;
    const Json *whole = nullptr, *whole_before = nullptr;
  };

  void run(const Place& place, const FieldPath& at, const Json& value, Before before) {
    if (left_ < 0 || value.is_null()) return;
    if (before.value != nullptr) before.whole = &value, before.whole_before = before.value;
    for (const CompiledRule& rule : place.rules) {
      if (left_ < 0) return;
      apply(place, rule, at, value, before);
    }
    if (value.is_object()) {
      for (const auto& [key, inner] : value.items()) {
        auto field = place.fields.find(key);
        const Place* next = place.elements != nullptr     ? place.elements.get()
                            : field != place.fields.end() ? field->second.get()
                                                          : nullptr;
        if (next == nullptr) continue;
        const Json& old = before.value != nullptr ? json::find(*before.value, key) : kNothing;
        run(*next, place.elements != nullptr ? at.key(key) : at.member(key), inner,
            {old.is_null() ? nullptr : &old, before.whole, before.whole_before});
      }
    } else if (value.is_array() && place.elements != nullptr) {
      std::unordered_map<std::string, const Json*> elements;
      if (!place.keys.empty() && before.value != nullptr)
        for (const Json& old : json::array_or_empty(*before.value)) elements.emplace(identity(place, old), &old);
      for (size_t i = 0; i < value.size() && left_ >= 0; ++i) {
        auto old = elements.empty() ? elements.end() : elements.find(identity(place, value[i]));
        run(*place.elements, at.at(i), value[i],
            {old != elements.end() ? old->second : nullptr, before.whole, before.whole_before});
      }
    }
  }

  void run_defaults(const Place& place, const Schema& schema, const std::string& path) {
    if (const Rule* rule = schema.rule(Keyword::kDefault))
      run(place, {nullptr, path + ".default"}, Json::parse(rule->text()), {});
    for (const auto& [name, inner] : place.fields)
      if (const Field* field = schema.find(name))
        run_defaults(*inner, *field->schema, path + ".properties[" + name + "]");
    if (place.elements && schema.kind == ValueKind::kList)
      run_defaults(*place.elements, *schema.items, path + ".items");
  }

  std::vector<ErrorCause> faults;

 private:
  static inline const Json kNothing;

  // What the keys of an element of a map-like list say.
  static std::string identity(const Place& place, const Json& element) {
    std::string out;
    for (const std::string& key : place.keys) out += json::dump(json::find(element, key)) + ",";
    return out;
  }

  bool unchanged(const Before& before) {
    if (before.whole == nullptr) return false;
    // Many elements may ask the same of the list they stand in.
    if (before.whole != compared_) {
      compared_ = before.whole;
      unchanged_ = *before.whole == *before.whole_before;
    }
    return unchanged_;
  }

  void add(std::string path, const std::string& reason, const std::string& message) {
    if (path.empty()) path = "<nil>";
    bytes_ += path.size() + message.size();
    faults.push_back({reason, message, std::move(path)});
    if (bytes_ > kMaxRuleFaults) left_ = -1;  // whoever reads them has enough
  }
  void invalid(const Place& place, const FieldPath& at, const std::string& what) {
    add(at.text(), "FieldValueInvalid", "Invalid value: \"" + place.type_name + "\": " + what);
  }

  // Counts what was used up; false if that was the last.
  bool pay(const Evaluation& evaluation) {
    left_ -= static_cast<int64_t>(std::min<uint64_t>(evaluation.cost(), kMaxCostOfObject + 1));
    steps_left_ -= std::min(evaluation.steps(), steps_left_);
    return left_ >= 0;
  }

  void apply(const Place& place, const CompiledRule& rule, const FieldPath& at, const Json& value,
             const Before& before) {
    if (rule.uses_old && before.value == nullptr && !rule.optional_old) return;  // nothing changed: it is new
    Evaluation evaluation(limits());
    Value variables[2] = {Value::json(evaluation, value, place.type.get()), Value()};
    if (before.value != nullptr) variables[1] = Value::json(evaluation, *before.value, place.type.get());
    if (rule.optional_old)
      variables[1] = Value::optional(before.value != nullptr ? evaluation.make<Value>(variables[1]) : nullptr);
    Value result = rule.program->run(evaluation, variables);
    const std::string shown(trim(rule.message.empty() ? rule.rule : rule.message));
    if (!pay(evaluation))
      return invalid(place, at,
                     "validation failed due to running out of cost budget, no further validation rules will be run");
    if (result.is_error()) {
      std::string why(result.text());
      if (why.starts_with("operation cancelled")) {
        left_ = -1;
        return invalid(
            place, at,
            "'" + why + "': no further validation rules will be run due to call cost exceeds limit for rule: " + shown);
      }
      if (why.starts_with("no such overload"))
        return invalid(
            place, at,
            "'" + why +
                "': call arguments did not match a supported operator, function or macro signature for rule: " + shown);
      return invalid(place, at, why + " evaluating rule: " + shown);
    }
    if (result.is_true()) return;
    // What was wrong already may stay so.
    if (!rule.uses_old && unchanged(before)) return;
    std::string detail = message_of(rule, variables);
    if (left_ < 0) return invalid(place, at, detail);
    std::string path = rule.field.empty() ? at.text() : child(at.text(), rule.field);
    std::string bad = value.is_structured() ? "" : ": " + json::dump(value);
    if (rule.reason == "FieldValueForbidden") add(path, rule.reason, "Forbidden: " + detail);
    else if (rule.reason == "FieldValueRequired") add(path, rule.reason, "Required value: " + detail);
    else if (rule.reason == "FieldValueDuplicate") add(path, rule.reason, "Duplicate value" + bad);
    else add(path, rule.reason, "Invalid value" + bad + ": " + detail);
  }

  // What messageExpression says, if that is of use; else the message, else the rule.
  std::string message_of(const CompiledRule& rule, std::span<const Value> variables) {
    if (rule.message_program) {
      Evaluation evaluation(limits());
      Value said = rule.message_program->run(evaluation, variables);
      if (!pay(evaluation))
        return "messageExpression evaluation failed due to running out of cost budget, no further validation rules "
               "will be run";
      if (said.is_error() && said.text().starts_with("operation cancelled")) {
        left_ = -1;
        return "no further validation rules will be run due to call cost exceeds limit for messageExpression: " +
               cel::quote(rule.message_expression);
      }
      std::string_view text = said.is(Kind::kString) ? trim(said.text()) : "";
      if (!text.empty() && text.size() <= kMaxRuleMessage && text.find('\n') == std::string_view::npos)
        return std::string(text);
    }
    return rule.message.empty() ? "failed rule: " + std::string(trim(rule.rule)) : std::string(trim(rule.message));
  }

  // All rules together take no more steps than a few expressions may.
  Limits limits() const { return {.steps = std::min(Limits().steps, steps_left_)}; }

  int64_t left_ = kMaxCostOfObject;
  uint64_t steps_left_ = 4 * Limits().steps;
  size_t bytes_ = 0;  // of faults
  const Json* compared_ = nullptr;
  bool unchanged_ = false;
};

std::vector<ErrorCause> SchemaRules::validate_defaults(const Schema& schema, const std::string& path) const {
  Check check;
  if (root_ != nullptr) check.run_defaults(*root_, schema, path);
  return std::move(check.faults);
}

std::vector<ErrorCause> SchemaRules::validate(const Json& object, const Json* old) const {
  Check check;
  if (root_ != nullptr) check.run(*root_, {}, object, {old});
  return std::move(check.faults);
}

}  // namespace skerry::api
