// Makes a restore and the hooks of a first installation exclude each other.
//
// A pass checks for restores and then creates a hook, which may take long. So a restore first announces itself, then
// annotates each Application that is being installed. The controller removes the annotation between two passes. Once it
// is gone, the hooks of earlier passes exist, and later passes see the announcement. An Application that has not begun
// needs no annotation, because it stores that it begins before it checks.
#pragma once

#include <string>

#include "kube/client/add_on.h"

namespace skerry::gitops {

// For the restore, in this order.
Status raise_restore_barrier(client::Client& client);
// The key of an Application whose pass has not ended yet, or an empty text.
Result<std::string> application_behind_barrier(client::Client& client);
// Fails while a hook or Job is unfinished that could reach the data of `ns`.
Status check_no_installation(client::AddOnContext& context, const std::string& ns);

// For the controller, before each pass. Returns the Application as it is afterwards.
Result<api::ObjectPtr> pass_restore_barrier(client::Client& client, api::ObjectPtr application);

}  // namespace skerry::gitops
