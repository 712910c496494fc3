#include "delivery/route_split/split.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::route_split {
namespace {

constexpr size_t kLongestEntry = 16 << 10;
constexpr size_t kMostRules = 16;  // The Gateway API allows no more.

using Splits = std::map<std::string, Split>;

std::string namespace_of(const Json& route) { return json::str(route, {"metadata", "namespace"}); }

// One split, applied to the rules of a route in the namespace `route_ns`.
class Splitter {
 public:
  Splitter(std::string route_ns, const std::string& rollout, const Split& split)
      : route_ns_(std::move(route_ns)),
        ns_(rollout.substr(0, rollout.find('/'))),
        rule_prefix_("canary." + ns_ + "." + split.canary + "."),
        split_(split) {}

  bool names_both(const Json& rule) const {
    const auto names = [&](const std::string& service) {
      return std::ranges::any_of(json::list_of(rule, "backendRefs"),
                                 [&](const Json& backend) { return is_service(backend, service); });
    };
    return names(split_.stable) && names(split_.canary);
  }

  bool is_header_rule(const Json& rule) const { return json::str(rule, "name").starts_with(rule_prefix_); }

  void apply(Json::array_t& rules) const {
    Json::array_t added;
    for (size_t i = 0; i < rules.size(); ++i) {
      if (!names_both(rules[i])) continue;
      for (Json& backend : rules[i]["backendRefs"]) {
        if (is_service(backend, split_.stable)) backend["weight"] = split_.total - split_.weight;
        if (is_service(backend, split_.canary)) backend["weight"] = split_.weight;
      }
      if (split_.headers.empty() || rules.size() + added.size() > kMostRules) continue;
      if (Json rule = header_rule(rules[i], added.size()); !rule["matches"].empty()) added.push_back(std::move(rule));
    }
    // They go last, so that the user's rules win when they are equally specific.
    if (rules.size() + added.size() <= kMostRules) rules.insert(rules.end(), added.begin(), added.end());
  }

 private:
  bool is_service(const Json& backend, const std::string& name) const {
    return backend.is_object() && json::str(backend, "name") == name && json::str(backend, "group").empty() &&
           json::str(backend, "kind", "Service") == "Service" && json::str(backend, "namespace", route_ns_) == ns_;
  }

  // A match can have only one condition for each header.
  bool tests_our_header(const Json& match) const {
    for (const Json& header : json::list_of(match, "headers"))
      for (const Json& ours : split_.headers)
        if (to_lower(json::str(header, "name")) == to_lower(json::str(ours, "name"))) return true;
    return false;
  }

  // The copy keeps the rule's matches, filters and timeouts, so the header opens no other way to the pods.
  Json header_rule(const Json& rule, size_t number) const {
    Json copy = rule;
    copy["name"] = rule_prefix_ + std::to_string(number);
    auto& backends = copy["backendRefs"].get_ref<Json::array_t&>();
    std::erase_if(backends, [&](const Json& backend) { return !is_service(backend, split_.canary); });
    for (Json& backend : backends) backend["weight"] = 1;

    Json matches = json::list_of(rule, "matches");
    if (matches.empty()) matches.push_back(Json::object());
    copy["matches"] = Json::array();
    for (Json& match : matches) {
      if (!match.is_object() || tests_our_header(match)) continue;
      Json headers = json::list_of(match, "headers");
      for (const Json& header : split_.headers) headers.push_back(header);
      match["headers"] = std::move(headers);
      copy["matches"].push_back(std::move(match));
    }
    return copy;
  }

  const std::string route_ns_, ns_, rule_prefix_;
  const Split& split_;
};

void apply_splits(Json& route, const std::string& route_ns, const Splits& splits) {
  if (!json::find(route, {"spec", "rules"}).is_array()) return;
  auto& rules = route["spec"]["rules"].get_ref<Json::array_t&>();
  // All header rules go first, so that the same ones fit into a live route and into its manifest.
  for (const auto& [rollout, split] : splits) {
    const Splitter splitter(route_ns, rollout, split);
    std::erase_if(rules, [&](const Json& rule) { return splitter.is_header_rule(rule); });
  }
  for (const auto& [rollout, split] : splits) Splitter(route_ns, rollout, split).apply(rules);
}

const Json& rules_of(const Json& route) { return json::list_of(json::find(route, "spec"), "rules"); }

// A match for every request is returned as an empty object, however it is written.
Json matches_of(const Json& rule) {
  Json matches = json::list_of(rule, "matches");
  if (matches.empty()) matches.push_back(Json::object());
  for (Json& match : matches)
    if (match.is_object() && json::str(match, {"path", "type"}, "PathPrefix") == "PathPrefix" &&
        json::str(match, {"path", "value"}, "/") == "/")
      match.erase("path");
  return matches;
}

bool wants_label(const Split& split) { return !split.label.empty() && split.weight > 0; }

bool any_wants_label(const Splits& splits, const std::string& label) {
  return std::ranges::any_of(splits, [&](auto& one) { return wants_label(one.second) && one.second.label == label; });
}

// Removes an empty map, as the API server does, so that an unchanged route compares equal.
void erase_metadata(Json& route, const char* map, const std::string& key) {
  if (!json::find(route, {"metadata", map}).contains(key)) return;
  Json& metadata = route["metadata"];
  metadata[map].erase(key);
  if (metadata[map].empty()) metadata.erase(map);
}

void record(Json& route, const Splits& splits) {
  Json entries;
  for (const auto& [rollout, split] : splits) {
    Json& entry = entries[rollout] =
        json::object_of("stable", split.stable, "canary", split.canary, "weight", split.weight, "total", split.total);
    if (!split.headers.empty()) entry["headers"] = split.headers;
    if (!wants_label(split)) continue;
    entry["label"] = split.label;
    entry["labelValue"] = split.label_value;
  }
  if (splits.empty()) erase_metadata(route, "annotations", kAnnotation);
  else route["metadata"]["annotations"][kAnnotation] = json::dump(entries);
}

}  // namespace

Splits splits_of(const Json& route) {
  const Json entries = json::parse_json(json::str(route, {"metadata", "annotations", kAnnotation})).value_or(Json());
  Splits splits;
  for (const auto& [rollout, entry] : json::object_or_empty(entries).items()) {
    Split split{.stable = json::str(entry, "stable"),
                .canary = json::str(entry, "canary"),
                .weight = json::integer(entry, "weight"),
                .total = json::integer(entry, "total"),
                .headers = json::list_of(entry, "headers"),
                .label = json::str(entry, "label"),
                .label_value = json::str(entry, "labelValue")};
    if (split.weight >= 0 && split.total >= std::max<int64_t>(split.weight, 1) &&
        json::dump(entry).size() <= kLongestEntry)
      splits[rollout] = std::move(split);
  }
  return splits;
}

bool can_split(const Json& route, const std::string& rollout, const Split& split) {
  const Splitter splitter(namespace_of(route), rollout, split);
  return std::ranges::any_of(rules_of(route), [&](const Json& rule) { return splitter.names_both(rule); });
}

bool has_header_rule(const Json& route, const std::string& rollout, const Split& split) {
  const Splitter splitter(namespace_of(route), rollout, split);
  return std::ranges::any_of(rules_of(route), [&](const Json& rule) { return splitter.is_header_rule(rule); });
}

bool shares_match(const Json& route, const Json& other, const std::string& rollout, const Split& split) {
  const Splitter ours(namespace_of(route), rollout, split), theirs(namespace_of(other), rollout, split);
  Json::array_t taken;
  for (const Json& rule : rules_of(other))
    if (!theirs.names_both(rule) || !splits_of(other).contains(rollout))
      for (const Json& match : matches_of(rule)) taken.push_back(match);
  for (const Json& rule : rules_of(route))
    if (ours.names_both(rule))
      for (const Json& match : matches_of(rule))
        if (std::ranges::count(taken, match) > 0) return true;
  return false;
}

void set_split(Json& route, const std::string& rollout, const std::optional<Split>& split) {
  Splits splits = splits_of(route);
  // The earlier split is undone first, because it may have named other Services or another label.
  if (const auto earlier = splits.extract(rollout)) {
    const Split& was = earlier.mapped();
    apply_splits(route, namespace_of(route), {{rollout, {was.stable, was.canary, 0, was.total}}});
    if (!any_wants_label(splits, was.label)) erase_metadata(route, "labels", was.label);
  }
  // Rollouts that share a label do not replace each other's value.
  if (split && wants_label(*split) &&
      !(any_wants_label(splits, split->label) && json::find(route, {"metadata", "labels"}).contains(split->label)))
    route["metadata"]["labels"][split->label] = split->label_value;
  if (split) splits[rollout] = *split;
  apply_splits(route, namespace_of(route), splits);
  record(route, splits);
}

void keep_splits(Json& manifest, const Json& live) {
  erase_metadata(manifest, "annotations", kAnnotation);
  apply_splits(manifest, namespace_of(live), splits_of(live));
}

}  // namespace skerry::route_split
