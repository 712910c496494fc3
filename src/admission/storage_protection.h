// StorageObjectInUseProtection: the finalizers that controllers/storage/protection.h takes off again.
#pragma once

#include <memory>

#include "admission/plugin.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_storage_protection();

}  // namespace skerry::admission
