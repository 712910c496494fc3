// Generated: the Sources, Applications and Secrets that stand for one foreign object.
//
// They may be in another namespace than their owner, so an annotation takes the place of an owner reference. It counts
// only in kube-system and in the owner's own namespace: elsewhere a tenant could have written it.
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

inline constexpr char kTranslatorLabel[] = "skerry.io/translator";  // the dialect; also the finalizer of an owner
// The ObjectId::key() of each owner, between commas.
inline constexpr char kTranslatedFrom[] = "skerry.io/translated-from";
std::vector<std::string> owners_of_generated(const Json& object);
// spec.supplied.by of a Source that has the files of one in another namespace. The key of that Source follows.
inline constexpr char kSupplierOfCopy[] = "the Source ";

// The collections in which a dialect's generated objects are, in the order in which they are removed.
std::vector<api::Gvr> generated_collections(const api::Catalog& catalog, const Dialect& dialect);

class Generated {
 public:
  Generated(Lookup& lookup, const Dialect& dialect, ObjectId owner)
      : lookup_(lookup), client_(lookup.context.client), dialect_(dialect), owner_(std::move(owner)) {}

  // Writes `wanted`, replaces each by what is stored, and removes the others.
  Status keep(std::vector<Json>& wanted, bool by_tenant);
  // True when nothing is left. With `orphan` the Applications leave their objects.
  Result<bool> remove_all(bool orphan);

 private:
  struct Owned {
    api::Gvr gvr;
    Json object;
  };
  Result<std::vector<Owned>> owned();
  Result<Json> write(Json wanted, bool by_tenant);
  Result<bool> remove(Owned& owned, bool orphan);

  Lookup& lookup_;
  client::Client& client_;
  const Dialect& dialect_;
  const ObjectId owner_;
};

}  // namespace skerry::gitops
