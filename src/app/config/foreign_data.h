// Recognizes a data directory in which Skerry would delete or overwrite what another program has stored.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::app {

bool was_used_by_skerry(const std::string& data_dir);
// What the directory holds, such as "k3s's data". Empty if Skerry may use it.
std::string foreign_data_in(const std::string& data_dir);
Status check_no_foreign_data(const std::string& data_dir);

// Before the first start, notes what is already there in the directories that an uninstall deletes.
Status record_earlier_files(const std::string& data_dir);
// The paths of those that still exist.
Result<std::vector<std::string>> earlier_files(const std::string& data_dir);

}  // namespace skerry::app
