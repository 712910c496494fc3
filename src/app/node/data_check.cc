#include "app/node/data_check.h"

#include "control/cluster/cluster_identity.h"
#include "control/cluster/restore_journal.h"
#include "control/cluster/server_tokens.h"
#include "lib/os/checked_file.h"
#include "node/agent/disk_reserve.h"

namespace skerry::app {

void check_data_dir(const Layout& layout) {
  agent::spend_reserve_if_needed(layout.agent_dir());
  if (check_not_restoring(layout)) {
    for (const char* name : kEssentialKeys) os::restore_if_missing(layout.server_dir() + "/tls/" + name);
    restore_missing_tokens(layout);
    // Without member.json, a member would start as a cluster of its own.
    for (const char* name : {"/tls/peer-ca.crt", "/tls/peer-ca.key", "/member/member.json"})
      os::restore_if_missing(layout.server_dir() + name);
  }
  for (const char* below : {"/server", "/server/tls", "/server/member", "/server/site", "/agent", "/agent/network"})
    os::check_files_in(layout.data_dir + below);
}

}  // namespace skerry::app
