// Rules: everything that a node's routing table is made from. The node translates them to learn which Services, Secrets
// and ports they need, and sends them to the proxy process, which translates them into the same table. Pure.
#pragma once

#include "kube/api/ingress_settings.h"
#include "net/certificates/challenge.h"
#include "net/ingress/translate.h"

namespace skerry::ingress {

// Adds the rules of another API (Entrance::Guest) to a translation. Pure.
using GuestTranslator = std::function<void(const Json& guest_rules, Translation& into)>;

struct Rules {
  std::vector<Json> ingresses{};  // as served_ingresses() returns them
  Owners owners{};
  Json references{};               // for PublishedReferences
  Json services = Json::object();  // those that the translation reads, by "namespace/name"
  Json guest{};
  std::vector<issuer::Challenge> challenges{};
  api::IngressSettings settings{};
  Json mesh_services{};  // by proxy::list_mesh_services(); null without a mesh

  Json json() const;
  static Rules from_json(const Json& rules);
};

Translation translate_rules(const Rules& rules, References& references, const GuestTranslator& add_guest);

}  // namespace skerry::ingress
