// Record: how far this machine's upgrade has come. Each step is on the disk before it is taken, so a start after a
// power cut goes on from there. It is written by one version and read by the next: fields are added, never changed.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "ops/upgrade/health.h"

namespace skerry::upgrade {

enum class Phase {
  kStaged,     // the new executable lies beside the old one, which still serves
  kTrying,     // the data are saved, and the new one runs as a child of the old one
  kKeeping,    // it has passed, and takes the old one's name
  kReturning,  // it has not; the old one looks whether it can work with the data as they are
  kRestoring,  // it cannot: the saved ones come back
  kDone,
  kReturned,
  kFailed,  // before anything was changed
};
std::string_view name_of(Phase phase);  // "Staged", ...
inline bool is_over(Phase phase) { return phase >= Phase::kDone; }

struct Record {
  Phase phase = Phase::kStaged;
  std::string id{};    // of the last order of a plan, which a person's upgrade keeps
  std::string from{};  // the build that was there, "0.1.0 <commit>"
  std::string to{};    // a version
  std::string executable{}, next{};
  std::chrono::milliseconds timeout{0}, soak{0};
  Health before{};
  int starts = 0;  // of the new version
  std::string message{};
};

// Nothing where there is none, or it cannot be read: then the executable that is installed serves.
std::optional<Record> read_record(const std::string& dir);
// The same, but a read error counts while data are saved for a rollback, which may have replaced half of the files.
Result<std::optional<Record>> read_record_at_start(const std::string& dir);
Status write_record(const std::string& dir, const Record& record);
Status remove_record(const std::string& dir);
bool is_staged(const std::string& dir);

// Held by whoever fetches, stages or tries a version. Conflict if somebody does.
Result<os::Fd> lock_upgrades(const std::string& dir);

// Beside the installed executable, so that a rename puts them in its place. Instances may share that one.
std::string next_of(const std::string& executable, const std::string& instance);
inline std::string previous_of(const std::string& executable) { return executable + ".previous"; }
bool lies_beside(const std::string& executable, const std::string& path);

}  // namespace skerry::upgrade
