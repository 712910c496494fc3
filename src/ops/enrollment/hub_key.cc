#include "ops/enrollment/hub_key.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/crypto/primitives.h"
#include "ops/enrollment/places.h"
#include "ops/enrollment/records.h"

namespace skerry::enrollment {
namespace {

constexpr char kHubKeySecret[] = "skerry-backup-key";
constexpr char kHubKeyIdMap[] = "skerry-backup-key-id";
constexpr char kHubKeyFinalizer[] = "skerry.io/backup-key-protection";
constexpr seconds kHubKeyCheckInterval{10};

std::string id_of_hub_key(const Json& secret) {
  return hex_encode(crypt::hmac_sha256(fleet::secret_value(secret, "key"), "id"));
}

// Returns Gone if the key is not the recorded one.
Result<std::string> load_hub_key(client::AddOnContext& context) {
  Json record = TRY(fleet::read_or_new(context.client, api::kConfigMaps, kHubKeyIdMap));
  Json secret = TRY(fleet::read_or_new(context.client, api::kSecrets, kHubKeySecret));
  const bool is_recorded = fleet::is_stored_object(record);
  if (is_recorded && json::str(record, {"data", "id"}) != id_of_hub_key(secret))
    return Error(Reason::kGone, std::string("the Secret kube-system/") + kHubKeySecret +
                                    " is lost or has changed. Restore it, or give up its recovery keys and backup "
                                    "passphrases with `kubectl -n kube-system delete configmap " +
                                    kHubKeyIdMap + "`");
  const Json before = secret;
  if (fleet::secret_value(secret, "key").empty())
    fleet::set_secret_value(secret, "key", hex_encode(context.random.bytes(32)));
  if (Json& finalizers = secret["metadata"]["finalizers"];
      std::count(finalizers.begin(), finalizers.end(), kHubKeyFinalizer) == 0 &&
      !before["metadata"].contains("deletionTimestamp"))
    finalizers.push_back(kHubKeyFinalizer);
  if (secret != before) TRY(fleet::write_back(context.client, api::kSecrets, secret));
  record["data"]["id"] = id_of_hub_key(secret);
  if (!is_recorded) TRY(fleet::write_back(context.client, api::kConfigMaps, record));
  return fleet::secret_value(secret, "key");
}

Result<std::string> derive_from_hub_key(client::AddOnContext& context, const std::string& purpose) {
  return hex_encode(crypt::hmac_sha256(TRY(load_hub_key(context)), purpose));
}

}  // namespace

Result<std::string> hub_key_id(client::AddOnContext& context) { return derive_from_hub_key(context, "id"); }

bool has_other_hub_key(const Json& machine, const std::string& key_id) {
  return json::str(machine, {"metadata", "annotations", kHubKeyAnnotation}, key_id) != key_id;
}

Status check_same_hub_key(client::AddOnContext& context, const char* field, const std::string& value) {
  const std::string id = TRY(hub_key_id(context));
  const api::List machines = TRY(context.client.list(machines_gvr()));
  for (const api::ObjectPtr& object : machines.items)
    if (const Json machine = object->json();
        json::str(machine, {"spec", field}) == value && has_other_hub_key(machine, id))
      return Error(Reason::kGone, object->meta().name + " has enrolled with a backup key that the hub has lost");
  return {};
}

Status check_site_has_hub_key(client::AddOnContext& context, const std::string& site) {
  TRY(check_same_hub_key(context, "site", site));
  if (!has_other_hub_key(TRY(read_object(context.client, fleet::sites_gvr(), site)), TRY(hub_key_id(context))))
    return {};
  return Error(Reason::kGone, site + " has its passphrase from a backup key that the hub has lost");
}

std::string passphrase_id(const std::string& passphrase) {
  return hex_encode(crypt::hmac_sha256(passphrase, "id")).substr(0, 16);
}

Result<std::string> passphrase_of(client::AddOnContext& context, const std::string& site) {
  return derive_from_hub_key(context, "s3-passphrase " + site);
}

Result<std::string> recovery_key_of(client::AddOnContext& context, const std::string& fingerprint) {
  return derive_from_hub_key(context, "recovery-key " + fingerprint);
}

Result<std::string> voucher_of(client::AddOnContext& context, const std::string& site, const std::string& key_hash) {
  return TRY(derive_from_hub_key(context, "voucher " + site + " " + key_hash)).insert(0, kVoucherPrefix);
}

HubKeyMonitor::HubKeyMonitor(client::AddOnContext& context, std::function<void(const std::string&)> on_check)
    : context_(context), on_check_(std::move(on_check)), controller_("hub-key", *this, context.executor) {}

void HubKeyMonitor::start() {
  (void)reconcile(kHubKeySecret);  // The key exists before the first request. The controller retries after an error.
  controller_.start();
  controller_.enqueue(kHubKeySecret);
}

Result<client::Outcome> HubKeyMonitor::reconcile(const client::Key& /*key*/) {
  const Result<std::string> key = hub_key_id(context_);
  if (!key && !key.error().is(Reason::kGone)) return key.error();
  *fault_.lock() = key ? "" : key.error().message;
  on_check_(key.value_or("lost"));
  return client::Outcome{kHubKeyCheckInterval};
}

}  // namespace skerry::enrollment
