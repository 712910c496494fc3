// What the store does with whole files: durable renames.
#pragma once

#include <string>

#include "lib/os/durable.h"

namespace skerry::store {

using os::publish_file;
using os::sync_file;
using os::sync_folder_of;

// A database and what SQLite keeps beside it.
void remove_database(const std::string& path);

}  // namespace skerry::store
