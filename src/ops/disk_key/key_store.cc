#include "ops/disk_key/key_store.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/os/checked_file.h"
#include "lib/os/file_cipher.h"
#include "node/join/tpm.h"
#include "ops/disk_key/secret_files.h"

namespace skerry::disk_key {
namespace {

constexpr char kOff[] = "off";

Json read_key_record(const std::string& path) {
  return json::parse_json(os::read_checked(path, 64 << 10).value_or("")).value_or(Json());
}

// os::read_file() would decrypt it.
std::string id_in_file(const std::string& path) {
  const os::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  constexpr off_t kLargestFile = 4 << 20;
  struct stat st {};
  if (!file || ::fstat(file.get(), &st) != 0) return "";
  // All of it, because the checksum at its end repairs or rejects a damaged ID.
  std::string stored(static_cast<size_t>(std::min(st.st_size, kLargestFile)), '\0');
  stored.resize(static_cast<size_t>(std::max<ssize_t>(::read(file.get(), stored.data(), stored.size()), 0)));
  return id_in(std::move(stored));
}

std::string id_in_files(const std::string& data_dir) {
  for (const char* name : {"/machine/settings.json", "/machine/.twins/settings.json", "/server/tls/server-ca.key",
                           "/server/encryption-config.json", "/agent/node-password"})
    if (std::string found = id_in_file(data_dir + name); !found.empty()) return found;
  return "";
}

}  // namespace

// The files decide, because the record may be lost, or be from another installation.
std::string KeyStore::id() const {
  const std::string found = id_in_files(data_dir_);
  return found.empty() ? json::str(read_key_record(file()), "id") : found;
}

bool is_in_memory(const std::string& path) {
  struct statfs system {};
  return ::statfs(path.c_str(), &system) == 0 &&
         (system.f_type == TMPFS_MAGIC || static_cast<uint32_t>(system.f_type) == RAMFS_MAGIC);
}

Result<Key> KeyStore::verified(std::string_view secret) const {
  const std::string needed = id();
  Key key = TRY(Key::parse(machine_of(needed), secret));
  if (key.id() != needed) return Error(Reason::kBadRequest, "that is not the key of the machine " + key.machine);
  return key;
}

Result<Key> KeyStore::load_stored(const std::string& tpm) const {
  const Json record = read_key_record(file());
  if (record.contains("key")) return verified(json::str(record, "key"));
  if (!record.contains("sealedKey")) return internal_error(file() + " is missing or damaged");
  if (tpm == kOff) return internal_error("the setting tpm is off");
  const auto secret = identity::unseal_from_tpm(tpm, base64_decode(json::str(record, "sealedKey")).value_or(""));
  if (!secret) return internal_error("its TPM is missing, cleared or replaced (" + secret.error().message + ")");
  return verified(*secret);
}

Result<Key> KeyStore::load_copy() const { return verified(json::str(read_key_record(copy_file()), "key")); }

std::string KeyStore::tpm_fault() const { return json::str(read_key_record(copy_file()), "fault"); }

bool KeyStore::is_locked() const {
  const os::FileCipher* cipher = os::cipher_for(data_dir_ + "/machine/settings.json");
  return cipher != nullptr && !cipher->encrypt("any");
}

bool KeyStore::was_exposed() const { return json::boolean(read_key_record(file()), "exposed"); }

void KeyStore::note_exposure() const {
  Json record = read_key_record(file());
  if (!record.is_object() || std::exchange(record["exposed"], true) == true) return;
  if (const Status noted = os::write_checked(file(), json::dump(record)); !noted)
    LOG_WARN("disk", noted.error().message);
}

Status KeyStore::store(const Key& key) const {
  Json record = json::object_of("id", key.id(), "tpm", tpm_, "exposed", tpm_ == kOff || was_exposed());
  if (tpm_ == kOff) record["key"] = key.secret;
  else record["sealedKey"] = base64_encode(TRY(identity::seal_to_tpm(tpm_, key.secret)));
  TRY(os::make_dirs(data_dir_ + "/machine", 0700));
  return os::write_checked(file(), json::dump(record));
}

Status KeyStore::write_copy(const Key& key, const std::string& fault) const {
  return os::write_file_atomic(copy_file(), json::dump(json::object_of("key", key.secret, "fault", fault)), 0600,
                               os::Durability::kProcess);
}

Status KeyStore::reseal() const {
  const Key key = TRY(load_copy());
  TRY(store(key));
  return write_copy(key, "");
}

Status KeyStore::use(const Key& key, const Status& stored) const {
  const std::string fault = stored ? "" : stored.error().message;
  const bool is_copied = os::make_dirs(run_dir_, 0700) && is_in_memory(run_dir_) && write_copy(key, fault);
  if (!stored && !is_copied)
    return internal_error("the key can be neither sealed (" + fault + ") nor kept in memory in " + run_dir_);
  if (!stored)
    LOG_WARN("disk", "the disk key cannot be sealed, so this machine may be locked after its next boot: " << fault);
  encrypt_secret_files(data_dir_, [key] { return Result<Key>(key); });
  return {};
}

void KeyStore::use_lazily() const {
  if (encrypts_secret_files(data_dir_) || id().empty()) return;
  encrypt_secret_files(data_dir_, [self = *this]() -> Result<Key> {
    auto key = self.load_copy();
    // A command does not know the flags of the service.
    if (!key) key = self.load_stored(json::str(read_key_record(self.file()), "tpm"));
    if (!key) key = self.load_stored(self.tpm_);
    if (key) return key;
    return Error(Reason::kServiceUnavailable,
                 "the machine " + machine_of(self.id()) + " is locked, because " + key.error().message);
  });
}

Status KeyStore::create(const Key& key) const {
  TRY(store(key));
  return use(key, {});
}

Status KeyStore::open() const {
  os::restore_if_missing(file());
  if (id().empty()) return {};
  const Result<Key> key = load_stored(tpm_);
  if (key) {
    if (json::str(read_key_record(file()), "tpm") != tpm_) (void)store(*key);  // The old record works too.
    return use(*key, {});
  }
  // Storing the key without a TPM takes the recovery key, so that a stray setting cannot expose it.
  const Result<Key> copy = load_copy();
  if (!copy || tpm_ == kOff) return key.error();
  return use(*copy, store(*copy));
}

bool KeyStore::discard_if_unused() const {
  for (const char* name : {"/machine/settings.json", "/server/tls", "/server/restoring", "/agent/mirror.db"})
    if (os::exists(data_dir_ + name)) return false;
  return id_in_files(data_dir_).empty() && os::remove_checked(file());
}

Status KeyStore::recover(std::string_view recovery_key) const {
  if (id().empty()) return Error(Reason::kConflict, data_dir_ + " is not sealed");
  const Key key = TRY(verified(recovery_key));
  return use(key, store(key));
}

}  // namespace skerry::disk_key
