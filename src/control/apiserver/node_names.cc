#include "control/apiserver/node_names.h"

#include "kube/api/node.h"
#include "kube/auth/certificates.h"
#include "kube/auth/key_proof.h"
#include "kube/auth/limited_token.h"
#include "kube/auth/pki.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {

Result<std::string> NodeNames::check(const std::string& name, const std::string& password) const {
  auto secret = TRY(client_.get(api::kSecrets, "kube-system", auth::claim_secret(name)));
  auto hash = base64_decode(json::str(secret->json(), {"data", "hash"}));
  const bool sealed = json::str(secret->json(), {"metadata", "annotations", auth::kNodeKeySealedAnnotation}) == "true";
  if (hash && !sealed && auth::is_hash_of(*hash, password)) return secret->meta().uid;
  return Error(Reason::kForbidden, "node password rejected: the name \"" + name +
                                       "\" belongs to another machine; choose another name, " +
                                       "or delete the secret kube-system/" + auth::claim_secret(name));
}

Result<std::string> NodeNames::claim(const std::string& name, const std::string& password,
                                     const std::function<Status()>& is_new) {
  auto known = check(name, password);
  if (known || !known.error().is(Reason::kNotFound)) return known;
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
