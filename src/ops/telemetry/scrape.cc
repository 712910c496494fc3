#include "ops/telemetry/scrape.h"

#include <algorithm>
#include <unordered_set>

#include "kube/api/wire.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "node/kubelet/stats/exposition.h"
#include "ops/telemetry/compression.h"
#include "ops/telemetry/remote_write.h"

namespace skerry::telemetry {
namespace {

constexpr size_t kRequestBytes = 256 << 10, kMostSeriesBytes = 16 << 20;
constexpr int64_t kLatestTimestampMs = 600'000;  // after the scrape
constexpr char kName[] = "__name__";

int64_t unix_ms(WallTime time) { return std::chrono::floor<milliseconds>(time.time_since_epoch()).count(); }

Message& with_room(std::vector<Message>& requests) {
  return requests.empty() || requests.back().bytes.size() >= kRequestBytes ? requests.emplace_back() : requests.back();
}

// The samples of one scrape.
struct Samples {
  std::vector<Message> current{};
  // A backend refuses a whole request for one sample that is too old, so those with a time of their own go apart.
  std::vector<Message> dated{};
  std::string series{};  // those of `current`, as protobuf fields
  std::unordered_set<size_t> hashes{};
  size_t bytes = 0;

  // A second sample of a series is left out, as the backend would refuse the request.
  bool is_new(std::string_view encoded) {
    bytes += encoded.size();
    return hashes.insert(std::hash<std::string_view>()(encoded)).second;
  }
  void add(const std::string& encoded, double value, int64_t time_ms) {
    put_sample(with_room(current), encoded, value, time_ms);
    api::wire::put_bytes(series, 1, encoded);
  }
  void mark_ended(const std::string& earlier_series, int64_t time_ms) {
    const std::string earlier = zstd_decompress(earlier_series, 2 * kMostSeriesBytes).value_or("");
    for (api::wire::Reader one(earlier); one.next();)
      if (is_new(one.bytes)) put_stale_marker(with_room(current), one.bytes, time_ms);
  }
};

std::string encode_final_series(Labels labels, const ScrapeRules& rules) {
  labels.insert(rules.external.begin(), rules.external.end());
  for (const auto& [name, value] : rules.forced) labels[name] = value;
  return encode_series(labels);
}

std::string report_series(const ScrapeRules& rules, const char* name) {
  Labels labels = rules.target;
  labels[kName] = name;
  return encode_final_series(std::move(labels), rules);
}

std::optional<Labels> labels_of(const agent::SeriesSample& sample, const ScrapeRules& rules) {
  std::string name(sample.name);
  Labels labels{{kName, name}};
  std::ranges::replace(name, ':', '_');
  if (!is_label_name(name)) return std::nullopt;
  for (const auto& label : sample.labels)
    if (!is_label_name(label.first) || !labels.insert(label).second) return std::nullopt;
  for (const auto& [key, value] : rules.target) {
    const auto [own, is_new] = labels.emplace(key, value);
    if (is_new || rules.honors_labels) continue;
    std::string exported = "exported_" + key;
    while (labels.contains(exported) || rules.target.contains(exported)) exported.insert(0, "exported_");
    labels[exported] = std::exchange(own->second, value);
  }
  return labels;
}

// Returns how many samples the body has.
Result<uint64_t> add_body(std::string_view body, const ScrapeRules& rules, int64_t time_ms,
                          const std::function<bool()>& is_cancelled, Samples& samples) {
  uint64_t scraped = 0, kept = 0, number = 0;
  for (size_t at = 0, end = 0; at < body.size(); at = end + 1) {
    end = std::min(body.find('\n', at), body.size());
    const std::string_view line = trim(body.substr(at, end - at));
    ++number;
    if (line.empty() || line.starts_with('#')) continue;
    const auto sample = find_invalid_utf8(line) == std::string_view::npos ? agent::parse_sample(line) : std::nullopt;
    std::optional<Labels> labels = sample ? labels_of(*sample, rules) : std::nullopt;
    if (!sample || !labels) return error_at_line(number, "it is not in Prometheus' text format");
    if (is_cancelled()) return Error(Reason::kTimeout, "the scrape has timed out");
    ++scraped;
    if (!rules.metric_rules.apply(*labels) || !labels->contains(kName)) continue;
    if (++kept > rules.sample_limit && rules.sample_limit > 0)
      return Error(Reason::kInvalid, "it has more samples than sampleLimit");
    if (samples.bytes > kMostSeriesBytes) return Error(Reason::kInvalid, "its samples take more than 16 MiB");
    // Prometheus would then refuse all other samples as too old.
    if (rules.honors_timestamps && sample->time_ms > time_ms + kLatestTimestampMs)
      return error_at_line(number, "its timestamp is in the future");
    const std::string series = encode_final_series(std::move(*labels), rules);
    if (!samples.is_new(series)) continue;
    if (rules.honors_timestamps && sample->time_ms)
      put_sample(with_room(samples.dated), series, sample->value, *sample->time_ms);
    else samples.add(series, sample->value, time_ms);
  }
  return scraped;
}

}  // namespace

Scraped SeriesTracker::add_scrape(const ScrapeRules& rules, const Result<std::string>& body, WallTime time,
                                  std::chrono::nanoseconds duration, const std::function<bool()>& is_cancelled) {
  const int64_t time_ms = unix_ms(time);
  const std::array reports{report_series(rules, "up"), report_series(rules, "scrape_duration_seconds"),
                           report_series(rules, "scrape_samples_scraped")};
  Samples none;
  for (const std::string& report : reports) none.is_new(report);
  Samples samples = none;
  const Result<uint64_t> scraped = body ? add_body(*body, rules, time_ms, is_cancelled, samples) : body.error();
  if (!scraped) samples = none;
  samples.add(reports[0], scraped ? 1 : 0, time_ms);
  samples.add(reports[1], std::chrono::duration<double>(duration).count(), time_ms);
  samples.add(reports[2], static_cast<double>(scraped.value_or(0)), time_ms);
  samples.mark_ended(std::exchange(series_, zstd_compress(samples.series)), time_ms);
  std::ranges::move(samples.dated, std::back_inserter(samples.current));
  return {std::move(samples.current), scraped ? "" : scraped.error().message};
}

Scraped SeriesTracker::end(WallTime time) {
  Samples samples;
  samples.mark_ended(std::exchange(series_, ""), unix_ms(time));
  return {std::move(samples.current)};
}

}  // namespace skerry::telemetry
