// What the hub derives from the Secret kube-system/skerry-backup-key, which the first call creates.
//
// Any later snapshot of the hub therefore has these values, also for the sites that enroll after it. A
// ConfigMap has the key's ID, so that a lost or changed key is an error instead of the source of wrong values.
#pragma once

#include <functional>
#include <string>

#include "kube/client/add_on.h"
#include "kube/client/controller.h"

namespace skerry::enrollment {

inline constexpr std::string_view kVoucherPrefix = "enrolled-";

// An annotation of a Machine, or of a Site that was admitted again: the ID of the key from which it has its passphrase
// and recovery key. It is kUnknownHubKey on a Site that has reported a passphrase which the hub cannot derive.
inline constexpr char kHubKeyAnnotation[] = "skerry.io/backup-key";
inline constexpr char kUnknownHubKey[] = "unknown";

// The member of the hub's welcome that asks for a site's kPassphraseId frame.
inline constexpr char kAsksForPassphraseId[] = "passphraseID";
std::string passphrase_id(const std::string& passphrase);

Result<std::string> hub_key_id(client::AddOnContext& context);
bool has_other_hub_key(const Json& machine, const std::string& key_id);
// Fails if a Machine with that value in its spec has enrolled with another key.
Status check_same_hub_key(client::AddOnContext& context, const char* field, const std::string& value);
// The same for a Site and all its Machines.
Status check_site_has_hub_key(client::AddOnContext& context, const std::string& site);

// A site's snapshot-passphrase and default s3-passphrase.
Result<std::string> passphrase_of(client::AddOnContext& context, const std::string& site);
// The disk key of the machine that has enrolled with that fingerprint.
Result<std::string> recovery_key_of(client::AddOnContext& context, const std::string& fingerprint);
// The secret of an enrolled site's hub-token. It proves that this hub once gave that key the site's name, and admits
// nobody.
Result<std::string> voucher_of(client::AddOnContext& context, const std::string& site, const std::string& key_hash);

// Checks the key regularly. Thread-safe.
class HubKeyMonitor final : private client::Reconciler {
 public:
  // `on_check` gets the ID of the key, or "lost".
  HubKeyMonitor(client::AddOnContext& context, std::function<void(const std::string&)> on_check);
  void start();
  void stop() { controller_.stop(); }

  // Empty unless the key is lost or has changed.
  std::string fault() { return *fault_.lock(); }

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;

  client::AddOnContext& context_;
  const std::function<void(const std::string&)> on_check_;
  Guarded<std::string> fault_;
  client::Controller controller_;
};

}  // namespace skerry::enrollment
