#include "ops/upgrade/record.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>

#include "lib/os/files.h"

namespace skerry::upgrade {
namespace {

constexpr std::string_view kPhases[] = {"Staged",    "Trying", "Keeping",  "Returning",
                                        "Restoring", "Done",   "Returned", "Failed"};

std::string record_file(const std::string& dir) { return dir + "/record.json"; }

}  // namespace

std::string_view name_of(Phase phase) { return kPhases[static_cast<size_t>(phase)]; }

std::optional<Record> read_record(const std::string& dir) { return read_record_at_start(dir).value_or(std::nullopt); }

Result<std::optional<Record>> read_record_at_start(const std::string& dir) {
  const auto text = os::read_file(record_file(dir), 1 << 20);
  if (!text && text.error().is(Reason::kInternalError) && os::exists(dir + "/saved"))
    return internal_error("cannot tell whether the rollback of an upgrade is unfinished: " + text.error().message);
  if (!text) return std::nullopt;
  const Json kept = json::parse_json(*text).value_or(Json());
  const auto phase = std::ranges::find(kPhases, json::str(kept, "phase"));
  if (phase == std::end(kPhases)) return std::nullopt;
  return Record{static_cast<Phase>(phase - kPhases),
                json::str(kept, "id"),
                json::str(kept, "from"),
                json::str(kept, "to"),
                json::str(kept, "executable"),
                json::str(kept, "next"),
                std::chrono::milliseconds(json::integer(kept, "timeoutMs")),
                std::chrono::milliseconds(json::integer(kept, "soakMs")),
                health_from_json(json::find(kept, "before")),
                static_cast<int>(json::integer(kept, "starts")),
                json::str(kept, "message")};
}

Status write_record(const std::string& dir, const Record& record) {
  Json kept;
  kept["phase"] = name_of(record.phase);
  kept["id"] = record.id;
  kept["from"] = record.from;
  kept["to"] = record.to;
  kept["executable"] = record.executable;
  kept["next"] = record.next;
  kept["timeoutMs"] = record.timeout.count();
  kept["soakMs"] = record.soak.count();
  if (!is_over(record.phase)) kept["before"] = health_to_json(record.before);
  kept["starts"] = record.starts;
  kept["message"] = record.message;
  return os::write_file_atomic(record_file(dir), json::dump(kept), 0600);
}

Status remove_record(const std::string& dir) { return os::remove_file(record_file(dir)); }

bool is_staged(const std::string& dir) {
  const auto record = read_record(dir);
  return record && record->phase == Phase::kStaged;
}

Result<os::Fd> lock_upgrades(const std::string& dir) {
  TRY(os::make_dirs(dir, 0700));
  os::Fd lock(::open((dir + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return errno_error(dir + "/lock", errno);
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
    return Error(Reason::kConflict, "an upgrade is under way here (skerry upgrade status)");
  return lock;
}

std::string next_of(const std::string& executable, const std::string& instance) {
  return executable + ".next" + (instance.empty() ? "" : "-" + instance);
}

bool lies_beside(const std::string& executable, const std::string& path) {
  return path.starts_with(next_of(executable, "")) || path == previous_of(executable);
}

}  // namespace skerry::upgrade
