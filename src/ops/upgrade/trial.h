// Trial: the old version, which is known to work, judges the new one. It keeps its name and is what the service manager
// starts, also after a power cut, until the new one has passed: so nothing that the new one does can strand the
// machine.
#pragma once

#include <string>
#include <vector>

#include "ops/upgrade/machine.h"

namespace skerry::upgrade {

// Is this process the child of one that watches it? Then it just serves.
bool is_on_trial();

enum class Sequel {
  kServe,    // this process, as ever
  kRestart,  // another executable is installed now
  kStop,     // a signal said so; the next start goes on
};
// Takes an upgrade from where its record says to its end. `argv`: of this process. SIGTERM, SIGINT and SIGHUP are
// blocked, and there is no other thread. Conflict where another process has the data directory or the upgrade. An error
// also where saved data are only partly back: nothing may serve with them, and the next start continues.
Result<Sequel> carry_on(const Machine& machine, const std::vector<std::string>& argv);

// For a caller that has locked the data directory, and replaces the data.
// The files are a mixture while a rollback of the data is unfinished.
Status finish_begun_rollback(const Machine& machine);
// Ends an upgrade that has not passed its trial, so that no later start rolls the data back.
Status give_up(const Machine& machine, const std::string& why);

}  // namespace skerry::upgrade
