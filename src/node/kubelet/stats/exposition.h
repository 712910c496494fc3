// Reads Prometheus' text format, as pods publish it. Pure. lib/base/exposition.h writes it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/selector.h"

namespace skerry::agent {

struct SeriesSample {
  std::string_view name;  // It points into the line.
  api::Labels labels;
  double value = 0;
  std::optional<int64_t> time_ms;
};
// Nothing if the line is malformed, or longer than 16 KiB. It must be trimmed.
std::optional<SeriesSample> parse_sample(std::string_view line);

struct SeriesSum {
  double value = 0;
  bool counter = false;
};
// Of all series of that name whose labels match; none if there is none. Lines that cannot be read, and values that are
// no finite numbers, are passed over.
std::optional<SeriesSum> sum_series(std::string_view text, std::string_view name, const api::LabelSelector& selector);

}  // namespace skerry::agent
