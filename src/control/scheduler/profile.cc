#include "control/scheduler/profile.h"

#include <algorithm>

#include "control/scheduler/plugins.h"
#include "lib/base/strings.h"

namespace skerry::scheduler {
namespace {

constexpr std::string_view kPreemptionPlugin = "DefaultPreemption",
                           kExtensionPlugins = "VolumeRestrictions NodeVolumeLimits VolumeBinding DynamicResources";
// What these do is always done, or is a part of VolumeBinding here.
constexpr std::string_view kFixedPlugins = "PrioritySort SchedulingGates NodeName DefaultBinder VolumeZone";

bool is_one_of_words(std::string_view word, std::string_view words) {
  const auto all = split(words, ' ');
  return std::find(all.begin(), all.end(), word) != all.end();
}

// A place in the file. The first fault is kept, and reading goes on with defaults.
struct Setting {
  const Json& value;
  std::string path;
  std::string& fault;

  bool given() const { return !value.is_null(); }
  void refuse(const std::string& why) const {
    if (fault.empty()) fault = path.empty() ? why : path + ": " + why;
  }
  Setting operator[](std::string_view key) const {
    return {json::find(value, key), (path.empty() ? "" : path + ".") + std::string(key), fault};
  }
  void has_only(std::string_view fields) const {
    if (given() && !value.is_object()) refuse("must be a mapping");
    for (auto& [key, inner] : json::object_or_empty(value).items())
      if (!is_one_of_words(key, fields) && !inner.empty())
        (*this)[key].refuse("not supported; there are " + std::string(fields));
  }
  std::vector<Setting> items() const {
    if (given() && !value.is_array()) refuse("must be a list");
    std::vector<Setting> all;
    for (const Json& item : json::array_or_empty(value))
      all.push_back({item, path + "[" + std::to_string(all.size()) + "]", fault});
    return all;
  }
  std::string text() const {
    if (value.is_string() && value != "") return value.get<std::string>();
    refuse("must be a text");
    return "";
  }
  std::string one_of(std::string_view words, std::string_view fallback = "") const {
    if (!given() && !fallback.empty()) return std::string(fallback);
    if (!value.is_string() || !is_one_of_words(text(), words)) refuse("must be one of " + std::string(words));
    return text();
  }
  int64_t number(int64_t least, int64_t most, int64_t fallback) const {
    if (value.is_number_integer() && value >= least && value <= most) return value.get<int64_t>();
    if (given()) refuse("must be a number from " + std::to_string(least) + " to " + std::to_string(most));
    return fallback;
  }
};

// `name` may be "*"; `weight` 0 turns it off. False: there is no such plugin at this point.
bool switch_plugin(Profile& profile, std::string_view point, std::string_view name, int64_t weight) {
  bool found = false;
  const auto meant = [&](std::string_view its_point, std::string_view plugin) {
    const bool is = (point == "multiPoint" || point == its_point) && (name == "*" || name == plugin);
    found |= is;
    return is;
  };
  std::vector<std::string_view> filters = split(kExtensionPlugins, ' ');
  for (const Plugin& plugin : plugins()) {
    if (plugin.filter != nullptr) filters.push_back(plugin.name);
    if (plugin.score != nullptr && meant("score", plugin.name)) profile.weights[std::string(plugin.name)] = weight;
  }
  for (const std::string_view filter : filters) {
    if (!meant("filter", filter)) continue;
    if (weight == 0) profile.filters_off.emplace(filter);
    else profile.filters_off.erase(std::string(filter));
  }
  if (meant("postFilter", kPreemptionPlugin)) profile.preempts = weight > 0;
  return found;
}

void read_plugin_sets(const Setting& sets, Profile& profile) {
  sets.has_only("multiPoint preFilter filter postFilter preScore score");
  Profile unused;  // a plugin prepares itself where it filters or scores
  for (const std::string_view given : {"multiPoint", "preFilter", "filter", "postFilter", "preScore", "score"}) {
    const bool prepares = given.starts_with("pre");
    const std::string point = prepares ? to_lower(given.substr(3)) : std::string(given);
    sets[given].has_only("enabled disabled");
    for (const bool on : {false, true})
      for (const Setting& entry : sets[given][on ? "enabled" : "disabled"].items()) {
        entry.has_only("name weight");
        const std::string name = entry["name"].text();
        const int64_t weight = on ? std::max<int64_t>(1, entry["weight"].number(0, INT32_MAX, 1)) : 0;
        if (is_one_of_words(name, kFixedPlugins)) {
          if (!on) entry.refuse(name + " cannot be disabled");
        } else if (!switch_plugin(prepares ? unused : profile, point, name, weight)) {
          entry.refuse("there is no plugin " + in_quotes(name) + " at this point");
        }
      }
  }
}

void read_resource_weights(const Setting& list, Profile::Weights& weights) {
  if (!list.value.empty()) weights.clear();
  for (const Setting& entry : list.items()) {
    entry.has_only("name weight");
    weights[entry["name"].text()] = entry["weight"].number(1, 100, 1);
  }
}

void read_scoring_strategy(const Setting& strategy, Profile& profile) {
  strategy.has_only("type resources requestedToCapacityRatio");
  read_resource_weights(strategy["resources"], profile.scored_resources);
  const std::string type =
      strategy["type"].one_of("LeastAllocated MostAllocated RequestedToCapacityRatio", "LeastAllocated");
  if (type == "MostAllocated") profile.shape = {{0, 0}, {100, 100}};
  if (type != "RequestedToCapacityRatio") return;
  const Setting shape = strategy["requestedToCapacityRatio"]["shape"];
  profile.shape.clear();
  for (const Setting& point : shape.items()) {
    point.has_only("utilization score");
    const auto used = static_cast<double>(point["utilization"].number(0, 100, 0));
    if (!profile.shape.empty() && used <= profile.shape.back().used) point.refuse("utilization must increase");
    profile.shape.push_back({used, static_cast<double>(10 * point["score"].number(0, 10, 0))});
  }
  if (profile.shape.empty()) shape.refuse("needs at least one point");
}

void read_default_spread(const Setting& args, Profile& profile) {
  args.has_only("apiVersion kind defaultingType defaultConstraints");
  const Setting constraints = args["defaultConstraints"];
  for (const Setting& one : constraints.items()) {
    one.has_only("maxSkew topologyKey whenUnsatisfiable minDomains nodeAffinityPolicy nodeTaintsPolicy");
    one["topologyKey"].text();
    one["whenUnsatisfiable"].one_of("DoNotSchedule ScheduleAnyway");
    for (const char* number : {"maxSkew", "minDomains"}) one[number].number(1, INT32_MAX, 1);
    for (const char* policy : {"nodeAffinityPolicy", "nodeTaintsPolicy"}) one[policy].one_of("Honor Ignore", "Honor");
  }
  if (args["defaultingType"].one_of("System List", "System") == "List")
    profile.default_spread = json::array_or_empty(constraints.value);
  else if (!constraints.value.empty()) constraints.refuse("needs defaultingType: List");
}

void check_added_term(const Setting& term) {
  term.has_only("matchExpressions matchFields");
  for (const char* list : {"matchExpressions", "matchFields"})
    for (const Setting& requirement : term[list].items()) {
      requirement.has_only("key operator values");
      requirement["key"].text();
      requirement["operator"].one_of("In NotIn Exists DoesNotExist Gt Lt");
      for (const Setting& one : requirement["values"].items())
        if (!one.value.is_string()) one.refuse("must be a text");
    }
}

void read_added_affinity(const Setting& affinity, Profile& profile) {
  affinity.has_only(std::string(kRequiredTerms) + " " + std::string(kPreferredTerms));
  affinity[kRequiredTerms].has_only("nodeSelectorTerms");
  for (const Setting& term : affinity[kRequiredTerms]["nodeSelectorTerms"].items()) check_added_term(term);
  for (const Setting& term : affinity[kPreferredTerms].items()) {
    term.has_only("weight preference");
    term["weight"].number(1, 100, 1);
    check_added_term(term["preference"]);
  }
  profile.added_affinity = affinity.value;
}

void read_plugin_args(const Setting& entry, Profile& profile) {
  entry.has_only("name args");
  const std::string name = entry["name"].text();
  const Setting args = entry["args"];
  if (name == "NodeResourcesFit") {
    args.has_only("apiVersion kind scoringStrategy ignoredResources ignoredResourceGroups");
    read_scoring_strategy(args["scoringStrategy"], profile);
    for (const Setting& one : args["ignoredResources"].items()) profile.ignored_resources.push_back(one.text());
    for (const Setting& one : args["ignoredResourceGroups"].items()) profile.ignored_groups.push_back(one.text());
  } else if (name == "NodeResourcesBalancedAllocation") {
    args.has_only("apiVersion kind resources");
    read_resource_weights(args["resources"], profile.balanced_resources);
  } else if (name == "PodTopologySpread") {
    read_default_spread(args, profile);
  } else if (name == "NodeAffinity") {
    args.has_only("apiVersion kind addedAffinity");
    read_added_affinity(args["addedAffinity"], profile);
  } else if (name == "InterPodAffinity") {
    args.has_only("apiVersion kind hardPodAffinityWeight ignorePreferredTermsOfExistingPods");
    profile.hard_affinity_weight = args["hardPodAffinityWeight"].number(0, 100, 1);
    const Setting ignores = args["ignorePreferredTermsOfExistingPods"];
    if (ignores.given() && !ignores.value.is_boolean()) ignores.refuse("must be true or false");
    profile.ignores_preferences_of_others = ignores.value == true;
  } else {
    entry.refuse("arguments of " + in_quotes(name) + " are not supported");
  }
}

}  // namespace

Result<std::vector<Profile>> parse_profiles(const Json& configuration) {
  std::string fault;
  const Setting file{configuration, "", fault};
  file["apiVersion"].one_of("kubescheduler.config.k8s.io/v1");
  file["kind"].one_of("KubeSchedulerConfiguration");
  // The last two stand in nearly every such file, and mean nothing for a scheduler inside the server.
  file.has_only("apiVersion kind profiles percentageOfNodesToScore clientConnection leaderElection");
  Profile usual;
  usual.percentage_to_score = file["percentageOfNodesToScore"].number(0, 100, 0);
  std::vector<Profile> profiles;
  std::set<std::string> names;
  for (const Setting& entry : file["profiles"].items()) {
    entry.has_only("schedulerName percentageOfNodesToScore plugins pluginConfig");
    Profile& profile = profiles.emplace_back(usual);
    if (entry["schedulerName"].given()) profile.name = entry["schedulerName"].text();
    if (!names.insert(profile.name).second) entry.refuse("a second profile " + in_quotes(profile.name));
    profile.percentage_to_score = entry["percentageOfNodesToScore"].number(0, 100, usual.percentage_to_score);
    read_plugin_sets(entry["plugins"], profile);
    for (const Setting& plugin : entry["pluginConfig"].items()) read_plugin_args(plugin, profile);
  }
  if (!fault.empty()) return Error(Reason::kBadRequest, fault);
  if (profiles.empty()) profiles.push_back(usual);
  return profiles;
}

}  // namespace skerry::scheduler
