#include "ops/disk_key/secret_files.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <mutex>

#include "lib/os/file_cipher.h"

namespace skerry::disk_key {
namespace {

// The beginnings of their paths. Databases are not written as whole files: the mirror encrypts its rows with the same
// cipher, and the datastore has its own keys. Lists of discarded writes, in server/state.db-*, include those keys.
constexpr std::string_view kSecretPaths[] = {"agent/among-servers.json",
                                             "agent/estate/holding.json",
                                             "agent/identity.json",
                                             "agent/mirror.db",
                                             "agent/network/wireguard.key",
                                             "agent/node-key",
                                             "agent/node-password",
                                             "machine/settings.json",
                                             "machine/trial.json",
                                             "server/encryption-config.json",
                                             "server/etcd.json",
                                             "server/gitops/trees/",
                                             "server/hub/commits/",
                                             "server/node-token",
                                             "server/restoring/",
                                             "server/server-token",
                                             "server/site/",
                                             "server/state.db-",
                                             "server/tls",
                                             "server/token"};

bool is_secret_file(std::string path) {
  if (path.starts_with("containers/")) return path.ends_with("/state.json") && std::ranges::count(path, '/') == 2;
  for (const std::string_view copies : {".twins/previous/", ".twins/"})
    if (const size_t at = path.find(copies); at != std::string::npos) path.erase(at, copies.size());
  return !path.ends_with(".crt") &&
         std::ranges::any_of(kSecretPaths, [&](std::string_view start) { return path.starts_with(start); });
}

std::string normal_path(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::absolute(path, unknown).lexically_normal();
}

std::string resolved_directory(const std::string& path) {
  std::error_code error;
  const std::string resolved = std::filesystem::canonical(path, error);
  return normal_path((error ? path : resolved) + "/");
}

class SecretFiles final : public os::FileCipher {
 public:
  SecretFiles(const std::string& data_dir, std::function<Result<Key>()> load)
      : roots_{normal_path(data_dir + "/"), resolved_directory(data_dir)}, load_(std::move(load)) {}

  bool covers(const std::string& path, Access access) const override {
    const std::string whole = normal_path(path);
    return std::ranges::any_of(roots_, [&](const std::string& root) {
      if (!whole.starts_with(root)) return false;
      const std::string below = whole.substr(root.size());
      // A server's files may have been renamed. What pods can write is never decrypted.
      return is_secret_file(below) || (access == Access::kRead && below.starts_with("server"));
    });
  }
  Result<std::string> encrypt(std::string_view text) const override { return TRY(key()).encrypt(text); }
  Result<std::string> decrypt(std::string stored) const override { return TRY(key()).decrypt(std::move(stored)); }

 private:
  Result<Key> key() const {
    std::call_once(loaded_, [this] { key_ = load_(); });
    return key_;
  }

  const std::array<std::string, 2> roots_;
  const std::function<Result<Key>()> load_;
  mutable std::once_flag loaded_;
  mutable Result<Key> key_ = Key();
};

}  // namespace

void encrypt_secret_files(const std::string& data_dir, std::function<Result<Key>()> load) {
  os::add_file_cipher(std::make_unique<SecretFiles>(data_dir, std::move(load)));
}

bool encrypts_secret_files(const std::string& data_dir) {
  return os::cipher_for(data_dir + "/server/token") != nullptr;
}

}  // namespace skerry::disk_key
