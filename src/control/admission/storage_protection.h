// StorageObjectInUseProtection: the finalizers that control/controllers/storage/protection.h takes off again.
#pragma once

#include <memory>

#include "control/admission/plugin.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_storage_protection();

}  // namespace skerry::admission
