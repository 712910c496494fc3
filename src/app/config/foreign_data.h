// Recognizes a data directory in which Skerry would delete or overwrite what another program has stored.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::app {

bool has_started_in(const std::string& data_dir);
bool was_used_by_skerry(const std::string& data_dir);  // also by `skerry images` alone
// What the directory holds, such as "k3s's data". Empty if Skerry may use it.
std::string foreign_data_in(const std::string& data_dir);
Status check_no_foreign_data(const std::string& data_dir);

// What was already there before the first start, in the directories that an uninstall deletes. The paths exist, and are
// relative to the data directory.
Result<std::vector<std::string>> earlier_files(const std::string& data_dir);
// The file in which they are stored, separated by zero bytes.
std::string earlier_files_list(const std::string& data_dir);
// Lists and stores them if this is the first start.
Status record_earlier_files(const std::string& data_dir);
// Does nothing if a list is stored already.
Status store_earlier_files(const std::string& data_dir, const std::vector<std::string>& paths);

}  // namespace skerry::app
