#include "control/apiserver/node_names.h"

#include "kube/api/node.h"
#include "kube/auth/certificates.h"
#include "kube/auth/k3s_password.h"
#include "kube/auth/key_proof.h"
#include "kube/auth/limited_token.h"
#include "kube/auth/pki.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

Error name_taken(const std::string& name, const std::string& secret) {
  return Error(Reason::kForbidden, "node password rejected: the name \"" + name +
                                       "\" belongs to another machine; choose another name, " +
                                       "or delete the secret kube-system/" + secret);
}

// Succeeds if k3s has not reserved the name, or has reserved it for this password.
Status check_k3s_reservation(client::Client& client, const std::string& name, const std::string& password) {
  const auto secret = client.get(api::kSecrets, "kube-system", auth::k3s_password_secret(name));
  if (!secret) return secret.error().is(Reason::kNotFound) ? Status() : secret.error();
  const std::string text = base64_decode(json::str((*secret)->json(), {"data", "hash"})).value_or("");
  const auto hash = auth::K3sPasswordHash::parse(text);
  if (hash && TRY(hash->matches(password))) return {};
  return name_taken(name, auth::k3s_password_secret(name));
}

// It reads first, because most clusters have no such Secret and a write needs the leader.
Status remove_k3s_reservation(client::Client& client, const std::string& name) {
  const std::string secret = auth::k3s_password_secret(name);
  const auto found = client.get(api::kSecrets, "kube-system", secret);
  const Status removed = found ? client.remove(api::kSecrets, "kube-system", secret) : Status(found.error());
  return removed || removed.error().is(Reason::kNotFound) ? Status() : removed;
}

}  // namespace

Result<std::string> NodeNames::check(const std::string& name, const std::string& password) const {
  auto secret = TRY(client_.get(api::kSecrets, "kube-system", auth::claim_secret(name)));
  auto hash = base64_decode(json::str(secret->json(), {"data", "hash"}));
  const bool sealed = json::str(secret->json(), {"metadata", "annotations", auth::kNodeKeySealedAnnotation}) == "true";
  if (hash && !sealed && auth::is_hash_of(*hash, password)) return secret->meta().uid;
  return name_taken(name, auth::claim_secret(name));
}

Result<std::string> NodeNames::claim(const std::string& name, const std::string& password,
                                     const std::function<Status()>& is_new) {
  auto claimed = check(name, password);
  if (!claimed && claimed.error().is(Reason::kNotFound)) claimed = create_claim(name, password, is_new);
  if (claimed) TRY(remove_k3s_reservation(client_, name));
  return claimed;
}

Result<std::string> NodeNames::create_claim(const std::string& name, const std::string& password,
                                            const std::function<Status()>& is_new) {
  TRY(check_k3s_reservation(client_, name, password));
  if (is_new) TRY(is_new());
  Json secret = {{"apiVersion", "v1"},
                 {"kind", "Secret"},
                 {"metadata", {{"name", auth::claim_secret(name)}}},
                 {"immutable", true},
                 {"data", {{"hash", base64_encode(auth::hash_secret(password, random_))}}}};
  auto created = client_.create(api::kSecrets, "kube-system", std::move(secret));
  if (created) return (*created)->meta().uid;
  if (created.error().is(Reason::kAlreadyExists)) return check(name, password);  // somebody was faster
  return created.error();
}

Status NodeNames::take(const std::string& name, const std::string& password) {
  TRY(remove_k3s_reservation(client_, name));
  auto claimed = claim(name, password);
  if (claimed) return {};
  if (!claimed.error().is(Reason::kForbidden)) return claimed.error();
  LOG_WARN("apiserver", "another machine had joined with the name " << name << "; it is locked out");
  TRY(client_.remove(api::kSecrets, "kube-system", auth::claim_secret(name)));
  TRY(claim(name, password));
  return {};
}

Result<NodeNames::Enrolled> NodeNames::enrolled(const std::string& name) const {
  const auto secret = TRY(client_.get(api::kSecrets, "kube-system", auth::claim_secret(name)));
  const std::string key = json::str(secret->json(), {"metadata", "annotations", auth::kNodeKeyAnnotation});
  return Enrolled{secret->meta().uid, base64_decode(key).value_or("")};
}

Status NodeNames::enrol(const std::string& name, const std::string& claim, const std::string& key, bool sealed) {
  const auto there = TRY(client_.get(api::kSecrets, "kube-system", auth::claim_secret(name)));
  if (there->meta().uid != claim) return Error(Reason::kForbidden, "the name \"" + name + "\" has just been taken");
  Json secret = there->json();
  Json& annotations = secret["metadata"]["annotations"];
  const Json before = annotations;
  if (!key.empty()) annotations[auth::kNodeKeyAnnotation] = base64_encode(key);
  if (sealed) annotations[auth::kNodeKeySealedAnnotation] = "true";
  if (annotations != before) TRY(client_.update(api::kSecrets, "kube-system", std::move(secret)));
  return {};
}

bool is_name_held(const registry::Registry& registry, const http::PeerCertificate& certificate) {
  const std::string_view node = api::node_of_user(certificate.common_name);
  if (node.empty()) return true;
  const auto claim = registry.find(api::kSecrets, "kube-system", auth::claim_secret(node));
  if (!claim) return false;
  if (!certificate.uid.empty()) return claim->meta().uid == certificate.uid;
  const auto claimed = parse_rfc3339(json::str(claim->json(), {"metadata", "creationTimestamp"}));
  return claimed && certificate.not_after - auth::kValidity >= *claimed;
}

}  // namespace skerry::apiserver
