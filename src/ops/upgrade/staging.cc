#include "ops/upgrade/staging.h"

#include "lib/base/version_skew.h"
#include "lib/os/files.h"
#include "lib/os/user_file.h"
#include "ops/upgrade/package.h"

namespace skerry::upgrade {

Result<std::unique_ptr<Releases>> open_releases(const Machine& machine, UplinkAllowance allowance) {
  // Never empty where a file is named: one without keys lets nothing in.
  const std::string signers =
      machine.signers_file.empty() ? "" : TRY(os::read_user_bytes(machine.signers_file, 1 << 20)) + "\n";
  return std::make_unique<Releases>(machine.releases, signers, std::move(allowance));
}

Status check_step(const std::string& from, const std::string& to) {
  if (!are_too_far_apart(from, to)) return {};
  return Error(Reason::kConflict,
               "cannot go from Skerry " + from + " to " + to + ": change one minor version at a time");
}

Status bring(const Machine& machine, Releases& releases, const std::string& version) {
  const std::string next = next_of(machine.executable, machine.instance), previous = previous_of(machine.executable);
  const std::string own = bare_version(machine.build), wanted = bare_version(version);
  TRY(check_not_packaged(machine.executable));
  TRY(check_step(own, wanted));
  if (is_later_version(own, wanted) && version_of(previous).value_or("") == wanted)
    return copy_executable(previous, next);
  TRY(releases.fetch(version, next));
  // A signature covers no folder's name: an old release could stand in the place of a new one.
  const auto found = version_of(next);
  if (found && *found == wanted) return {};
  (void)os::remove_file(next);
  return Error(Reason::kInvalid, "the release " + version + ": " + (found ? "it is " + *found : found.error().message));
}

Result<Record> stage(const Machine& machine, const std::string& id, Health before) {
  Record record{.id = id,
                .from = machine.build,
                .executable = machine.executable,
                .next = next_of(machine.executable, machine.instance),
                .timeout = machine.timeout,
                .soak = machine.soak};
  if (record.timeout <= record.soak)
    return Error(Reason::kBadRequest, "upgrade-timeout has to be longer than upgrade-soak");
  record.to = TRY(version_of(record.next));
  TRY(check_step(bare_version(machine.build), record.to));
  record.before = std::move(before);
  TRY(write_record(machine.dir, record));
  return record;
}

}  // namespace skerry::upgrade
