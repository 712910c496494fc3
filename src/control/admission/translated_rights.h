// TranslatedRights: who may write the objects of Flux and Argo CD while Skerry translates them
// (kube/api/translated_kind.h).
//
// An administrator's object is applied with the rights that it asks for. Anybody else's gets the tenant's mark, by
// which the translator confines it to its namespace. Where the real controllers are installed nothing is checked.
#pragma once

#include "control/admission/plugin.h"
#include "kube/auth/authorizer.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_translated_rights(const auth::Authorizer& authorizer);

}  // namespace skerry::admission
