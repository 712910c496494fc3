// The files of a data directory that its disk key encrypts.
#pragma once

#include <functional>
#include <string>

#include "ops/disk_key/key.h"

namespace skerry::disk_key {

// Encrypts them in this process from now on. `load` is called at the first access. If it fails, so does each access.
void encrypt_secret_files(const std::string& data_dir, std::function<Result<Key>()> load);
bool encrypts_secret_files(const std::string& data_dir);

}  // namespace skerry::disk_key
