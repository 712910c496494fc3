// The connection between the node and a proxy process: a UNIX stream socket that carries one request and its response
// at a time. A message is a length of four bytes in the host's order, then that much JSON, and at most one descriptor.
//
// A request names its operation in "op". A response with "error" reports a failure.
//
//   op         request                        response
//   hello      descriptor: for the log        identity, draining, ports, ingressPorts
//   getSocket  port                           descriptor: the socket of that port
//   addSocket  port; descriptor: its socket   (it is served from the next `set` on)
//   set        endpoints; optionally rules, secrets, defaultCertificate, ports, and mesh
//                                             (null, or certificate, key and state: net/policy/mesh_state.h)
//   drain
//   requests   service, seconds               api::RequestCounts
//
// After an upgrade or a rollback, a node talks to the proxy of another version. So the framing and these operations
// must never change incompatibly. The exception is the optional parts of `set` other than mesh, which a node sends only
// to a proxy that runs the same executable.
#pragma once

#include <string_view>

#include "lib/json/json.h"
#include "lib/os/fd.h"
#include "net/ingress/doors.h"

namespace skerry::ingress {

inline constexpr size_t kMaxControlMessageBytes = 256 << 20;

struct ControlMessage {
  Json body = Json::object();
  os::Fd fd{};
};

// Both block, up to the socket's timeouts. After an error the connection cannot be used.
Status send_control_message(int socket, std::string_view json_text, int fd = -1);
Result<ControlMessage> receive_control_message(int socket);

Json port_to_json(Port port);
Port port_from_json(const Json& port);

}  // namespace skerry::ingress
