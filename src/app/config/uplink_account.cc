#include "app/config/uplink_account.h"

#include <map>
#include <string>

#include "lib/base/guarded.h"
#include "lib/os/files.h"

namespace skerry::app {

std::shared_ptr<agent::UplinkAccount> open_uplink_account(agent::UplinkTerms terms, const Layout& layout,
                                                          const Clock& clock, std::function<uint64_t()> to_server) {
  static Guarded<std::map<std::string, std::weak_ptr<agent::UplinkAccount>>> open_accounts;
  const std::string file = layout.agent_dir() + "/uplink-use";
  auto accounts = open_accounts.lock();
  auto account = (*accounts)[file].lock();
  if (!account) account = std::make_shared<agent::UplinkAccount>(std::move(terms), file, clock, std::move(to_server));
  (*accounts)[file] = account;
  return account;
}

bool budget_counts_calls(const Options& options, const Layout& layout) {
  if (options.given("uplink-counts-calls")) return options.flag("uplink-counts-calls");
  const std::string marker = layout.agent_dir() + "/uplink-counts-calls";
  if (!os::exists(layout.agent_dir() + "/uplink-use")) (void)os::write_file_atomic(marker, "", 0600);
  return os::exists(marker);
}

}  // namespace skerry::app
