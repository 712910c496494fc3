#include "control/cluster/restored_keys.h"

#include <algorithm>

#include "control/cluster/cluster_identity.h"
#include "control/cluster/cluster_keys.h"
#include "control/cluster/secrets_encryption.h"
#include "control/cluster/server_tokens.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "store/snapshots/shelves.h"
#include "store/store/plain_copy.h"

namespace skerry::app {
namespace {

Result<bool> has_keys_of_snapshot(const Layout& layout, const std::string& draft, const Files& attached) {
  const std::string tls = layout.server_dir() + "/tls";
  const IdentityParts here = read_identity(tls, "");
  if (!here.has_certificates) return false;
  if (!here.read && here.read.error().is(Reason::kServiceUnavailable)) return here.read.error();  // It is locked.
  if (!here.read)
    return internal_error("cannot tell whether this server's keys belong to the snapshot's cluster: " +
                          here.read.error().message + ". To replace them with the snapshot's keys, rename " + tls);
  if (const std::string named(trim(attached_text(attached, backup::kIdentityFile))); !named.empty())
    return here.certificates == named;
  // Earlier versions attached no identity until the server had written its file.
  const std::string identity = TRY(identity_in_store(draft));
  return identity.empty() || here.certificates.empty() || here.certificates == identity;
}

// Why some value of `draft` cannot be decrypted; "" if all can.
Result<std::string> decryption_failure(const std::string& draft, const crypt::Keyring& ring) {
  std::string failure;
  TRY(store::read_store(draft, [&](std::string_view key, int64_t, std::string_view value) -> Status {
    if (!failure.empty() || !crypt::Keyring::is_sealed(value)) return {};
    if (const auto text = ring.unseal(key, value); !text) failure = text.error().message;
    return {};
  }));
  return failure;
}

crypt::Keyring keyring_in(const std::string& text) { return crypt::Keyring::parse(text).value_or(crypt::Keyring()); }

// `own` still decides which key new values are encrypted with.
crypt::Keyring with_keys_of(const crypt::Keyring& own, const crypt::Keyring& other) {
  if (own.rules().empty()) return other;
  std::vector<crypt::Rule> rules = own.rules();
  std::vector<crypt::Key>& keys = rules[0].keys;
  for (const crypt::Rule& rule : other.rules())
    for (const crypt::Key& key : rule.keys)
      if (std::ranges::count(keys, key.name, &crypt::Key::name) == 0) keys.push_back(key);
  return crypt::Keyring(std::move(rules));
}

// Empty if the file is missing or damaged. Later snapshots may need the keys in one that is only unreadable.
Result<std::string> own_encryption_keys(const Layout& layout) {
  const Result<std::string> text = read_replaceable_secret(encryption_file(layout));
  if (text || text.error().is(Reason::kServiceUnavailable)) return text;  // The latter means that it is locked.
  return internal_error(text.error().message + ". To use only the snapshot's encryption keys, delete that file");
}

// Adds the snapshot's encryption keys to the server's if those cannot decrypt it.
Status complete_encryption_keys(const ClusterOptions& options, const Layout& layout, const std::string& draft,
                                const Files& attached, RestoredKeys& keys) {
  const std::string given = options.encryption_provider_config;
  std::string text = attached_text(keys.files, kKeysFile);
  if (!given.empty()) text = os::read_file(given, 1 << 20).value_or("");
  else if (text.empty() && !keys.replaces_all) text = TRY(own_encryption_keys(layout));
  const crypt::Keyring own = keyring_in(text);
  std::string failure = TRY(decryption_failure(draft, own));
  if (!failure.empty() && given.empty() && !attached_text(attached, kKeysFile).empty()) {
    const Files decrypted = TRY(decrypt_attached(options, layout, attached));
    const crypt::Keyring merged = with_keys_of(own, keyring_in(attached_text(decrypted, kKeysFile)));
    std::erase_if(keys.files, [](auto& file) { return file.name == kKeysFile; });
    keys.files.push_back({kKeysFile, 0600, merged.text()});
    failure = TRY(decryption_failure(draft, merged));
  }
  if (!failure.empty())
    LOG_WARN("snapshot", "the server will start only if its encryption-provider-config has this key: " << failure);
  return {};
}

}  // namespace

Result<Files> decrypt_attached(const ClusterOptions& options, const Layout& layout, Files files) {
  if (std::ranges::none_of(files, is_sealed)) return files;
  Result<Files> open = unseal_files(files, "");
  for (const std::string& passphrase : {options.snapshots.passphrase, options.snapshots.bucket_passphrase})
    if (auto opened = passphrase.empty() ? open : unseal_files(files, passphrase)) return opened;
  for (const std::string& secret : snapshot_secrets(layout, options.token)) {
    if (open) break;
    open = unseal_files(files, secret);
    // Earlier versions have left it out.
    if (open && attached_text(*open, "token").empty()) open->push_back({"token", 0600, secret + "\n"});
  }
  return open;
}

Result<RestoredKeys> choose_restored_keys(const ClusterOptions& options, const Layout& layout, const std::string& draft,
                                          const Files& attached, bool replace_all) {
  RestoredKeys keys;
  const Result<bool> has_own = has_keys_of_snapshot(layout, draft, attached);
  if (!attached_text(attached, "tls/server-ca.crt").empty()) {
    const bool was_rotated = !attached_text(attached, "tls/rotations.json").empty();
    keys.replaces_all =
        replace_all || !TRY(has_own) ||
        (was_rotated && has_later_cas(layout, decrypt_attached(options, layout, attached).value_or(Files())));
  } else if (!has_own.value_or(true)) {
    LOG_WARN("snapshot",
             "the snapshot holds no keys, and this server has none for its cluster: restore server/tls from a backup");
  }
  if (keys.replaces_all) {
    keys.files = TRY(decrypt_attached(options, layout, attached));
    std::erase_if(keys.files, [](auto& file) { return !is_cluster_key(file.name); });
    if (const Status whole = check_cluster_keys(keys.files); !whole)
      LOG_WARN("snapshot", "the keys in this snapshot are incomplete: " << whole.error().message);
  } else if (!keys_missing_here(layout, attached).empty()) {
    keys.files = keys_missing_here(layout, TRY(decrypt_attached(options, layout, attached)));
  }
  TRY(complete_encryption_keys(options, layout, draft, attached, keys));
  return keys;
}

}  // namespace skerry::app
