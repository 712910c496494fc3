#include "control/controllers/pod_certificates/spiffe_signer.h"

#include "control/controllers/object_util.h"
#include "control/controllers/pod_certificates/trust_bundles.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/view.h"
#include "kube/auth/pod_keys.h"
#include "kube/auth/spiffe.h"
#include "kube/client/controller.h"
#include "lib/base/log.h"

namespace skerry::controllers {
namespace {

// The keys of requests have a slash.
constexpr const char* kSpiffeCaKey = "ca";

class SpiffeSigner final : public client::AddOn, client::Reconciler {
 public:
  SpiffeSigner(client::AddOnContext& context, std::string trust_domain)
      : client_(context.client),
        clock_(context.clock),
        trust_domain_(std::move(trust_domain)),
        requests_(context.caches.of(api::pod_certificates::kRequests)),
        queue_("spiffe", *this, context.executor, 2) {
    requests_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
      if (after && names_spiffe_signer(*after)) queue_.enqueue(after->key());
    });
    context.caches.of(api::pod_certificates::kTrustBundles).add_handler([this](auto&, auto&) {
      queue_.enqueue(kSpiffeCaKey);
    });
  }

  void start() override { queue_.start(); }
  void stop() override { queue_.stop(); }

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (key == kSpiffeCaKey) {
      const auto cas = publish_spiffe_cas(client_, trust_domain_, clock_.now());
      const bool is_invalid = !cas && cas.error().is(Reason::kInvalid);
      if (!std::exchange(has_invalid_ca_, is_invalid) && is_invalid) LOG_ERROR("spiffe", cas.error().message);
      if (is_invalid) return client::Outcome{seconds(5)};  // Nothing watches the Secret.
      if (!cas) return cas.error();
      return client::Outcome{std::chrono::hours(1)};  // The clock may be set at any time.
    }
    const api::ObjectPtr object = requests_.get(key);
    if (!object || !names_spiffe_signer(*object)) return client::Outcome{};
    Json request = object->json();
    if (!api::pod_certificates::decision_of(request).is_null()) return client::Outcome{};
    request["status"] = TRY(decide(object->meta().ns, json::find(request, "spec")));
    const auto written = client_.update_status(requests_.gvr(), object->meta().ns, std::move(request));
    if (!written) TRY(ignore_not_found(written.error()));
    return client::Outcome{};
  }

  // Returns the request's status.
  Result<Json> decide(const std::string& ns, const Json& spec) {
    const auto pod = client_.get(api::kPods, ns, json::str(spec, "podName"));
    if (!pod) TRY(ignore_not_found(pod.error()));
    if (const Denial denial = svid_denial(spec, pod ? (*pod)->json() : Json()); !denial.reason.empty())
      return status_with("Denied", denial.reason, denial.message);
    const auto cas = publish_spiffe_cas(client_, trust_domain_, clock_.now());
    if (!cas && cas.error().is(Reason::kInvalid)) {
      queue_.enqueue(kSpiffeCaKey);
      return status_with("Failed", "InvalidCA", cas.error().message);
    }
    if (!cas) return cas.error();

    const SvidTimes times = svid_times(clock_.now(), seconds(json::integer(spec, "maxExpirationSeconds")));
    api::FieldErrors checked_by_admission;
    const auth::Svid svid{
        .id = "spiffe://" + trust_domain_ + "/ns/" + ns + "/sa/" + json::str(spec, "serviceAccountName"),
        .public_key = auth::requested_public_key(spec, checked_by_admission),
        .not_before = times.not_before,
        .not_after = times.not_after};
    const auto chain = auth::sign_svid(spiffe_ca_for(*cas, times.not_after).pair, svid);
    if (!chain) return status_with("Failed", "InvalidCA", chain.error().message);
    Json status = status_with("Issued", "Issued", "The certificate identifies " + svid.id);
    status["certificateChain"] = *chain;
    status["notBefore"] = format_rfc3339(times.not_before);
    status["beginRefreshAt"] = format_rfc3339(times.begin_refresh_at);
    status["notAfter"] = format_rfc3339(times.not_after);
    return status;
  }

  Json status_with(std::string_view type, std::string_view reason, std::string_view message) const {
    Json status;
    set_condition(status["conditions"], type, "True", reason, message, format_rfc3339(clock_.now()));
    return status;
  }

  client::Client& client_;
  const Clock& clock_;
  const std::string trust_domain_;
  client::Cache& requests_;
  bool has_invalid_ca_ = false;  // Only the reconcile of the CA uses it.
  client::Controller queue_;
};

}  // namespace

bool names_spiffe_signer(const api::Object& object) {
  return api::untyped_view(object).member("spec").member("signerName").as<std::string>() ==
         api::pod_certificates::kSpiffeSigner;
}

Result<std::unique_ptr<client::AddOn>> make_spiffe_signer(client::AddOnContext& context, std::string trust_domain) {
  return std::unique_ptr<client::AddOn>(std::make_unique<SpiffeSigner>(context, std::move(trust_domain)));
}

}  // namespace skerry::controllers
