// The proxy process, `skerry ingress-proxy`. It serves the last setup that it was given, with or without a node.
//
// Its standard input is its listening control socket (control_channel.h). It drains when the node tells it to, or when
// a Skerry becomes ready without having connected: that one is a release that opens the ports itself, or it runs no
// node. Draining closes the ports, and the process exits with its last connection or after kMaxDrainTime.
#pragma once

#include "net/ingress/rules.h"

namespace skerry::ingress {

inline constexpr std::chrono::hours kMaxDrainTime{24};

// The arguments are identity=TEXT, access-log=FILE, ready=FILE and any number of procs=FILE (ProxyOptions).
int proxy_main(const std::vector<std::string>& args, const GuestTranslator& add_guest);

}  // namespace skerry::ingress
