#include "node/common/thresholds.h"

#include <algorithm>
#include <utility>

#include "kube/api/quantity.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

// A twentieth, but no more than is needed to go on: 100 MiB are much for a small box, and 5 % for a large disk.
constexpr Threshold kDefaultThresholds[] = {{Scarce::kMemory, 100 << 20, 5},
                                            {Scarce::kDisk, int64_t{2} << 30, 5},
                                            {Scarce::kInodes, 100'000, 5},
                                            {Scarce::kPids, 1000, 5}};

Error bad_entry(std::string_view entry, const std::string& why) {
  return Error(Reason::kBadRequest, in_quotes(entry) + " " + why);
}

// Images and containers lie on the node's file system.
Result<Scarce> signal_named(std::string_view name) {
  if (name == "memory.available") return Scarce::kMemory;
  if (name == "nodefs.available" || name == "imagefs.available") return Scarce::kDisk;
  if (name == "nodefs.inodesFree" || name == "imagefs.inodesFree") return Scarce::kInodes;
  if (name == "pid.available") return Scarce::kPids;
  return bad_entry(name, "is none of memory.available, nodefs.available, nodefs.inodesFree, pid.available");
}

Result<Threshold> parse_threshold(std::string_view entry) {
  const auto parts = split(entry, '<');
  if (parts.size() != 2) return bad_entry(entry, "is not like memory.available<100Mi");
  Threshold threshold{TRY(signal_named(parts[0]))};
  const bool relative = parts[1].ends_with('%');
  const auto number = api::Quantity::parse(parts[1].substr(0, parts[1].size() - relative));
  if (!number || number->negative() || (relative && number->value() > 100))
    return bad_entry(parts[1], "is not a quantity or percentage");
  // For kubelet 100% switches it off, as 0% does.
  if (relative) threshold.percent = number->as_double() < 100 ? number->as_double() : 0;
  else threshold.amount = number->value();
  return threshold;
}

}  // namespace

int64_t Threshold::level(int64_t capacity) const {
  return std::min(amount, static_cast<int64_t>(static_cast<double>(capacity) * percent / 100));
}

Result<std::vector<Threshold>> parse_hard_thresholds(const std::vector<std::string>& hard) {
  std::vector<Threshold> all;
  for (const std::string& entry : hard) all.push_back(TRY(parse_threshold(entry)));
  for (const Threshold& usual : kDefaultThresholds)
    if (std::none_of(all.begin(), all.end(), [&](auto& t) { return t.what == usual.what; })) all.push_back(usual);
  return all;
}

Result<std::vector<Threshold>> parse_soft_thresholds(const std::vector<std::string>& soft,
                                                     const std::vector<std::string>& grace) {
  std::map<Scarce, milliseconds> periods;
  for (const std::string& entry : grace) {
    const auto parts = split(entry, '=');
    const auto period = parse_duration(parts.back());
    if (parts.size() != 2 || !period || period->count() < 0)
      return bad_entry(entry, "is not a grace period like memory.available=1m30s");
    const Scarce what = TRY(signal_named(parts[0]));
    periods[what] = std::chrono::duration_cast<milliseconds>(*period);
  }
  std::vector<Threshold> all;
  for (const std::string& entry : soft) {
    Threshold threshold = TRY(parse_threshold(entry));
    if (!periods.contains(threshold.what)) return bad_entry(entry, "has no eviction-soft-grace-period");
    threshold.grace = periods[threshold.what];
    all.push_back(threshold);
  }
  return all;
}

int64_t kept_free(const std::vector<Threshold>& thresholds, Scarce what, int64_t capacity) {
  int64_t most = 0;
  for (const Threshold& t : thresholds)
    if (t.what == what && !t.grace) most = std::max(most, t.level(capacity));
  return most;
}

Result<Reserved> parse_reserved(const std::vector<std::string>& entries) {
  Reserved reserved;
  for (const std::string& entry : entries) {
    const auto parts = split(entry, '=');
    const auto amount = api::Quantity::parse(parts.back());
    if (parts.size() != 2 || !amount || amount->negative()) return bad_entry(entry, "is not like memory=256Mi");
    if (parts[0] == "cpu") reserved.cpu_milli = amount->milli_value();
    else if (parts[0] == "memory") reserved.memory_bytes = amount->value();
    else if (parts[0] == "ephemeral-storage") reserved.disk_bytes = amount->value();
    else return bad_entry(parts[0], "is none of cpu, memory, ephemeral-storage");
  }
  return reserved;
}

ThresholdWatch::ThresholdWatch(const std::vector<Threshold>& thresholds, milliseconds transition)
    : transition_(transition) {
  for (const Threshold& threshold : thresholds) watched_.push_back({threshold});
  const auto urgency = [](const Watched& w) { return std::pair(w.threshold.what, w.threshold.grace.has_value()); };
  std::sort(watched_.begin(), watched_.end(), [&](auto& a, auto& b) { return urgency(a) < urgency(b); });
}

ThresholdWatch::Verdict ThresholdWatch::judge(Supplies supplies, MonoTime now) {
  Verdict verdict;
  for (auto& [threshold, crossed_since, last_crossed] : watched_) {
    const Scarce what = threshold.what;
    const int64_t level = threshold.level(supplies[what].capacity),
                  available = std::max<int64_t>(0, supplies[what].available);
    if (what == Scarce::kMemory && !threshold.grace && available / 2 < level) verdict.memory_near = true;
    // A pod writes a quarter of a gigabyte between two ordinary looks even to a memory card.
    if (what == Scarce::kDisk && !threshold.grace && level > 0 &&
        available - level < std::max<int64_t>(256 << 20, 16 * (std::exchange(disk_before_, available) - available)))
      verdict.disk_near = true;
    if (available < level) {
      last_crossed = now;
      if (!crossed_since) crossed_since = now;
      if (now - *crossed_since >= threshold.grace.value_or(milliseconds(0)))
        verdict.shortages.push_back({what, level, available, !threshold.grace});
    } else {
      crossed_since.reset();
    }
    if (!last_crossed || now - *last_crossed > transition_) continue;
    if (what == Scarce::kMemory) verdict.pressure.memory = true;
    else if (what == Scarce::kPids) verdict.pressure.pids = true;
    else verdict.pressure.disk = true;
  }
  return verdict;
}

}  // namespace skerry::agent
