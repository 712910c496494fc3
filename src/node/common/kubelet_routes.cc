#include "node/common/kubelet_routes.h"

#include <cassert>
#include <utility>

namespace skerry::agent {
namespace {

bool route_serves(const KubeletRoute& route, std::string_view path) {
  return route.path.ends_with('/') ? path.starts_with(route.path) : path == route.path;
}

}  // namespace

void KubeletRoutes::add(KubeletRoute route) {
  assert(route.path.starts_with('/') && route.handle);
  for (const KubeletRoute& other : routes_)
    assert(!route_serves(other, route.path) && !route_serves(route, other.path));
  routes_.push_back(std::move(route));
}

void KubeletRoutes::add_json(std::string_view path, std::function<Json(const http::Query&)> read) {
  auto handle = [read = std::move(read)](const http::Request& request, http::ResponseWriter& writer) {
    writer.send(200, "application/json", json::dump(read(request.query())));
    return Status();
  };
  add({.path = std::string(path), .handle = std::move(handle)});
}

const KubeletRoute* KubeletRoutes::find(std::string_view path) const {
  for (const KubeletRoute& route : routes_)
    if (route_serves(route, path) && (!route.is_enabled || route.is_enabled())) return &route;
  return nullptr;
}

}  // namespace skerry::agent
