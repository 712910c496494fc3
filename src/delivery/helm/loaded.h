// What Chart::load() makes of a chart's files. Immutable. Internal.
#pragma once

#include <deque>
#include <map>

#include "delivery/helm/chart.h"
#include "delivery/helm/functions.h"

namespace skerry::helm {

// What one loading or rendering may take: some seconds, and several times the bytes that large public charts need.
inline constexpr uint64_t kMaxSteps = 20'000'000, kMaxBytes = 96 << 20;
inline constexpr size_t kMaxFileBytes = 5 << 20;  // Helm's bound
inline constexpr size_t kBytesOfAToken = 128;     // of a parsed template, about

// The chart itself or one below it. A subchart that has several aliases is several parts.
struct Part {
  std::string name{};  // or alias: its key in the parent's values
  std::string path{};  // "shop/charts/db"
  Json metadata{};
  Json fields{};      // .Chart
  Json dependency{};  // its entry in the parent's Chart.yaml; null: none
  Json values{}, schema{};
  std::vector<std::string> null_defaults{};  // the top-level keys of values.yaml that are null, and so not in `values`
  Json files = Json::object();               // .Files
  std::vector<const Part*> children{};
};

struct TemplateFile {
  const Part* part;
  Program program;
};

struct Chart::Loaded {
  std::deque<Part> parts;               // the top first
  std::vector<TemplateFile> templates;  // in the order of their execution
  std::vector<std::string> warnings;
  // Files and definitions. Of several the last one counts whose part is enabled.
  std::map<std::string_view, std::vector<std::pair<const Part*, Template>>> named;
};

Result<Program> parse_template(Heap& heap, std::string_view text, std::string_view name);  // paid for

}  // namespace skerry::helm
