// The add-on for LoadBalancer Services, from the server's settings.
#pragma once

#include "app/server/add_on_table.h"

namespace skerry::app {

// Not `enabled`: a row that takes back the addresses which were given before `--disable servicelb`.
AddOnRow balancer_row(const Options& options, bool enabled);

}  // namespace skerry::app
