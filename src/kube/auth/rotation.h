// Rotation: the authorities of a cluster are replaced, and whoever knows only earlier ones finds the way.
//
// Each new authority is also signed by the one before. Those certificates are sent with all that it issues, for ever,
// so the chain leads to whichever authority the other side has pinned. The other way round, earlier authorities are
// trusted until the rotation is finished.
//
// Below server/tls, rotations.json has that past. Commands change nothing there but write pending.json, whole or not at
// all; the next start carries it out, and does so again if it was cut off.
#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::auth {

inline constexpr std::array<const char*, 4> kAuthorityNames = {"server-ca", "client-ca", "kubelet-ca",
                                                               "request-header-ca"};
inline constexpr std::array<const char*, 4> kLeafNames = {"serving-kube-apiserver", "client-admin",
                                                          "client-kube-apiserver", "client-auth-proxy"};
inline constexpr const char* kPendingFile = "pending.json";

// Of one authority.
struct Lineage {
  std::vector<std::string> earlier;  // certificates, the latest first
  size_t trusted = 0;                // so many of them still are
  std::string cross_pem;             // it by the one before, that by the one before it, and so on
};
using Lineages = std::array<Lineage, kAuthorityNames.size()>;
Result<Lineages> read_lineages(const std::string& tls_dir);

enum class Rotation {
  kLeaves,       // the server's own certificates are issued anew, for new keys
  kAuthorities,  // and the authorities are new ones
  kFinish,       // earlier authorities are no longer trusted
};
// What pending.json has to hold for that. Conflict if there is nothing to finish.
Result<std::string> plan_rotation(const std::string& tls_dir, Rotation rotation);
// The plan that leads to another server's CAs, if that one has rotated them or finished a rotation, and this one has
// not. `other` returns that server's file of a name, or "".
Result<std::optional<std::string>> plan_catch_up(const std::string& tls_dir,
                                                 const std::function<std::string(const std::string&)>& other);
// The certificate of the server CA that the plan installs; "" if it keeps the CAs.
std::string planned_server_ca(const std::string& plan);
// Conflict unless the plan is one for the authorities that are there, or that it leads to.
Status check_plan(const std::string& tls_dir, const std::string& plan);
// Nothing, if nothing is pending.
Status carry_out_pending(const std::string& tls_dir);

}  // namespace skerry::auth
