// The CRDs of a dialect: small ones of Skerry's own, which are installed only when they are needed.
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

enum class Definer { kNobody, kSkerry, kAnother };
Definer definer_of(const api::Catalog& catalog, const ForeignKind& kind);
// Whether somebody else has defined a kind that the dialect translates.
bool has_real_controllers(const api::Catalog& catalog, const Dialect& dialect);

// Updates the CRDs that another version of Skerry wrote and, with `create`, creates the missing ones.
Status install_foreign_crds(client::Client& client, const Dialect& dialect, bool create);
// Turns the tool's own CRD, if it exists, into Skerry's. The objects stay.
Status replace_real_crd(client::Client& client, const ForeignKind& kind);
// Whether replace_real_crd() has written it, and it is still Skerry's.
bool has_replaced_real_crd(const api::Object& crd);

}  // namespace skerry::gitops
