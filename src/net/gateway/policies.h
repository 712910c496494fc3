// Policies: which BackendTLSPolicy is in force for a port of a Service, and what each is told. Pure.
#pragma once

#include "net/gateway/world.h"

namespace skerry::gateway {

class Policies {
 public:
  struct Policy {
    const Item* item;
    Json trust{};  // as in the plan
    Fault invalid{}, unresolved{}, conflict{};
    std::set<std::string> gateways{};  // that lead to its Services
  };

  explicit Policies(const World& world);

  // That of the port, else that of the whole Service, else null.
  const Policy* in_force(const std::string& service, const std::string& port_name) const;
  void note_use(const std::string& service, const Item& gateway);
  void add_statuses(std::map<const Item*, Json>& statuses) const;

 private:
  const World& world_;
  std::vector<Policy> all_;
  std::map<std::string, size_t> winners_;  // by "namespace/name port", where the port may be empty
  std::multimap<std::string, size_t> of_service_;
};

}  // namespace skerry::gateway
