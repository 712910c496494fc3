// What may be removed when a Source no longer has it. Pure.
#pragma once

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/release.h"
#include "lib/json/json.h"

namespace skerry::gitops {

// Whether `vanishing` of the objects that an Application had `before` may go unconfirmed, if it is to have `after`.
// `limit` is spec.pruneLimit; null: its default. A share above zero allows three at least, but only 100% leaves none.
bool within_prune_limit(const Json& limit, size_t vanishing, size_t before, size_t after);
// The key of the target Namespace if even an empty rendering may have it, or else empty. It does not count `after`.
std::string added_namespace_key(const Json& spec, const std::string& default_namespace);

// Data would go with it, or its annotations ask that it stays.
bool is_kept(const Json& object);
// Also if the sync options in its Application's `spec` ask for that. It may not have been applied since they changed.
bool is_kept(const Json& object, const Json& spec);
// Whether the kind is known to lose no data when an object that is not kept is deleted. Most custom kinds are not.
bool holds_no_data(const ObjectId& id);
// Whether both are ConfigMaps or Secrets of one namespace whose names differ only in the hash of a kustomize generator.
bool have_same_generator(const ObjectId& one, const ObjectId& other);
// Whether the release has an object of the same generator.
bool has_successor(const Release& release, const ObjectId& id);
// Whether a Pod or Job may still start a container that needs the generated object of that name.
bool needs_generated(const Json& pod_or_job, const std::string& name);
// Whether Flux's annotation or label asks for the object to be neither changed nor removed.
bool is_reconcile_disabled(const Json& object);

}  // namespace skerry::gitops
