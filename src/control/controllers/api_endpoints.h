// ApiEndpoints: the Service "kubernetes" in namespace default and where it leads: the API servers' own addresses, as
// Endpoints and as EndpointSlice. Every pod finds the API by it, so it is put right again whatever somebody does to it.
// Where there are several, the slice also tells nodes of all of them (kube/api/servers.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class ApiEndpoints final : public Part {
 public:
  // No addresses: nothing is written. `service_ip` empty: the Service is somebody else's.
  ApiEndpoints(Context& context, std::string service_ip, std::vector<std::string> addresses, std::string servers,
               uint16_t port);
  void set_addresses(std::vector<std::string> addresses, std::string servers);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status keep_service();
  Status write(const api::Gvr& gvr, const Json& wanted, std::initializer_list<const char*> fields);

  const std::string service_ip_;
  Guarded<std::vector<std::string>> addresses_;
  Guarded<std::string> servers_;
  const uint16_t port_;
};

}  // namespace skerry::controllers
