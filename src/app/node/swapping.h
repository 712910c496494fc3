// What a host does about node replacement (src/ops/replace) before its node starts, and after it has ended.
#pragma once

#include <string>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/http/client.h"
#include "lib/json/json.h"

namespace skerry::app {

inline std::string estate_dir(const Layout& layout) { return layout.agent_dir() + "/estate"; }

// A blank machine that is told to, or finds a stick, takes over a dead box: afterwards it is one that has joined, with
// certificates that nobody believes. A box that was replaced meanwhile gets Forbidden. May wait for long.
Status see_to_succession(const Options& options, const Layout& layout, const std::string& token, const Clock& clock);
// Before certificates are asked for: an heir takes the node's name. A box that learns that it has one is made to stop.
Status claim_inheritance(const Layout& layout, const std::string& name, http::Client& client,
                         const std::string& server_url, Random& random);

// What is known about the backup of the node that this host replaces.
struct NodeBackup {
  std::string seed;     // its key; empty if that is not known
  bool exists = false;  // the restore waits for it
  std::string peer{};   // the setting replace-from
  Json server_answer{};
};
// By the settings replace-code and replace-code-file. Empty without them.
Result<NodeBackup> backup_by_code(const Options& options, const std::string& name);
// Has the server transfer the name in the setting `replace` to this host. May wait for the node's grace period.
Result<NodeBackup> request_name(const Options& options, const Layout& layout, const std::string& token,
                                const Clock& clock);
Status restore_server_volumes(const Layout& layout, const std::string& name, const NodeBackup& backup,
                              const Clock& clock);
// Whether that server says that another host has replaced this one, which is then recorded.
bool ask_if_replaced(const Layout& layout, const std::string& name, http::Client& client, const std::string& server_url,
                     milliseconds timeout);

void stop_as_replaced();
// Where this box was replaced, its pods end and it leaves the network: Forbidden.
Status retire_if_replaced(const Layout& layout);

}  // namespace skerry::app
