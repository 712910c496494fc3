// The systemd units of a migration, and the scripts of k3s that would harm Skerry. Each function can be repeated.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// The service that runs `skerry migrate resume`. It starts again after a crash or a reboot. While it is installed,
// Skerry's service runs `skerry migrate await-start` first.
inline constexpr char kWorkerService[] = "skerry-migrate.service";
Status install_worker(const Record& record);
Status remove_worker();

// While k3s is blocked, systemd does not start it, and its killall and uninstall scripts only print a message.
// Blocking does not stop k3s.
Status block_k3s(const Record& record);
Status unblock_k3s(const Record& record);
bool is_k3s_blocked();
// Fails if somebody has removed a part of k3s that a rollback needs.
Status check_k3s_is_installed(const Record& record);
// Deletes k3s's unit and executable. The link kubectl then leads to Skerry.
Status remove_k3s_programs(const Record& record);

// Writes Skerry's settings and unit, and starts it without waiting.
Status start_skerry(const Record& record);
bool has_skerry_unit(const Record& record);
Status remove_skerry_unit(const Record& record);

Status systemctl(std::vector<std::string> arguments);

}  // namespace skerry::migrate
