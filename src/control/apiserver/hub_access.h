// What the users of a fleet's hub may do at a site (delivery/site_access). The site puts each of them in one of two
// groups, and that group alone decides: a role that the site has bound to the same name adds nothing.
#pragma once

#include <string_view>

#include "kube/auth/authorizer.h"

namespace skerry::apiserver {

inline constexpr std::string_view kHubReadersGroup = "system:hub-readers";
inline constexpr std::string_view kHubOperatorsGroup = "system:hub-operators";
// A key of the user's extra, without which the groups grant nothing. A certificate or a groups claim cannot carry it.
inline constexpr char kViaHubExtra[] = "skerry.io/via-hub";

// Whether the request changes nothing, reaches into no container and reveals no Secret. The user is not looked at.
bool is_open_to_hub_readers(const auth::Attributes& attributes);

// Has no opinion on other users.
class HubAccessAuthorizer final : public auth::Authorizer {
 public:
  auth::Decision authorize(const auth::Attributes& attributes) const override;
};

}  // namespace skerry::apiserver
