#include "ops/upgrade/os_record.h"

#include "lib/os/files.h"

namespace skerry::upgrade {

OsRecord read_os_record(const std::string& directory) {
  const Json stored =
      json::parse_json(os::read_file(directory + "/record.json", 1 << 20).value_or("")).value_or(Json());
  return {.report = {json::str(stored, "id"), json::str(stored, "state"), json::str(stored, "message")},
          .to = json::str(stored, "to"),
          .last_booted = json::str(stored, "lastBooted"),
          .boot_id = json::str(stored, "bootID"),
          .skerry_build = json::str(stored, "skerryBuild"),
          .source = json::str(stored, "source"),
          .starts = json::integer(stored, "starts"),
          .before = health_from_json(json::find(stored, "before")),
          .unverified = json::strings(json::find(stored, "unverified"))};
}

Status write_os_record(const std::string& directory, const OsRecord& record) {
  Json stored;
  stored["id"] = record.report.id;
  stored["state"] = record.report.state;
  stored["message"] = record.report.message;
  stored["to"] = record.to;
  stored["lastBooted"] = record.last_booted;
  stored["unverified"] = record.unverified;
  stored["bootID"] = record.boot_id;
  stored["skerryBuild"] = record.skerry_build;
  stored["source"] = record.source;
  stored["starts"] = record.starts;
  stored["before"] = health_to_json(record.before);
  TRY(os::make_dirs(directory, 0700));
  return os::write_file_atomic(directory + "/record.json", json::dump(stored), 0600);
}

}  // namespace skerry::upgrade
