// KeyStore: where a machine keeps its disk key. A value. Its methods block while the TPM works.
//
// The key is sealed in machine/disk-key.json. If the run directory is in memory, a copy there serves commands, and
// restarts after a failure of the TPM.
#pragma once

#include <string>

#include "ops/disk_key/key.h"

namespace skerry::disk_key {

// Whether that file or directory is on a tmpfs or ramfs.
bool is_in_memory(const std::string& path);

class KeyStore {
 public:
  // `tpm` is the setting: a device, or "off".
  KeyStore(std::string data_dir, std::string run_dir, std::string tpm)
      : data_dir_(std::move(data_dir)), run_dir_(std::move(run_dir)), tpm_(std::move(tpm)) {}

  // The ID of the key that the data directory needs, or empty if it is not encrypted.
  std::string id() const;
  // For commands: the key is loaded when a file needs it, and nothing is written.
  void use_lazily() const;

  // After each of these three, this process uses the key.
  // For a data directory that has no encrypted file yet.
  Status create(const Key& key) const;
  // At the start of a server or an agent. An error means that the machine is locked.
  Status open() const;
  Status recover(std::string_view recovery_key) const;

  // Tries again to store the copy from memory. Success clears tpm_fault().
  Status reseal() const;

  // For a locked machine. Returns true if it had only been approved, and so has no data.
  bool discard_if_unused() const;

  // Why the TPM will not unlock the next boot, as of the last of those calls in any process. Empty if it will.
  std::string tpm_fault() const;
  // Whether this process lacks the key.
  bool is_locked() const;
  // Whether the key or Secrets have ever been on the disk in plaintext, where deleted blocks may keep them.
  bool was_exposed() const;
  void note_exposure() const;

 private:
  std::string file() const { return data_dir_ + "/machine/disk-key.json"; }
  std::string copy_file() const { return run_dir_ + "/disk-key"; }
  Result<Key> verified(std::string_view secret) const;
  Result<Key> load_stored(const std::string& tpm) const;
  Result<Key> load_copy() const;
  Status store(const Key& key) const;
  Status write_copy(const Key& key, const std::string& fault) const;
  Status use(const Key& key, const Status& stored) const;

  std::string data_dir_, run_dir_, tpm_;
};

}  // namespace skerry::disk_key
