#include "store/snapshots/repository.h"

#include <utility>

#include "store/snapshots/sealing.h"

namespace skerry::backup {
namespace {

constexpr size_t kDownloadedAtOnce = 5 << 20;

// Reads in ranges, so that a broken link costs only one of them, and a slow reader keeps no request open.
archive::Source download_object(Repository& repository, const std::string& name) {
  return [&repository, name, offset = uint64_t{0}, has_ended = false,
          piece = std::string()]() mutable -> Result<std::string_view> {
    std::string().swap(piece);
    if (has_ended) return std::string_view();
    piece = TRY(repository.get_range(name, offset, kDownloadedAtOnce));
    offset += piece.size();
    has_ended = piece.size() < kDownloadedAtOnce;
    return std::string_view(piece);
  };
}

}  // namespace

Status Repository::check_passphrase() const {
  if (!passphrases_.empty()) return {};
  return Error(Reason::kBadRequest, "uploads to a " + kind() + " are always encrypted: set --s3-passphrase");
}

Error Repository::not_read_back(const std::string& name, const std::string& why) const {
  return internal_error(name + " cannot be read back from the " + kind() + ": " + why);
}

Status Repository::put(const std::string& name, archive::Source content, int64_t size) {
  TRY(check_passphrase());
  archive::Source encrypted = TRY(sealed(archive::compressed(std::move(content)), passphrases_[0], name));
  TRY(write(name, std::move(encrypted), size));
  const Status read = verify(name);
  if (read) return {};
  (void)remove(name);
  return not_read_back(name, read.error().is(Reason::kBadRequest) ? "it has been changed" : read.error().message);
}

Result<archive::Source> Repository::get(const std::string& name) {
  return archive::decompressed(TRY(unsealed(download_object(*this, name), passphrases_, name)));
}

Status Repository::verify(const std::string& name) {
  const archive::Source content = TRY(get(name));
  (void)TRY(archive::drain(content));
  return {};
}

Status Repository::put_as_is(const std::string& name, const std::string& bytes) {
  TRY(write(
      name, [rest = std::string_view(bytes)]() mutable -> Result<std::string_view> { return std::exchange(rest, {}); },
      std::ssize(bytes)));
  if (TRY(get_range(name, 0, bytes.size())) == bytes) return {};
  return not_read_back(name, "it has been changed");
}

}  // namespace skerry::backup
