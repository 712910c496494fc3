#include <cstdlib>

#include "ops/telemetry/compression.h"
#include "ops/telemetry/log_lines.h"
#include "ops/telemetry/otlp.h"
#include "ops/telemetry/remote_write.h"
#include "ops/telemetry/scrape.h"

using namespace skerry;

// The input is tried as each format. For relabeling, its first line is the replacement.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const telemetry::Labels labels{{"site", "a"}};
  if (const auto once = telemetry::with_attributes(telemetry::Signal::kMetrics, text, labels, {})) {
    const auto twice = telemetry::with_attributes(telemetry::Signal::kMetrics, once->bytes, labels, {});
    if (!twice || twice->bytes != once->bytes || twice->items != once->items) std::abort();
  }
  (void)telemetry::with_labels(text, labels);
  (void)telemetry::parse_export_response(text);
  (void)telemetry::zstd_decompress(text);
  (void)telemetry::snappy_compress(text);
  if (telemetry::encode_log_lines(text, size % 2 == 0).consumed > size) std::abort();

  const size_t line_end = std::min(text.find('\n'), size);
  Json rule = json::object_of("targetLabel", "t", "regex", "(?P<a>.)(.*)", "replacement", text.substr(0, line_end));
  rule["sourceLabels"][0] = "__name__";
  const telemetry::ScrapeRules rules{.target = labels,
                                     .metric_rules = *telemetry::Relabeler::parse(Json::array({rule}), "")};
  (void)telemetry::SeriesTracker().add_scrape(rules, text.substr(line_end), WallTime(), seconds(1),
                                              [] { return false; });
  return 0;
}
