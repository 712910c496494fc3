// The servers that a cluster on an external etcd should have. etcd gives it no member list, and the heartbeat of a dead
// server is deleted after an hour, so each server also stores a registration that does not expire. Pure.
//
// `values` is everything below KnownServer::kPrefix. RollCall skips the registrations there, also in earlier versions.
#pragma once

#include <string>
#include <vector>

#include "control/cluster/roll_call.h"

namespace skerry::app {

// Empty if `self` is registered. It replaces a registration with the same name or URL.
std::vector<store::Operation> plan_registration(const std::vector<store::Value>& values, const KnownServer& self);
// The names of the registered servers that `known` lacks.
std::vector<std::string> find_missing_servers(const std::vector<store::Value>& values,
                                              const std::vector<KnownServer>& known);
// Deletes the registration and heartbeat of the server with that name or address. Fails if it still serves.
Result<std::vector<store::Operation>> plan_server_removal(const std::vector<store::Value>& values,
                                                          const std::vector<KnownServer>& known,
                                                          const std::string& name);

}  // namespace skerry::app
