#include "delivery/source/chart_index.h"

#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::source {

namespace {

constexpr size_t kLargestIndex = 512 << 20, kLargestIndexEntry = 32 << 10, kLargestParsedIndex = 1 << 20;

std::string_view yaml_key_of(std::string_view line) {
  const std::string_view key = trim(take_until(line, ':'));
  return key.size() >= 2 && (key[0] == '"' || key[0] == '\'') ? key.substr(1, key.size() - 2) : key;
}

}  // namespace

Status ChartIndex::add(std::string_view bytes) {
  if ((size_ += bytes.size()) > kLargestIndex)
    return Error(Reason::kRequestEntityTooLarge, "the repository's index is larger than 512 MiB");
  if (scanned_) scanned_ = scan(bytes);
  if (size_ <= kLargestParsedIndex) {
    text_ += bytes;
    return {};
  }
  std::string().swap(text_);
  return scanned_;
}

Status ChartIndex::scan(std::string_view bytes) {
  if (!has_begun_) {
    bytes.remove_prefix(std::min(bytes.find_first_not_of("\xef\xbb\xbf \t\r\n"), bytes.size()));  // also a BOM
    has_begun_ = !bytes.empty();
    is_json_ = bytes.starts_with('{');
  }
  if (is_json_) return json_.add(bytes, [this](const Json& entry) { offer(entry); });
  while (!bytes.empty()) {
    const bool ends = bytes.find('\n') != bytes.npos;
    line_ += take_until(bytes, '\n').substr(0, kLargestIndexEntry - line_.size());
    if (!ends) break;
    TRY(read_line(line_));
    line_.clear();
  }
  return {};
}

Status ChartIndex::read_line(std::string_view line) {
  size_t column = line.find_first_not_of(" \r");
  if (column == line.npos || line[column] == '#') return {};
  if (column == 0) {
    in_entries_ = yaml_key_of(line) == "entries";
    has_entries_ |= in_entries_;
    has_generated_ |= yaml_key_of(line) == "generated";
    return end_entry();
  }
  if (!in_entries_) return {};
  if (name_column_ == 0) name_column_ = column;
  if (column == name_column_ && line[column] != '-') {
    in_chart_ = yaml_key_of(line) == chart_;
    return end_entry();
  }
  if (!in_chart_) return {};
  if (dash_column_ == 0) dash_column_ = column;
  if (column == dash_column_) {
    TRY(end_entry());
    column = line.find_first_not_of(" \r", column + 1);
    if (column == line.npos) return {};
  }
  if (field_column_ == 0) field_column_ = column;
  if (column == field_column_ && line[column] != '-') {
    const std::string_view key = yaml_key_of(line.substr(column));
    in_needed_field_ = key == "version" || key == "urls" || key == "digest" || key == "<<" || key.starts_with('{');
  }
  if (in_needed_field_) entry_.append(column, ' ').append(line.substr(column)).push_back('\n');
  if (entry_.size() > kLargestIndexEntry)
    return Error(Reason::kInvalid, "an entry of the repository's index is too large");
  return {};
}

Status ChartIndex::end_entry() {
  field_column_ = 0;
  if (entry_.empty()) return {};
  const auto entry = json::parse_yaml(std::exchange(entry_, ""));
  if (!entry) return Error(Reason::kInvalid, "the repository's index has a malformed entry for " + chart_);
  offer(*entry);
  return {};
}

void ChartIndex::offer(const Json& entry) {
  const auto urls = json::strings(json::find(entry, "urls"));
  const std::string version = json::str(entry, "version"), digest = to_lower(json::str(entry, "digest"));
  if (urls.empty() || !wanted_.offer(version)) return;
  best_ = Entry{version, urls[0], digest.empty() || digest.starts_with("sha256:") ? digest : "sha256:" + digest};
}

Status ChartIndex::finish_scan() {
  if (!is_json_) {
    TRY(read_line(line_));
    TRY(end_entry());
  } else {
    has_entries_ = json_.is_complete_index();
  }
  if (!has_entries_) return Error(Reason::kInvalid, "index.yaml is not the index of a chart repository");
  return {};
}

bool ChartIndex::parse_whole_text() {
  const auto index = json::parse_yaml(text_, json::DuplicateKeys::kLastWins);
  if (!index || !json::find(*index, "entries").is_object()) return false;
  for (const Json& entry : json::list_of(json::find(*index, "entries"), chart_)) offer(entry);
  return true;
}

Result<std::optional<ChartIndex::Entry>> ChartIndex::finish() {
  if (scanned_) scanned_ = finish_scan();
  if ((scanned_ && best_) || parse_whole_text()) return best_;
  if (!scanned_ && size_ > kLargestParsedIndex)
    scanned_.error().message += "; above 1 MiB, it must be JSON, or YAML in block style";
  if (!scanned_) return scanned_.error();
  return best_;
}

}  // namespace skerry::source
