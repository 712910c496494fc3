// The file that says how a container has ended: synced, with a checksum, and written on a full disk, too. Without it
// a Job that was done would be taken for failed after a reboot.
#pragma once

#include <optional>
#include <string>

namespace skerry::runtime {

// `directory`: the container's. Takes a block of the disk and writes nothing into it.
void prepare_for_exit(const std::string& directory, const std::string& sandbox_record);
// Syncs the records of container and sandbox as well, without which nobody would know whose end it was.
bool write_exit_record(const std::string& directory, const std::string& text);
std::optional<std::string> read_exit_record(const std::string& directory);  // nothing also if it is damaged

}  // namespace skerry::runtime
