#include "node/runtime/exit_record.h"

#include <fcntl.h>
#include <unistd.h>

#include "lib/base/checksum.h"
#include "lib/os/files.h"

namespace skerry::runtime {

void prepare_for_exit(const std::string& directory, const std::string& sandbox_record) {
  (void)!::symlink(sandbox_record.c_str(), (directory + "/sandbox").c_str());
  const os::Fd fd(::open((directory + "/exit-room").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (fd) (void)::fallocate(fd.get(), FALLOC_FL_KEEP_SIZE, 0, 4096);
}

bool write_exit_record(const std::string& directory, const std::string& text) {
  const os::Fd sandbox(::open((directory + "/sandbox").c_str(), O_RDONLY | O_CLOEXEC));
  const os::Fd state(::open((directory + "/state.json").c_str(), O_RDONLY | O_CLOEXEC));
  const std::string record = with_checksum(text), room = directory + "/exit-room", path = directory + "/exit";
  // Into the block that is held: one that was given back first would go to whoever is filling the disk.
  const os::Fd fd(::open(room.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  const bool is_in_room = fd && ::lseek(fd.get(), 0, SEEK_END) == 0 && os::write_all(fd.get(), record);
  // With the other two files written back before the first sync, its commit of the journal serves all three.
  const auto write_back = [](const os::Fd& file) {
    return ::sync_file_range(file.get(), 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) == 0;
  };
  const bool is_written = is_in_room && write_back(fd);
  write_back(state);
  ::fdatasync(sandbox.get());
  ::fdatasync(state.get());
  if (is_written && ::fdatasync(fd.get()) == 0 && os::rename_file(room, path))
    return os::sync_directory(directory).has_value();
  return os::write_file_atomic(path, record, 0600).has_value();
}

std::optional<std::string> read_exit_record(const std::string& directory) {
  auto text = os::read_file(directory + "/exit", 65536);
  return text ? without_checksum(std::move(*text)) : std::nullopt;
}

}  // namespace skerry::runtime
