// Repository: a place that keeps named objects for backups, which is a bucket, a directory or a LAN peer.
//
// An implementation only moves bytes. Compression, encryption (sealing.h) and reading back are done here, so it never
// sees plain text or a passphrase. It needs no locks and no renaming, but an object must appear whole or not at all.
//
// NotFound means that an object does not exist, and Invalid that it is damaged. An unreachable repository returns
// neither. Calls block. One thread at a time may call, except for stop().
#pragma once

#include <string>
#include <vector>

#include "lib/archive/stream.h"
#include "lib/base/uplink_allowance.h"

namespace skerry::backup {

// The Error::code of a write that failed for lack of space or quota.
inline constexpr int kRepositoryFull = 507;

class Repository {
 public:
  struct Entry {
    std::string name;
    uint64_t bytes = 0;
  };

  // All passphrases are tried for reading. The first is used for writing.
  explicit Repository(std::vector<std::string> passphrases) : passphrases_(std::move(passphrases)) {}
  virtual ~Repository() = default;
  Repository(const Repository&) = delete;

  // Compresses and encrypts. An object that does not read back is an error, and is removed if possible.
  // Content above 50 GB needs its size.
  Status put(const std::string& name, archive::Source content, int64_t size = 0);
  // The repository outlives the source. BadRequest means another passphrase, or damage in the first bytes.
  Result<archive::Source> get(const std::string& name);
  // For what the caller has encrypted, or what is no secret. It is read back too.
  Status put_as_is(const std::string& name, const std::string& bytes);
  // Reads and authenticates an object that put() has stored.
  Status verify(const std::string& name);
  Status check_passphrase() const;

  // Traffic is counted there from now on. With `pauses`, a large upload ends when it is no longer allowed.
  void set_allowance(UplinkAllowance allowance, bool pauses) {
    allowance_ = std::move(allowance);
    pauses_ = pauses;
  }
  std::optional<UplinkWait> upload_pause() const { return pauses_ ? allowance_.wait() : std::nullopt; }

  // Such as "bucket", for messages.
  virtual std::string kind() const = 0;
  // All objects whose names have the prefix, at any depth.
  virtual Result<std::vector<Entry>> list(const std::string& prefix) = 0;
  // Returns fewer bytes only where the object ends.
  virtual Result<std::string> get_range(const std::string& name, uint64_t offset, uint64_t bytes) = 0;
  // Succeeds if there is no such object.
  virtual Status remove(const std::string& name) = 0;
  // Whether the repository announces that a lifecycle rule is going to delete this object.
  virtual Result<bool> expires(const std::string& /*name*/) { return false; }
  // Makes the running call fail soon, and all later ones.
  virtual void stop() = 0;

 protected:
  void count_traffic(uint64_t bytes) const { allowance_.count(bytes); }

 private:
  // Creates or replaces an object durably.
  virtual Status write(const std::string& name, archive::Source bytes, int64_t expected_size) = 0;
  Error not_read_back(const std::string& name, const std::string& why) const;

  const std::vector<std::string> passphrases_;
  UplinkAllowance allowance_;
  bool pauses_ = false;
};

}  // namespace skerry::backup
