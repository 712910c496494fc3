// Reads the specs of Traefik's Middleware objects. Pure.
#pragma once

#include "lib/json/json.h"
#include "net/ingress/middleware.h"

namespace skerry::ingress {

struct MiddlewareChain {
  std::vector<Middleware> steps{};
  uint64_t most_body_bytes = UINT64_MAX;
  std::vector<std::string> not_honoured{};  // the route is served without these
  std::vector<std::string> closed_by{};     // the route must not be served
};

// `resolved` has one entry of References::middlewares for each name in the annotation of the Ingress `ingress_key`. The
// Services of forwardAuth are added to the table's targets.
MiddlewareChain read_middlewares(const std::vector<std::pair<std::string, const Json*>>& resolved,
                                 const std::string& ingress_key, Table& table);

}  // namespace skerry::ingress
