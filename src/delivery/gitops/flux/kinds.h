// Flux's kinds, and the names and namespaces of what is generated for them. Pure.
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops::flux {

inline constexpr char kHome[] = "flux-system";  // also the name of the source and Kustomization of `flux bootstrap`
inline constexpr char kRoot[] = "gitops";       // the Source and the Application of --gitops
inline constexpr char kRequestedAt[] = "reconcile.fluxcd.io/requestedAt";

const std::vector<ForeignKind>& kinds();
const ForeignKind* find_kind(std::string_view kind);  // null: it is not Flux's
bool is_flux_object(const ObjectId& id, std::string_view kind);

// "ks.flux-system.apps". A namespace has no dots, so no two objects get the same name.
std::string generated_name(const ObjectId& id);
// kube-system for an administrator's object that names no ServiceAccount to apply it; otherwise its own namespace.
std::string generated_namespace(const Json& object);
Json new_generated(const char* kind, const std::string& ns, const std::string& name, Json spec);

}  // namespace skerry::gitops::flux
