// DirectoryRepository: a Repository whose objects are files, laid out as in a bucket.
//
// It never creates its root, so that a disk that is not mounted is an error and not an empty repository. It follows no
// symbolic link below the root, because others may be able to write to a network share.
#pragma once

#include <atomic>

#include "lib/os/fd.h"
#include "store/snapshots/repository.h"

namespace skerry::backup {

class DirectoryRepository final : public Repository {
 public:
  DirectoryRepository(std::string root, std::vector<std::string> passphrases)
      : Repository(std::move(passphrases)), root_(std::move(root)) {}

  std::string kind() const override { return "directory"; }
  Result<std::vector<Entry>> list(const std::string& prefix) override;
  Result<std::string> get_range(const std::string& name, uint64_t offset, uint64_t bytes) override;
  Status remove(const std::string& name) override;
  void stop() override { stopped_ = true; }

  // An object can also be written in parts, to a draft whose name is a DNS label. Each part is durable on return.
  Status write_draft(const std::string& draft, uint64_t offset, const archive::Source& bytes);
  Status publish_draft(const std::string& draft, const std::string& name);
  Status discard_draft(const std::string& draft);

 private:
  enum class IfMissing { kFail, kCreate };
  Status write(const std::string& name, archive::Source bytes, int64_t expected_size) override;
  Status fill(int file, const std::string& name, const archive::Source& bytes) const;
  Result<os::Fd> open_parent(const std::string& name, IfMissing missing = IfMissing::kFail) const;
  Status collect(const std::string& prefix, std::vector<Entry>& entries) const;
  Error failure(const char* action, const std::string& name) const;  // From errno.

  const std::string root_;
  std::atomic<bool> stopped_{false};
};

}  // namespace skerry::backup
