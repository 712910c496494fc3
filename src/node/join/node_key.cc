#include "node/join/node_key.h"

#include "kube/auth/certificates.h"
#include "kube/auth/key_proof.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/os/checked_file.h"
#include "lib/os/file_cipher.h"
#include "lib/os/files.h"
#include "node/join/tpm.h"

namespace skerry::identity {
namespace {

Status write_key(const std::string& file, const char* field, const std::string& bytes) {
  Json kept;
  kept["version"] = 1;
  kept[field] = base64_encode(bytes);
  return auth::write_secret_file(file, json::dump(kept));
}

Result<NodeKey> read_key(const std::string& file, const std::string& tpm) {
  const Json kept = json::parse_json(TRY(auth::read_secret_file(file))).value_or(Json());
  NodeKey key;
  key.sealed = kept.contains("sealedKey");
  key.secret = base64_decode(json::str(kept, key.sealed ? "sealedKey" : "key")).value_or("");
  if (key.sealed) {
    auto opened = unseal_from_tpm(tpm, key.secret);
    if (!opened)
      return internal_error("it was sealed by a TPM that is missing or was cleared: " + opened.error().message);
    key.secret = std::move(*opened);
  }
  if (key.secret.size() != auth::kNodeKeyBytes) return internal_error("it is damaged");
  return key;
}

Status seal_key(const std::string& file, const std::string& tpm, const std::string& secret) {
  const std::string sealed = TRY(seal_to_tpm(tpm, secret));
  return write_key(file, "sealedKey", sealed);
}

// A new one that a TPM seals is never on the disk in the clear.
Result<NodeKey> keep_key(const std::string& file, const std::string& tpm, Result<NodeKey> found, Random& random) {
  NodeKey key = found ? *found : NodeKey{random.bytes(auth::kNodeKeyBytes), false, ""};
  // The disk key seals it. Sealed again by itself, it would be lost with the TPM although the disk is recovered.
  if (os::cipher_for(file) != nullptr) {
    if (!found) TRY(write_key(file, "key", key.secret));
    key.sealed = !tpm.empty();
    return key;
  }
  if (!key.sealed && os::exists(tpm)) {
    const Status sealed = seal_key(file, tpm, key.secret);
    key.sealed = sealed.has_value();
    if (sealed) LOG_INFO("agent", "this node's key is sealed by " << tpm);
    else LOG_WARN("agent", "this node's key is not sealed by " << tpm << ": " << sealed.error().message);
  }
  if (!found && !key.sealed) TRY(write_key(file, "key", key.secret));
  return key;
}

}  // namespace

Result<NodeKey> NodeKey::open(const std::string& file, const std::string& tpm, Random& random) {
  auto first = read_key(file, tpm);
  if (first || first.error().is(Reason::kNotFound)) return keep_key(file, tpm, std::move(first), random);
  NodeKey second = TRY(keep_key(file + ".next", tpm, read_key(file + ".next", tpm), random));
  second.trouble = "cannot load this node's key " + file + ": " + first.error().message;
  return second;
}

Status NodeKey::promote_second(const std::string& file) {
  TRY(os::write_file_atomic(file + ".old", os::read_file(file).value_or(""), 0600));
  TRY(auth::write_secret_file(file, TRY(auth::read_secret_file(file + ".next"))));
  return os::remove_checked(file + ".next");
}

}  // namespace skerry::identity
