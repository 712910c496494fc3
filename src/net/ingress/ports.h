// The open ports. The loop's thread only; on_stop() closes one.
#pragma once

#include "lib/os/fd.h"
#include "net/ingress/reception.h"

namespace skerry::ingress {

// What it has accepted outlives it.
std::shared_ptr<http::EventSource> make_tcp_port(Wires& wires, Reception& reception, os::Fd fd);
// The datagrams between one address and port of a client and one of the node are a flow, which stays with one pod.
std::shared_ptr<http::EventSource> make_udp_port(Switchboard& board, uint16_t number, os::Fd fd);

}  // namespace skerry::ingress
