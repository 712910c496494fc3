#include "app/config/uplink_account.h"

#include <map>
#include <string>

#include "lib/base/guarded.h"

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

}  // namespace skerry::app
