#include "ops/enrollment/hub_key.h"

#include "delivery/fleet/replication/secret_data.h"
#include "lib/crypto/primitives.h"

namespace skerry::enrollment {
namespace {

Result<std::string> derive_from_hub_key(client::AddOnContext& context, const std::string& purpose) {
  Json secret = TRY(fleet::read_or_new(context.client, api::kSecrets, "skerry-backup-key"));
  if (fleet::secret_value(secret, "key").empty()) {
    fleet::set_secret_value(secret, "key", hex_encode(context.random.bytes(32)));
    TRY(fleet::write_back(context.client, api::kSecrets, secret));
  }
  return hex_encode(crypt::hmac_sha256(fleet::secret_value(secret, "key"), purpose));
}

}  // namespace

Result<std::string> passphrase_of(client::AddOnContext& context, const std::string& site) {
  return derive_from_hub_key(context, "s3-passphrase " + site);
}

Result<std::string> recovery_key_of(client::AddOnContext& context, const std::string& fingerprint) {
  return derive_from_hub_key(context, "recovery-key " + fingerprint);
}

Result<std::string> voucher_of(client::AddOnContext& context, const std::string& site, const std::string& key_hash) {
  return TRY(derive_from_hub_key(context, "voucher " + site + " " + key_hash)).insert(0, kVoucherPrefix);
}

}  // namespace skerry::enrollment
