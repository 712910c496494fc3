// Gateway: what a site does with each request from its hub. It enforces the site's level and budget, and passes the
// request to the API server as a front proxy. Thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "delivery/site_access/protocol.h"
#include "kube/client/add_on.h"
#include "lib/http/proxy.h"

namespace skerry::site_access {

// A ConfigMap in kube-system, with the key `level`.
inline constexpr char kAccessMap[] = "site-access";

// The site's uplink-budget. Thread-safe.
class Budget {
 public:
  virtual ~Budget() = default;
  // Forbidden once it is used up. It may write the count to disk.
  virtual Status check() = 0;
  virtual void count(uint64_t bytes) = 0;  // does not block
};

struct SiteSettings {
  std::optional<Level> level{};  // hub-access. If it is set, the ConfigMap is ignored.
  std::string api_host{};
  uint16_t api_port = 0;
  std::function<std::shared_ptr<Budget>(const Clock&)> open_budget{};  // null without a budget
};

class Gateway {
 public:
  Gateway(const client::AddOnContext& context, SiteSettings settings);

  // What the site allows now. If that is nothing, a Forbidden error that says what to change.
  Result<Level> allowed_level() const;
  void count(uint64_t bytes) const;
  void serve(const http::Request& request, http::ResponseWriter& writer) const;

 private:
  Result<Level> configured_level() const;
  std::string how_to_allow(std::string_view levels) const;
  Status forward(const http::Request& request, http::ResponseWriter& writer) const;

  client::Client& client_;
  const SiteSettings settings_;
  const std::string tls_dir_;
  const std::shared_ptr<Budget> budget_;
};

}  // namespace skerry::site_access
