// Copies the ImageSignaturePolicies into the marker Service that nodes read (kube/api/signature_policies.h).
//
// The marker stays after the last policy is deleted, because pods still refer to its revision.
#pragma once

#include <memory>

#include "kube/client/add_on.h"

namespace skerry::controllers {

Result<std::unique_ptr<client::AddOn>> make_signature_policy_publisher(client::AddOnContext& context);

// Updates the marker if there is one. The publisher does not start without a policy, so this covers a last policy that
// was deleted while no publisher ran.
Status refresh_signature_policy_marker(client::Client& client);

}  // namespace skerry::controllers
