// The mesh controller runs on the leader. It publishes each namespace of the mesh with its AuthorizationPolicies
// (kube/api/mesh.h), and writes the policies' status.
#pragma once

#include <memory>
#include <string>

#include "kube/client/add_on.h"

namespace skerry::policy {

// It is needed for a namespace with the label, and for any AuthorizationPolicy.
bool needs_mesh_controller(const api::Object& object);
// If another installation has defined AuthorizationPolicy, it only withdraws the mesh.
std::unique_ptr<client::AddOn> make_mesh_controller(client::AddOnContext& context);

// For a follower whose leader is a release without the mesh: sets each true Enforced condition to Unknown. The next
// leader with the mesh sets it again.
Status mark_enforcement_unknown(client::Client& client, const Clock& clock);

// Removes what the controller has published. The policies' status then gives `why`.
Status withdraw_mesh(client::Client& client, const Clock& clock, const std::string& why);
// For when the last label was removed while no controller ran.
Status withdraw_unused_mesh(client::Client& client, const Clock& clock);

}  // namespace skerry::policy
