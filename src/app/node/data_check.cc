#include "app/node/data_check.h"

#include "lib/os/checked_file.h"
#include "node/agent/disk_reserve.h"

namespace skerry::app {

void check_data_dir(const Layout& layout) {
  agent::spend_reserve_if_needed(layout.agent_dir());
  for (const char* below : {"/server", "/server/tls", "/server/member", "/server/site", "/agent", "/agent/network"})
    os::check_files_in(layout.data_dir + below);
}

}  // namespace skerry::app
