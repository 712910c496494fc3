// Spool: a download on its way, in a file without a name. A small one is gone before the kernel writes it to the disk.
#pragma once

#include "delivery/source/job.h"
#include "lib/crypto/sha256.h"

namespace skerry::source {

class Spool {
 public:
  explicit Spool(const Job& job) : job_(job) {}
  Status add(std::string_view bytes);  // within the job's bounds
  Sink sink() {
    return [this](std::string_view bytes) { return add(bytes); };
  }
  // Once. "sha256:..."; Invalid if it is not the one expected (empty: any).
  Result<std::string> digest(const std::string& expected);
  int fd() const { return file_.get(); }

 private:
  const Job& job_;
  os::Fd file_;
  uint64_t size_ = 0;
  crypt::Sha256 hash_;
};

}  // namespace skerry::source
