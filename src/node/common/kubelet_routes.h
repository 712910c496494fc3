// KubeletRoutes: the paths that features add to the kubelet API.
//
// Features add their routes while the node is constructed. The kubelet API server then takes the table and only reads
// it, so it needs no lock. A route's functions run on the server's few threads and must not block for long.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/headers.h"
#include "lib/http/server.h"
#include "lib/json/json.h"

namespace skerry::agent {

struct KubeletRoute {
  // The decoded path. If it ends with a slash, the route also serves every path below it.
  std::string path;
  // If this returns an error without having responded, the client receives the error as a Status object.
  std::function<Status(const http::Request&, http::ResponseWriter&)> handle;
  // If set, this alone decides which clients and methods are allowed. It is called before the body has been read, and
  // again afterwards. Otherwise the route accepts GET and POST from the clients that the kubelet API authorizes.
  std::function<Status(const http::Request&)> authorize{};
  // If set, the route exists only while this returns true.
  std::function<bool()> is_enabled{};
};

class KubeletRoutes {
 public:
  // No two routes may serve the same path.
  void add(KubeletRoute route);
  // Adds a route that responds with the JSON that `read` returns.
  void add_json(std::string_view path, std::function<Json(const http::Query&)> read);

  // Returns null if no enabled route serves the path.
  const KubeletRoute* find(std::string_view path) const;

 private:
  std::vector<KubeletRoute> routes_;
};

}  // namespace skerry::agent
