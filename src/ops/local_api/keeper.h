// The add-on that keeps a book (kube/api/on_site.h) for each node that wants one, and merges what the node writes into
// it.
//
// What a node is told has no statuses, so a book is written only when a workload's spec, the rights, or which workloads
// run there have changed.
#pragma once

#include <memory>

#include "kube/client/add_on.h"

namespace skerry::onsite {

bool wants_book(const api::Object& node);
Result<std::unique_ptr<client::AddOn>> make_keeper(client::AddOnContext& context);

}  // namespace skerry::onsite
