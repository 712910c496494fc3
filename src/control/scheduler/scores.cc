// The scores that look at one node alone.
#include <algorithm>
#include <cmath>

#include "control/scheduler/plugins.h"
#include "kube/api/node_affinity.h"
#include "kube/api/toleration.h"

namespace skerry::scheduler {
namespace {

Scores in_percent_of_best(Scores scores) {
  const double best = *std::max_element(scores.begin(), scores.end());
  if (best <= 0) return {};
  for (double& score : scores) score *= 100 / best;
  return scores;
}

// How full a node would be of one resource with the pod on it.
struct Gauge {
  enum { kCpu, kMemory, kOther } kind;
  const std::string& resource;
  bool with_unasked;  // containers that ask for nothing count too
  double wanted, weight;

  // 0 to 1; negative: the node has none.
  double read(const NodeInfo& info) const {
    const Amounts& all = info.node->allocatable;
    if (kind == kCpu) return share(with_unasked ? info.scoring_cpu : info.requested.cpu, all.cpu);
    if (kind == kMemory) return share(with_unasked ? info.scoring_memory : info.requested.memory, all.memory);
    return share(info.requested.other(resource), all.other(resource));
  }
  double share(int64_t used, int64_t all) const {
    return all == 0 ? -1 : std::min(1.0, (static_cast<double>(used) + wanted) / static_cast<double>(all));
  }
};

std::vector<Gauge> gauges_for(const PodView& pod, const Profile::Weights& resources, bool with_unasked) {
  std::vector<Gauge> gauges;
  for (auto& entry : resources) {
    const std::string& resource = entry.first;
    const auto add = [&](auto kind, int64_t wanted) {
      gauges.push_back({kind, resource, with_unasked, static_cast<double>(wanted), static_cast<double>(entry.second)});
    };
    if (resource == "cpu") add(Gauge::kCpu, with_unasked ? pod.shape->scoring_cpu : pod.shape->requests.cpu);
    else if (resource == "memory")
      add(Gauge::kMemory, with_unasked ? pod.shape->scoring_memory : pod.shape->requests.memory);
    else if (const int64_t wanted = pod.shape->requests.other(resource); wanted > 0) add(Gauge::kOther, wanted);
  }
  return gauges;
}

double height_of_shape(const std::vector<Profile::Point>& shape, double used) {
  if (used <= shape.front().used) return shape.front().score;
  for (size_t i = 1; i < shape.size(); ++i)
    if (const Profile::Point& left = shape[i - 1], &right = shape[i]; used <= right.used)
      return left.score + (right.score - left.score) * (used - left.used) / (right.used - left.used);
  return shape.back().score;
}

}  // namespace

Scores resource_scores(const Attempt& attempt, const Nodes& nodes) {
  const auto gauges = gauges_for(attempt.pod, attempt.profile.scored_resources, true);
  Scores scores(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) {
    double sum = 0, weights = 0;
    for (const Gauge& gauge : gauges)
      if (const double used = gauge.read(*nodes[i]); used >= 0) {
        sum += gauge.weight * height_of_shape(attempt.profile.shape, 100 * used);
        weights += gauge.weight;
      }
    if (weights > 0) scores[i] = sum / weights;
  }
  return scores;
}

// The smaller the standard deviation of its resources' use, the better a node.
Scores balance_scores(const Attempt& attempt, const Nodes& nodes) {
  const auto gauges = gauges_for(attempt.pod, attempt.profile.balanced_resources, false);
  if (std::all_of(gauges.begin(), gauges.end(), [](const Gauge& gauge) { return gauge.wanted == 0; })) return {};
  Scores scores(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) {
    double count = 0, sum = 0, squares = 0;
    for (const Gauge& gauge : gauges)
      if (const double used = gauge.read(*nodes[i]); used >= 0) {
        count += 1;
        sum += used;
        squares += used * used;
      }
    if (count > 0) scores[i] = 100 * (1 - std::sqrt(std::abs(count * squares - sum * sum)) / count);
  }
  return scores;
}

// An image counts by its size, and the less the fewer nodes have it: or else all its pods would go to the first.
Scores image_scores(const Attempt& attempt, const Nodes& nodes) {
  constexpr double kNotWorthItBytes = 23 << 20, kMostBytesEach = 1000 << 20;
  const std::vector<size_t>& images = attempt.pod.wishes->images;
  Scores scores;
  for (const size_t image : images) {
    std::vector<std::pair<size_t, double>> holders;
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (i + 8 < nodes.size()) __builtin_prefetch(nodes[i + 8]->node->images.data());
      const auto& there = nodes[i]->node->images;
      const auto it = std::partition_point(there.begin(), there.end(), [&](auto& one) { return one.first < image; });
      if (it != there.end() && it->first == image) holders.emplace_back(i, it->second);
    }
    if (!holders.empty()) scores.resize(nodes.size());
    const double share = static_cast<double>(holders.size()) / static_cast<double>(nodes.size());
    for (auto& [i, bytes] : holders) scores[i] += bytes * share;
  }
  const double per_byte = 100 / (kMostBytesEach * static_cast<double>(images.size()) - kNotWorthItBytes);
  for (double& score : scores) score = std::clamp((score - kNotWorthItBytes) * per_byte, 0.0, 100.0);
  return scores;
}

Scores taint_scores(const Attempt& attempt, const Nodes& nodes) {
  Scores unwelcome(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i]->node->discourages) continue;
    for (const Json& taint : nodes[i]->node->taints)
      if (json::str(taint, "effect") == "PreferNoSchedule" &&
          !api::any_tolerates(attempt.pod.wishes->tolerations, taint))
        ++unwelcome[i];
  }
  Scores scores = in_percent_of_best(std::move(unwelcome));
  for (double& score : scores) score = 100 - score;
  return scores;
}

Scores node_affinity_scores(const Attempt& attempt, const Nodes& nodes) {
  if (attempt.pod.wishes->node_affinity.is_null() && attempt.profile.added_affinity.is_null()) return {};
  Scores scores(nodes.size());
  for (const Json* affinity : {&attempt.pod.wishes->node_affinity, &attempt.profile.added_affinity})
    for (const Json& term : json::list_of(*affinity, kPreferredTerms)) {
      const Json& preference = json::find(term, "preference");
      const auto weight = static_cast<double>(json::integer(term, "weight"));
      for (size_t i = 0; i < nodes.size(); ++i)
        if (api::matches_node_term(preference, nodes[i]->node->identity)) scores[i] += weight;
    }
  return in_percent_of_best(std::move(scores));
}

}  // namespace skerry::scheduler
