// ChartIndex: finds one version of one chart in the index.yaml of a repository while it is downloaded. Such a file may
// have tens of megabytes; only three fields of one entry are held at a time. It reads JSON, and YAML in block style, as
// the tools write it. If that finds nothing in a small index, the whole text is parsed, so that any YAML works.
#pragma once

#include "delivery/source/job.h"
#include "delivery/source/json_index.h"
#include "lib/json/json.h"

namespace skerry::source {

class ChartIndex {
 public:
  struct Entry {
    std::string version{}, url{};
    std::string digest{};  // "sha256:..."; may be empty
  };
  ChartIndex(std::string chart, HighestVersion wanted)
      : chart_(std::move(chart)), wanted_(std::move(wanted)), json_(chart_) {}

  Status add(std::string_view bytes);
  Result<std::optional<Entry>> finish();
  // After finish(): whether the text itself shows that no entry is missing. YAML has no end mark, but Helm and other
  // tools write a field after the entries, or `generated` before them and a newline at the end.
  bool looks_complete() const { return is_json_ || !in_entries_ || (has_generated_ && line_.empty()); }

 private:
  Status scan(std::string_view bytes);
  Status finish_scan();
  bool parse_whole_text();
  Status read_line(std::string_view line);
  Status end_entry();
  void offer(const Json& entry);

  const std::string chart_;
  HighestVersion wanted_;
  JsonIndexScanner json_;
  std::optional<Entry> best_;
  uint64_t size_ = 0;
  std::string text_;  // all of it, while it is small
  Status scanned_;
  std::string line_, entry_;
  bool has_begun_ = false, is_json_ = false, has_entries_ = false, in_entries_ = false, in_chart_ = false,
       in_needed_field_ = false, has_generated_ = false;
  size_t name_column_ = 0, dash_column_ = 0, field_column_ = 0;  // 0: not known yet
};

}  // namespace skerry::source
