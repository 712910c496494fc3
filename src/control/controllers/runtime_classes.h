// The RuntimeClasses of host programs and virtual machines (kube/api/runtime_classes.h).
//
// An add-on creates each class while a Node has its label. It never changes or deletes a class.
#pragma once

#include <memory>

#include "kube/api/object.h"
#include "kube/api/runtime_classes.h"
#include "kube/client/add_on.h"
#include "kube/client/controller.h"

namespace skerry::controllers {

// Returns the RuntimeClass as the add-on creates it.
Json runtime_class_object(const api::runtime_classes::Class& runtime_class);

bool enables_runtime_class(const api::Object& node);
Result<std::unique_ptr<client::AddOn>> make_runtime_class_installer(client::AddOnContext& context);

// Whenever a RuntimeClass is created, enqueues the workloads that name a class. Their pods may have been refused for
// so long that the next retry is many minutes away. Call it before the caches start.
void retry_when_runtime_class_appears(client::CacheSet& caches, const api::Gvr& workloads, client::Controller& queue);

// Creates those that manifests for k3s expect, unless classes of these names exist.
Status install_common_runtime_classes(client::Client& client);

}  // namespace skerry::controllers
