// Visitor: who is at the other end of a connection, and how he has come in.
#pragma once

#include <memory>
#include <string>

#include "base/ip_address.h"

namespace skerry::ingress {

struct Visitor {
  IpAddress address{};
  std::string name{};  // the same
  bool tls = false;
  uint16_t port = 0;  // that he has dialled

  IpAddress local{};  // with `door`: Table::door
  uint16_t door = 0;
  std::string server_name{};  // SNI, as plain_host gives it
};

}  // namespace skerry::ingress
