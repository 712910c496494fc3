#include "control/controllers/signing_controller.h"

#include "control/controllers/object_util.h"
#include "control/controllers/signing_plan.h"
#include "kube/api/node.h"
#include "kube/auth/key_proof.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

const api::Gvr kSigningRequests{"certificates.k8s.io", "v1", "certificatesigningrequests"};
const api::Gvr kAccessReviews{"authorization.k8s.io", "v1", "subjectaccessreviews"};

Result<auth::SigningRequest> asked_in(const Json& request) {
  return auth::SigningRequest::parse(base64_decode(json::str(request, {"spec", "request"})).value_or(""));
}

}  // namespace

SigningController::SigningController(Context& context, const auth::Pki& pki)
    : Part(context, "certificatesigningrequest"), pki_(pki) {
  enqueue_all_of(kSigningRequests);
}

Result<Outcome> SigningController::reconcile(const Key& key) {
  const api::ObjectPtr object = cache(kSigningRequests).get(key);
  if (!object || object->meta().deleting) {
    ages_.forget(key);
    return Outcome{};
  }
  const Json request = object->json();
  std::chrono::seconds left{0};
  if (const auto stay = stay_of(request)) {
    const auto since = parse_rfc3339(stay->since);
    const int64_t age = since ? ages_.now_beside(key, stay->since, clock()) -
                                    std::chrono::floor<seconds>(since->time_since_epoch()).count()
                              : 0;
    left = stay->length - seconds(age);
    if (left <= seconds(0)) {
      api::Options options;
      options.precondition_uid = object->meta().uid;
      TRY(ignore_not_found(client().remove(kSigningRequests, "", key, options)));
      return Outcome{};
    }
  }
  switch (next_signing_step(request)) {
    case SigningStep::kAskApproval:
      TRY(approve(request));
      break;
    case SigningStep::kSign:
      TRY(sign(request));
      break;
    case SigningStep::kNone:
      break;
  }
  return Outcome{left};
}

Status SigningController::approve(const Json& request) {
  const auto asked = asked_in(request);
  if (!asked) return {};  // of an older version, which did not look; somebody may deny it
  for (const auto& way : kubelet_approvals(request, *asked)) {
    if (!TRY(may(json::find(request, "spec"), way.subresource))) continue;
    auto done = client().update(kSigningRequests, "", with_decision(request, "Approved", "AutoApproved", way.message),
                                "approval");
    return done ? Status() : ignore_not_found(done.error());
  }
  return {};
}

Status SigningController::sign(const Json& request) {
  const Json& spec = json::find(request, "spec");
  const Json& wanted = json::find(spec, "expirationSeconds");
  const auto life = wanted.is_number_integer() ? std::optional(wanted.get<int64_t>()) : std::nullopt;
  auto certificate = [&]() -> Result<std::string> {
    const auth::SigningRequest asked = TRY(asked_in(request));
    const std::string claim = TRY(claim_to_name(spec, asked.common_name));
    return pki_.sign(json::str(spec, "signerName"), asked, json::strings(json::find(spec, "usages")), life, claim,
                     clock());
  }();
  Json answered = request;
  if (certificate) answered["status"]["certificate"] = base64_encode(*certificate);
  else if (certificate.error().is(Reason::kBadRequest))
    answered = with_decision(request, "Failed", "SignerValidationFailure", certificate.error().message);
  else return certificate.error();
  auto done = client().update_status(kSigningRequests, "", std::move(answered));
  return done ? Status() : ignore_not_found(done.error());
}

Result<bool> SigningController::may(const Json& spec, const std::string& subresource) {
  Json review = {{"resourceAttributes",
                  {{"group", kSigningRequests.group},
                   {"resource", kSigningRequests.resource},
                   {"verb", "create"},
                   {"subresource", subresource}}},
                 {"user", json::str(spec, "username")}};
  for (const char* key : {"uid", "groups", "extra"})
    if (auto it = spec.find(key); it != spec.end()) review[key] = *it;
  auto answer = TRY(client().create(
      kAccessReviews, "",
      {{"apiVersion", kAccessReviews.api_version()}, {"kind", "SubjectAccessReview"}, {"spec", std::move(review)}}));
  return json::boolean(answer->json(), {"status", "allowed"});
}

// A node's name may have gone to another machine since it was asked for: who asked for himself gets no more than he
// had. Nothing where no machine has the name; then the certificate opens nothing, either.
Result<std::string> SigningController::claim_to_name(const Json& spec, const std::string& user) {
  const std::string_view node = api::node_of_user(user);
  if (node.empty()) return std::string();
  auto claim = client().get(api::kSecrets, "kube-system", auth::claim_secret(node));
  // Else a copy of its disk could go on from one certificate to the next.
  if (claim && json::str((*claim)->json(), {"metadata", "annotations", auth::kNodeKeySealedAnnotation}) == "true")
    return Error(Reason::kBadRequest, "a TPM seals the key of this node, which gets certificates by that alone");
  if (!claim && !claim.error().is(Reason::kNotFound)) return claim.error();
  if (const std::string own = json::str(spec, "uid"); json::str(spec, "username") == user && !own.empty()) return own;
  return claim ? (*claim)->meta().uid : std::string();
}

}  // namespace skerry::controllers
