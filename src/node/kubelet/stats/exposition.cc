#include "node/kubelet/stats/exposition.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

constexpr size_t kLongestSeriesLine = 16 << 10;

std::string unescape_label_value(std::string_view text) {
  std::string value;
  for (size_t i = 0; i < text.size(); ++i) {
    const char next = text[i] == '\\' && i + 1 < text.size() ? text[i + 1] : '\0';
    const bool is_escape = next == 'n' || next == '"' || next == '\\';
    i += is_escape ? 1 : 0;
    value += next == 'n' ? '\n' : text[i];
  }
  return value;
}

// Takes `{a="b",c="d"}` from the front of `rest`.
std::optional<api::Labels> take_series_labels(std::string_view& rest) {
  api::Labels labels;
  if (!rest.starts_with('{')) return labels;
  for (rest = trim(rest.substr(1)); !rest.starts_with('}');) {
    const size_t equals = rest.find('='), open = rest.find('"');
    if (open == std::string_view::npos || equals > open) return std::nullopt;
    size_t close = open + 1;
    while (close < rest.size() && rest[close] != '"') close += rest[close] == '\\' ? 2 : 1;
    if (close >= rest.size()) return std::nullopt;
    labels.emplace_back(trim(rest.substr(0, equals)), unescape_label_value(rest.substr(open + 1, close - open - 1)));
    rest = trim(rest.substr(close + 1));
    if (rest.starts_with(',')) rest = trim(rest.substr(1));
  }
  rest = trim(rest.substr(1));
  std::ranges::sort(labels);
  return labels;
}

std::optional<double> series_value(std::string_view line, std::string_view name, const api::LabelSelector& selector) {
  const std::optional<SeriesSample> sample = line.starts_with(name) ? parse_sample(line) : std::nullopt;
  if (!sample || sample->name != name || !selector.matches(sample->labels) || !std::isfinite(sample->value))
    return std::nullopt;
  return sample->value;
}

}  // namespace

std::optional<SeriesSample> parse_sample(std::string_view line) {
  if (line.size() > kLongestSeriesLine) return std::nullopt;
  const std::string_view name = line.substr(0, line.find_first_of("{ \t"));
  std::string_view rest = trim(line.substr(name.size()));
  std::optional<api::Labels> labels = take_series_labels(rest);
  const std::string number(rest.substr(0, rest.find_first_of(" \t")));
  char* end = nullptr;
  const double value = std::strtod(number.c_str(), &end);
  if (!labels || number.empty() || *end != 0) return std::nullopt;
  return SeriesSample{name, std::move(*labels), value, parse_int(trim(rest.substr(number.size())))};
}

std::optional<SeriesSum> sum_series(std::string_view text, std::string_view name, const api::LabelSelector& selector) {
  const std::string declaration = "# TYPE " + std::string(name) + " ";
  // Those of a histogram or a summary are declared by the name without their ending.
  const bool part = name.ends_with("_count") || name.ends_with("_sum");
  const std::string whole = "# TYPE " + std::string(name.substr(0, name.rfind('_'))) + " ";
  SeriesSum sum{0, name.ends_with("_total")};
  bool found = false;
  for (size_t at = 0, end; at < text.size(); at = end + 1) {
    end = std::min(text.find('\n', at), text.size());
    const std::string_view line = trim(text.substr(at, end - at));
    if (line.starts_with(declaration)) sum.counter = line.ends_with("counter");
    if (part && line.starts_with(whole)) sum.counter |= line.ends_with("histogram") || line.ends_with("summary");
    if (const auto value = series_value(line, name, selector)) sum.value += *value, found = true;
  }
  return found && std::isfinite(sum.value) ? std::optional(sum) : std::nullopt;
}

}  // namespace skerry::agent
