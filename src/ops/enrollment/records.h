// Records: the hub's Machines and Sites, as enrollment reads and writes them. For one thread at a time.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "ops/enrollment/places.h"

namespace skerry::enrollment {

// Null if there is none.
Result<Json> read_object(client::Client& client, const api::Gvr& gvr, const std::string& name,
                         const std::string& ns = "");

inline Json new_site(const std::string& name) {
  return json::object_of("apiVersion", "skerry.io/v1", "kind", "Site", "metadata", json::object_of("name", name));
}

class Records {
 public:
  explicit Records(client::Client& client) : client_(client) {}

  // Each of these three is null if there is none.
  Result<Json> site(const std::string& name);
  Result<Json> holder(const Place& place);
  Result<Json> machine_with(const std::string& fingerprint);
  Result<std::vector<Json>> machines_of(const std::string& site);

  // Creates or updates it, and returns it as it is stored.
  Result<Json> save(const Json& machine);
  Status remove(const Place& place);

 private:
  Status load();

  client::Client& client_;
  // By fingerprint. A cache would lag behind save(), and so could give one machine two places.
  std::optional<std::map<std::string, Place>> places_;
};

}  // namespace skerry::enrollment
