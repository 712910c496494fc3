// GitOps as an add-on of the leading server: the trees on disk, Sources, Applications, and who else needs the Sources.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "delivery/gitops/sources/sources.h"
#include "delivery/gitops/translate/translator.h"
#include "kube/client/add_on.h"

namespace skerry::gitops {

// Makes an add-on that lives inside this one, with the same context. The Sources outlive it. Null: none.
using Guest = std::function<Result<std::unique_ptr<client::AddOn>>(client::AddOnContext&, Sources&)>;

Result<std::unique_ptr<client::AddOn>> make_part(client::AddOnContext& context, const std::vector<Guest>& guests,
                                                 const std::vector<DialectChoice>& dialects = {});

}  // namespace skerry::gitops
