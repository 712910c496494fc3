#include "ops/replace/rows.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "node/sync/node_state.h"

namespace skerry::estate {

bool is_plain_name(std::string_view name) {
  return !name.empty() && name[0] != '.' && name.find_first_of(std::string_view("/\0", 2)) == name.npos;
}

bool is_estate_file(std::string_view path) {
  for (const std::string_view folder : {kStaticPodFiles, kImageConfigFiles})
    if (path.starts_with(folder)) return is_plain_name(path.substr(folder.size()));
  if (path.starts_with(kImageOriginFiles)) {
    const auto parts = split(path.substr(std::string_view(kImageOriginFiles).size()), '/');
    return parts.size() == 2 && std::ranges::all_of(parts, is_plain_name) &&
           (parts[1] == "signatures" || parts[1].find_first_not_of("0123456789abcdef") == std::string_view::npos);
  }
  return std::ranges::count(kEstateFiles, path) > 0;
}

std::string row_of(std::string_view table, std::string_view key, std::string_view value) {
  std::string row;
  for (const std::string_view field : {table, key, value}) row += std::to_string(field.size()) + " ";
  return row.append("\n").append(table).append(key).append(value);
}

Status read_rows(std::string_view rows, const TakeRow& take) {
  const Error damaged(Reason::kInvalid, "cannot read the node state in the node backup");
  while (!rows.empty()) {
    const size_t end = rows.substr(0, 80).find('\n');
    if (end == rows.npos) return damaged;
    const auto lengths = split(rows.substr(0, end), ' ');
    rows.remove_prefix(end + 1);
    std::string_view fields[3];
    for (size_t i = 0; i < 3; ++i) {
      const int64_t length = i < lengths.size() ? parse_int(lengths[i]).value_or(-1) : -1;
      if (length < 0 || length > std::ssize(rows)) return damaged;
      fields[i] = rows.substr(0, static_cast<size_t>(length));
      rows.remove_prefix(fields[i].size());
    }
    TRY(take(std::string(fields[0]), std::string(fields[1]), fields[2]));
  }
  return {};
}

bool is_volume_row(std::string_view table, std::string_view key) {
  return table == agent::NodeState::kTable && key.starts_with(agent::state_keys::kReplicatedVolumes);
}

bool is_passing_row(std::string_view table, std::string_view key) {
  return table == agent::NodeState::kTable &&
         (key == agent::state_keys::kCluster || key.starts_with(agent::state_keys::kTokens) ||
          key.starts_with(agent::state_keys::kEvents));
}

}  // namespace skerry::estate
