// The error with which a server, agent or hub last exited, kept for `skerry status` until the next start.
#pragma once

#include <string>

#include "kube/layout/layout.h"

namespace skerry::app {

inline std::string exit_error_file(const Layout& layout) { return layout.run_dir + "/exit-error"; }

}  // namespace skerry::app
