// What the hub derives from the Secret kube-system/skerry-backup-key, which the first call creates.
//
// Any later snapshot of the hub therefore has these values, also for the sites that enroll after it.
#pragma once

#include <string>

#include "kube/client/add_on.h"

namespace skerry::enrollment {

inline constexpr std::string_view kVoucherPrefix = "enrolled-";

// A site's snapshot-passphrase and default s3-passphrase.
Result<std::string> passphrase_of(client::AddOnContext& context, const std::string& site);
// The disk key of the machine that has enrolled with that fingerprint.
Result<std::string> recovery_key_of(client::AddOnContext& context, const std::string& fingerprint);
// The secret of an enrolled site's hub-token. It proves that this hub once gave that key the site's name, and admits
// nobody.
Result<std::string> voucher_of(client::AddOnContext& context, const std::string& site, const std::string& key_hash);

}  // namespace skerry::enrollment
