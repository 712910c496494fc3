#include "lib/base/exposition.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace skerry {
namespace {

// `a="1",b="2"`
std::string format_labels(const Exposition::Labels& labels) {
  std::string out;
  for (const auto& [key, text] : labels) {
    if (!out.empty()) out += ',';
    out += key + "=\"";
    for (char c : text) {
      if (c == '\\' || c == '"' || c == '\n') out += '\\';
      out += c == '\n' ? 'n' : c;
    }
    out += '"';
  }
  return out;
}

std::string sample_line(const std::string& name, const std::string& labels, const std::string& value) {
  return name + (labels.empty() ? " " : "{" + labels + "} ") + value + "\n";
}

}  // namespace

void Histogram::observe(std::span<const double> bounds, double value) {
  ++count;
  sum += value;
  const auto index = static_cast<size_t>(std::ranges::lower_bound(bounds, value) - bounds.begin());
  if (index == bounds.size()) return;
  if (index >= buckets.size()) buckets.resize(index + 1);
  ++buckets[index];
}

std::string Exposition::format_number(double value) {
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  char text[32];
  std::snprintf(text, sizeof text, "%.15g", value);
  return text;
}

void Exposition::add_sample(const std::string& name, const Labels& labels, const std::string& value) {
  families_[name].lines += sample_line(name, format_labels(labels), value);
}

void Exposition::add_histogram(const std::string& name, const Labels& labels, std::span<const double> bounds,
                               const Histogram& histogram) {
  Family& family = families_[name];
  family.type = "histogram";
  const std::string common = format_labels(labels);
  const auto add_bucket = [&](const std::string& bound, uint64_t count) {
    family.lines += sample_line(name + "_bucket", common + (common.empty() ? "le=\"" : ",le=\"") + bound + "\"",
                                std::to_string(count));
  };
  uint64_t total = 0;
  for (size_t i = 0; i < bounds.size(); ++i) {
    if (i < histogram.buckets.size()) total += histogram.buckets[i];
    add_bucket(format_number(bounds[i]), total);
  }
  add_bucket("+Inf", histogram.count);
  family.lines += sample_line(name + "_sum", common, format_number(histogram.sum));
  family.lines += sample_line(name + "_count", common, std::to_string(histogram.count));
}

void Exposition::declare(const std::string& name, std::string_view type, std::string_view help) {
  Family& family = families_[name];
  family.type = type;
  family.help = help;
}

std::string Exposition::text() const {
  std::string out;
  for (const auto& [name, family] : families_) {
    if (!family.help.empty()) out.append("# HELP " + name + " ").append(family.help).append("\n");
    const std::string_view by_name = name.ends_with("_total") ? "counter" : "gauge";
    out.append("# TYPE " + name + " ").append(family.type.empty() ? by_name : family.type).append("\n");
    out += family.lines;
  }
  return out;
}

}  // namespace skerry
