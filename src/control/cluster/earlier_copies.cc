#include "control/cluster/earlier_copies.h"

#include <algorithm>

#include "control/cluster/datastore.h"
#include "control/cluster/member_files.h"
#include "lib/base/log.h"
#include "lib/os/if_present.h"
#include "store/replicated/discard.h"
#include "store/replicated/reseal_log.h"
#include "store/store/reseal_set_aside.h"

namespace skerry::app {
namespace {

// A directory that cannot be listed may have copies, so it is added to `remaining`.
std::vector<std::string> paths_below(const std::string& directory, std::vector<std::string>& remaining) {
  const auto names = os::list_if_present(directory);
  if (!names && std::ranges::count(remaining, directory) == 0) remaining.push_back(directory);
  std::vector<std::string> paths = names.value_or(std::vector<std::string>());
  for (std::string& path : paths) path.insert(0, directory + "/");
  return paths;
}

}  // namespace

Result<std::vector<std::string>> reseal_earlier_copies(const Layout& layout, const std::string& snapshot_dir,
                                                       const store::Cipher& cipher) {
  std::vector<std::string> remaining;
  for (const std::string& path : paths_below(member_dir(layout), remaining)) {
    if (!path.starts_with(raft_dir(layout) + "-old")) continue;
    if (const Status done = replica::reseal_log(path, cipher); !done) {
      LOG_WARN("server", "cannot re-encrypt " << path << ": " << done.error().message);
      remaining.push_back(path);
    }
  }
  // A member's store has done this under its own lock.
  if (!is_member(layout)) TRY(store::reseal_set_aside_stores(state_file(layout), cipher));
  for (const std::string& path : paths_below(layout.server_dir(), remaining))
    if (store::is_set_aside_store(state_file(layout), path) ? store::may_have_plaintext(path, cipher)
                                                            : replica::lists_plaintext_writes(path, cipher))
      remaining.push_back(path);
  for (const std::string& directory :
       {snapshot_dir, layout.upgrade_dir() + "/saved", layout.server_dir(), member_dir(layout)})
    for (const std::string& path : paths_below(directory, remaining))
      if (path.ends_with(".db") && path != state_file(layout) && store::may_have_plaintext(path, cipher))
        remaining.push_back(path);
  return remaining;
}

}  // namespace skerry::app
