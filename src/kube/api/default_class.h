// Which of the classes of one kind is the default.
#pragma once

#include <span>
#include <string>

#include "kube/api/object.h"

namespace skerry::api {

// Of several that are marked so the newest, and of those the first by name. Empty if there is none.
std::string default_storage_class(std::span<const ObjectPtr> classes);
std::string default_ingress_class(std::span<const ObjectPtr> classes);

}  // namespace skerry::api
