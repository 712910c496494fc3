#include "control/cluster/sealed_files.h"

#include "lib/crypto/box.h"

namespace skerry::app {
namespace {

constexpr std::string_view kSealMark = "skerry:sealed:v1:";
constexpr size_t kSalt = 16;
constexpr crypt::Method kBy = crypt::Method::kAesGcm;

}  // namespace

bool is_sealed(const store::AttachedFile& file) { return file.content.starts_with(kSealMark); }

Result<Files> seal_files(Files files, const std::string& secret, Random& random) {
  const std::string salt = random.bytes(kSalt), key = TRY(crypt::key_from_secret(secret, salt));
  for (store::AttachedFile& file : files)
    file.content = std::string(kSealMark) + salt + TRY(crypt::seal(kBy, key, file.name, file.content, random));
  return files;
}

Result<Files> unseal_files(Files files, const std::string& secret) {
  std::string salt, key;
  for (store::AttachedFile& file : files) {
    if (!is_sealed(file)) continue;
    const std::string_view sealed = std::string_view(file.content).substr(kSealMark.size());
    if (sealed.size() < kSalt) return internal_error(file.name + " is cut");
    if (key.empty() || salt != sealed.substr(0, kSalt)) {
      salt = sealed.substr(0, kSalt);
      key = TRY(crypt::key_from_secret(secret, salt));
    }
    auto content = crypt::unseal(kBy, key, file.name, sealed.substr(kSalt));
    if (!content)
      return Error(
          Reason::kBadRequest,
          std::string("the snapshot's keys and certificates are encrypted with the join token that its server "
                      "had") +
              (secret.empty() ? "" : ", which is neither the one given nor this machine's") +
              ": name it with --token. If that server was enrolled or had a passphrase, use --snapshot-passphrase");
    file.content = std::move(*content);
  }
  return files;
}

}  // namespace skerry::app
