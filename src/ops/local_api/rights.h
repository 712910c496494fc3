// Who a person on site is, and what he may do there. Pure.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/request.h"
#include "kube/auth/authorizer.h"
#include "lib/base/clock.h"

namespace skerry::onsite {

// Whose certificate it is, if one of the authorities (PEM) has issued it for a client, it has not ended, and its key
// has signed that (kube/kubeconfig/proof.h). Unauthorized says what is wrong. When it begins is not asked: clocks of
// boxes fall back.
Result<api::UserInfo> signer_of(const std::string& certificate, std::string_view purpose, std::string_view text,
                                std::string_view signature, const std::string& authorities, WallTime now);

// Whom root on that node stands for in the cluster. He has no right there until somebody binds a role to him.
api::UserInfo root_of(const std::string& node);

// What a node is told of a binding and its role: the people in it, and what they may do with the kinds that a node
// shows. Null if that is nothing.
bool names_people(const Json& binding);
Json grant_of(const Json& binding, const Json& role);
bool is_granted(const Json& grants, const auth::Attributes& attributes);

}  // namespace skerry::onsite
