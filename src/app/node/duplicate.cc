#include "app/node/duplicate.h"

#include <unistd.h>

#include <csignal>

#include "app/commands/take_down.h"
#include "lib/base/log.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

std::string volatile_duplicate_marker(const Layout& layout) { return layout.run_dir + "/duplicate"; }

}  // namespace

std::string duplicate_marker(const Layout& layout) { return layout.agent_dir() + "/duplicate"; }

void stop_as_duplicate(const Layout& layout, const std::string& node) {
  (void)os::make_dirs(layout.agent_dir(), 0700);  // A server may have no node.
  // The second marker ends the pods even if the disk is full or read-only.
  for (const std::string& marker : {duplicate_marker(layout), volatile_duplicate_marker(layout)})
    if (const Status marked = os::write_file_atomic(marker, node, 0600); !marked)
      LOG_ERROR("agent", marked.error().message);
  ::kill(::getpid(), SIGTERM);
}

bool is_duplicate(const Layout& layout, const std::string& node) {
  return os::read_file(duplicate_marker(layout)).value_or("") == node || os::exists(volatile_duplicate_marker(layout));
}

Status retire_if_duplicate(const Layout& layout, const std::string& node) {
  if (!is_duplicate(layout, node)) return {};
  Complaints complaints;
  take_down_node(layout, complaints);
  for (const std::string& complaint : complaints.list()) LOG_WARN("agent", complaint);
  (void)os::remove_file(volatile_duplicate_marker(layout));
  return Error{Reason::kForbidden,
               "another machine is running as node " + node +
                   ", probably because a disk was cloned. This one runs no pods, and keeps its volumes. "
                   "To use this one instead, switch the other off and run `rm " +
                   duplicate_marker(layout) + "` here"};
}

}  // namespace skerry::app
