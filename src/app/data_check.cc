#include "app/data_check.h"

#include "agent/resources/disk_reserve.h"
#include "os/checked_file.h"

namespace skerry::app {

void check_data_dir(const Layout& layout) {
  agent::spend_reserve_if_needed(layout.agent_dir());
  for (const char* below : {"/server", "/server/tls", "/server/member", "/server/site", "/agent", "/agent/network"})
    os::check_files_in(layout.data_dir + below);
}

}  // namespace skerry::app
