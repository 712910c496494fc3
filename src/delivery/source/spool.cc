#include "delivery/source/spool.h"

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::source {

Status Spool::add(std::string_view bytes) {
  if ((size_ += bytes.size()) > job_.limits.bounds.bytes)
    return Error(Reason::kRequestEntityTooLarge,
                 "the download has more than " + std::to_string(job_.limits.bounds.bytes) + " bytes");
  if (!file_) file_ = TRY(job_.store.scratch());
  TRY(job_.store.check_room());
  hash_.add(bytes);
  return os::write_all(file_.get(), bytes);
}

Result<std::string> Spool::digest(const std::string& expected) {
  if (size_ == 0) return Error(Reason::kInvalid, "the download is empty");
  std::string actual = "sha256:" + hex_encode(hash_.bytes());
  if (!expected.empty() && actual != expected)
    return Error(Reason::kInvalid, "the download has the digest " + actual + " instead of " + one_line(expected));
  return actual;
}

}  // namespace skerry::source
