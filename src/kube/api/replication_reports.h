// What nodes report about their copies of a synchronous volume besides the record (kube/api/replication.h).
//
// It is not part of the record, because earlier versions drop unknown fields there and take that for a rollback.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kube/api/replication.h"

namespace skerry::api::replication {

// Annotations of a PersistentVolume.
// The reports by node. A node may change only its own.
inline constexpr const char* kReports = "skerry.io/copy-reports";
// The datastore was restored, so the record may be outdated, and nodes may not change it. The value is the Unix time.
inline constexpr const char* kRestored = "skerry.io/record-restored";
// Each new value starts a scrub.
inline constexpr const char* kScrub = "skerry.io/scrub";
// With "periodic", a busy volume records its flushes only once a second.
inline constexpr const char* kRestoreDetection = "skerry.io/restore-detection";

// Conditions of a claim, which are either true or absent.
inline constexpr const char* kCopySetAside = "CopySetAside";
inline constexpr const char* kDataDamaged = "DataDamaged";
inline constexpr const char* kBlocksReplaced = "BlocksReplaced";
// The reason of the conditions Replicated and DataUnavailable while the volume has kRestored.
inline constexpr const char* kUnconfirmed = "CopiesUnconfirmed";

// In Report::last_write, a nonce follows it.
inline constexpr char kNonceSeparator = '.';

struct Report {
  std::string id{};                      // Empty if the copy's process is of an earlier version.
  std::vector<std::string> set_aside{};  // Directories.
  std::string replaced_blocks{};         // A file.
  // Of a copy that is not in sync.
  int64_t in_sync_version = 0;  // Of the last record that it has seen in which it was.
  int64_t checkpoint = 0;
  bool is_blank = false;
  bool is_partial = false;   // It mixes old and new blocks, because it has begun to catch up.
  std::string last_write{};  // Only while it is being removed, which waits for the primary's answer.
  // Of the primary.
  int64_t scrubbed_at = 0;  // Unix time.
  int64_t repaired_blocks = 0, damaged_blocks = 0;
  std::map<std::string, bool> has_writes{};  // By the last_write of another report.
  // The value of kRestored that it answers, and the newest record that the copy has seen.
  std::string restored{};
  std::optional<Record> record{};

  bool operator==(const Report&) const = default;
};
using Reports = std::map<std::string, Report>;

Json to_json(const Report& report);
// Fields that cannot be read get their defaults.
Report report_from_json(const Json& value);
Reports reports_of(const Json& volume);
void set_reports(Json& volume, const Reports& reports);
inline std::string restore_of(const Json& volume) { return json::str(volume, {"metadata", "annotations", kRestored}); }
// Sets kRestored, or removes it if `time` is empty.
void set_restore(Json& volume, const std::string& time);

}  // namespace skerry::api::replication
