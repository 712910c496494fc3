// A node's side: keeps in its mirror what the charter names, and adds the plans to the table of its proxy.
#pragma once

#include "net/ingress/entrance.h"

namespace skerry::gateway {

// Before the mirror is started.
ingress::Entrance::Guest make_guest(client::NodeSources& mirror);

// The main function of the proxy process (net/ingress/proxy_main.h), which translates the same plans.
int proxy_main(const std::vector<std::string>& args);

}  // namespace skerry::gateway
