// Claiming: which objects a controller with a selector owns, adopts or lets go, by their controller reference.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/selector.h"
#include "kube/client/client.h"

namespace skerry::controllers {

enum class Claim { kIgnore, kKeep, kAdopt, kRelease };

// Pure: what `owner` should do about `child` of its namespace.
Claim decide_claim(const api::Meta& owner, const api::LabelSelector& selector, const api::Meta& child);

// Asks the server, because a cache may not show the owner's deletion yet.
Result<bool> owner_lives(client::Client& client, const api::Gvr& gvr, const api::Meta& owner);

struct Claimant {
  api::Gvr gvr;
  std::string_view kind;
  const api::Object& object;
  const api::LabelSelector& selector;
  std::string_view finalizer{};  // that its objects have, if any
};

// Adopts and releases among the candidates; returns those it owns now (an adopted one as it was before). Before the
// first adoption it checks owner_lives().
Result<std::vector<api::ObjectPtr>> claim(client::Client& client, const Claimant& claimant, const api::Gvr& child_gvr,
                                          const std::vector<api::ObjectPtr>& candidates);

}  // namespace skerry::controllers
