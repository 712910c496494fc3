// Reads Istio's AuthorizationPolicy, as far as it is about connections. Pure.
//
// What it does not understand opens nothing: such a part of an ALLOW rule matches no connection, and a DENY rule is
// applied as if the part were not there.
#pragma once

#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "net/policy/policy.h"

namespace skerry::policy {

api::Gvr authorization_policies_gvr();
// Its policies apply to every namespace of the mesh.
inline constexpr char kMeshRootNamespace[] = "istio-system";

struct Authorization {
  std::vector<Policy> policies{};  // of Tier::kMesh
  std::string problem{};           // It names the first field that is not enforced as written.
};

// The part of an object that read_authorization() needs.
Json published_authorization(const Json& object);
// For the pods of the namespace `ns`.
Authorization read_authorization(const Json& published, const std::string& ns);
// All that a namespace's NetworkIdentity lists (kube/api/mesh.h).
std::vector<Policy> read_mesh_policies(const api::Object& identity);

}  // namespace skerry::policy
