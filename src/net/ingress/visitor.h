// Visitor: who is at the other end of a connection, and how he has come in.
#pragma once

#include <memory>
#include <string>

#include "net/ingress/doors.h"
#include "net/ingress/mesh_link.h"

namespace skerry::ingress {

struct Authorities;  // client_tls.h

// What came of asking a client for its certificate.
struct Credentials {
  ClientCheck check;
  std::weak_ptr<const Authorities> authorities;  // expired: they have changed since
  std::string fields;                            // for pods, by add_field
};

struct Visitor {
  IpAddress address{};
  std::string name{};  // the same
  bool tls = false;
  uint16_t port = 0;  // that he has dialled

  IpAddress local{};  // with `door`: Table::door
  uint16_t door = 0;
  bool door_tls = false;      // `tls` may be a trusted proxy's word
  std::string server_name{};  // SNI, as plain_host gives it
  std::shared_ptr<const Credentials> credentials{};
  MeshClient mesh{};  // If it has an address, `local` and `port` are what the pod has dialled.
};

}  // namespace skerry::ingress
