// CopyDirectory: all access by name to the files of a copy (file_disk.h). In the sandbox, the broker performs it, so
// the files stay root's and the process reaches no others.
#pragma once

#include <cstdint>
#include <string>

#include "lib/os/broker.h"

namespace skerry::replication {

class CopyDirectory {
 public:
  enum class File : uint8_t { kData, kStamps, kChecksums, kState, kKey, kDraft, kStep };
  struct FileStatus {
    uint64_t device = 0, inode = 0, size = 0;
  };

  explicit CopyDirectory(const std::string& path);
  void delegate_to(os::Broker& broker) { run_ = broker.add(run_); }

  const std::string& path() const { return path_; }
  std::string path_of(File file) const;

  Result<os::Fd> open(File file) const;  // Creates it if necessary.
  Result<FileStatus> stat(File file) const;
  Result<std::string> read(File file) const;
  Status replace(File file, std::string_view bytes) const;
  Status remove(File file) const;
  Status sync() const;
  // Creates the directory again if necessary, and in it an empty draft of the image.
  Result<os::Fd> create_draft() const;
  // Fails if somebody has put an image there.
  Status link_draft_as_image() const;
  // Opens that file of replaced blocks (set_aside.h), for synchronous writes.
  Result<os::Fd> open_replaced_blocks(int number) const;
  Status set_aside() const;

 private:
  enum class Action : uint8_t;
  static Result<os::SocketMessage> perform(const std::string& directory, std::string_view request);
  Result<os::SocketMessage> call(Action action, File file, std::string_view argument = "") const;
  Result<os::Fd> call_for_file(Action action, File file, std::string_view argument = "") const;
  Status call_for_status(Action action, File file, std::string_view argument = "") const;

  const std::string path_;
  os::Operation run_;
};

}  // namespace skerry::replication
