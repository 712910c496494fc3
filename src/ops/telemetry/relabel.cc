#include "ops/telemetry/relabel.h"

#include <algorithm>
#include <cctype>

#include "lib/base/hash.h"
#include "lib/base/regex_expand.h"
#include "lib/base/strings.h"

namespace skerry::telemetry {
namespace {

// Tenants write the rules, so these bound the time and memory for one sample.
constexpr size_t kMostRules = 100, kMostSteps = 20'000, kMostLabels = 500, kLongestValue = 16 << 10;
constexpr std::array kActions{"replace",  "keep",      "drop",      "keepequal", "dropequal", "hashmod",
                              "labelmap", "labeldrop", "labelkeep", "lowercase", "uppercase"};

bool is_name_character(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

// It stops once the result is too long for set_label().
std::string expand(std::string_view pattern, const GroupedRegex& regex, const std::vector<std::string_view>& groups) {
  std::string out;
  append_expansion(out, pattern, regex.names, groups, [&](size_t) { return out.size() <= kLongestValue; });
  return out;
}

uint64_t md5_number(std::string_view text) {
  uint64_t number = 0;
  for (const char byte : hash_with(EVP_md5(), text).substr(8)) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

std::string value_of(const Labels& labels, const std::string& name) {
  const auto found = labels.find(name);
  return found == labels.end() ? "" : found->second;
}

void set_label(Labels& labels, const std::string& name, std::string value) {
  if (value.empty()) labels.erase(name);
  else if (is_label_name(name) && value.size() <= kLongestValue && labels.size() < kMostLabels)
    labels[name] = std::move(value);
}

}  // namespace

bool is_label_name(std::string_view name) {
  return !name.empty() && name.size() <= 1024 && std::isdigit(static_cast<unsigned char>(name[0])) == 0 &&
         std::ranges::all_of(name, is_name_character);
}

Result<Relabeler::Rule> Relabeler::parse_rule(const Json& spec, const std::string& path) {
  const auto invalid = [&](const std::string& why) { return Error(Reason::kInvalid, path + why); };
  Rule rule{.action = to_lower(json::str(spec, "action", "replace")),
            .separator = json::str(spec, "separator", ";"),
            .target = json::str(spec, "targetLabel"),
            .replacement = json::str(spec, "replacement", "$1"),
            .sources = json::strings(json::find(spec, "sourceLabels")),
            .modulus = static_cast<uint64_t>(std::max<int64_t>(json::integer(spec, "modulus"), 0))};
  for (const std::string field : {"regex", "replacement", "separator"})
    if (const Json& value = json::find(spec, field); !value.is_null() && !value.is_string())
      return invalid("." + field + ": put the value in quotes");
  if (std::ranges::count(kActions, rule.action) == 0)
    return invalid(".action: " + in_quotes(rule.action) + " is unknown");
  const bool needs_target = rule.action != "keep" && rule.action != "drop" && !rule.action.starts_with("label");
  if (needs_target && !is_label_name(rule.target) && rule.target.find('$') == std::string::npos)
    return invalid(".targetLabel: it must be a label name");
  if (rule.action == "hashmod" && rule.modulus == 0) return invalid(".modulus: it must be positive");
  const std::string regex = json::str(spec, "regex");
  Result<GroupedRegex> pattern = GroupedRegex::compile("^(?s:" + (regex.empty() ? "(.*)" : regex) + ")$");
  if (!pattern) return invalid(".regex: " + pattern.error().message);
  rule.pattern = std::move(*pattern);
  return rule;
}

Result<Relabeler> Relabeler::parse(const Json& rules, const std::string& path) {
  Relabeler all;
  size_t steps = 0;
  for (const Json& spec : json::array_or_empty(rules)) {
    all.rules_.push_back(TRY(parse_rule(spec, path + "[" + std::to_string(all.rules_.size()) + "]")));
    steps += all.rules_.back().pattern.regex.steps();
    if (all.rules_.size() > kMostRules || steps > kMostSteps)
      return Error(Reason::kInvalid, path + ": there are more than 100 rules, or their expressions are too long");
  }
  return all;
}

bool Relabeler::apply(Labels& labels) const {
  return std::ranges::all_of(rules_, [&](const Rule& rule) { return rule.apply(labels); });
}

bool Relabeler::Rule::apply(Labels& labels) const {
  std::string value;
  for (size_t i = 0; i < sources.size() && value.size() <= kLongestValue; ++i)
    value += (i > 0 ? separator : "") + value_of(labels, sources[i]);
  if (action == "keep" || action == "drop") return pattern.regex.search(value) == (action == "keep");
  if (action.ends_with("equal")) return (value == value_of(labels, target)) == (action == "keepequal");
  if (action == "replace") replace(value, labels);
  if (action == "labelmap") map_names(labels);
  if (action == "hashmod") set_label(labels, target, std::to_string(md5_number(value) % modulus));
  if (action == "uppercase")
    std::ranges::transform(value, value.begin(), [](unsigned char c) { return std::toupper(c); });
  if (action.ends_with("case")) set_label(labels, target, action == "lowercase" ? to_lower(value) : value);
  if (action == "labeldrop" || action == "labelkeep")
    std::erase_if(labels,
                  [&](const auto& label) { return pattern.regex.search(label.first) == (action == "labeldrop"); });
  return true;
}

void Relabeler::Rule::replace(const std::string& value, Labels& labels) const {
  const auto match = pattern.regex.find(value);
  if (!match) return;
  const std::vector<std::string_view> groups = pattern.groups(value, *match);
  set_label(labels, expand(target, pattern, groups), expand(replacement, pattern, groups));
}

void Relabeler::Rule::map_names(Labels& labels) const {
  for (const auto& [name, value] : Labels(labels))
    if (const auto match = pattern.regex.find(name))
      set_label(labels, expand(replacement, pattern, pattern.groups(name, *match)), value);
}

}  // namespace skerry::telemetry
