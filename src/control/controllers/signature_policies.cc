#include "control/controllers/signature_policies.h"

#include <algorithm>
#include <atomic>
#include <string>

#include "kube/api/signature_policies.h"
#include "kube/api/view.h"
#include "kube/client/controller.h"

namespace skerry::controllers {
namespace {

namespace signing = api::signature_policies;

// Returns null if there is none.
Result<Json> read_signature_marker(client::Client& client) {
  const auto stored = client.get(api::kServices, signing::kMarkerNamespace, signing::kMarkerName);
  if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
  return stored ? (*stored)->json() : Json();
}

// A pod may wait for the revision of a policy that was deleted before any leader published it.
Result<int64_t> revision_awaited_by_pods(client::Client& client) {
  api::Options pending;
  pending.field_selector = "status.phase=Pending";
  const api::List pods = TRY(client.list(api::kPods, "", pending));
  int64_t awaited = 0;
  for (const api::ObjectPtr& pod : pods.items)
    if (api::annotations_in(*pod).contains(signing::kRevisionAnnotation))
      awaited = std::max(awaited, signing::annotated_revision(pod->json()));
  return std::min<int64_t>(awaited, pods.revision);
}

// The marker was read before the policies are, so a conflict keeps an older list from replacing a newer one.
// `seen_revision` may be that of a policy which was deleted before it was published.
Status write_signature_marker(client::Client& client, Json marker, int64_t seen_revision) {
  const api::List policies = TRY(client.list(signing::gvr(), ""));
  const std::string specs = json::dump(signing::specs_by_name(policies.items));
  const int64_t published = signing::annotated_revision(marker);
  const int64_t needed = std::max(seen_revision, signing::newest_revision(policies.items));
  if (published >= needed && json::str(marker, {"metadata", "annotations", signing::kSpecsAnnotation}) == specs)
    return {};
  const bool exists = !marker.is_null();
  Json& annotations = marker["metadata"]["annotations"];
  annotations[signing::kSpecsAnnotation] = specs;
  annotations[signing::kRevisionAnnotation] = std::to_string(std::max<int64_t>({published, needed, policies.revision}));
  if (exists) {
    TRY(client.update(api::kServices, signing::kMarkerNamespace, std::move(marker)));
    return {};
  }
  marker["metadata"]["name"] = signing::kMarkerName;
  marker["spec"]["clusterIP"] = "None";
  TRY(client.create(api::kServices, signing::kMarkerNamespace, std::move(marker)));
  return {};
}

class SignaturePolicyPublisher final : public client::AddOn, client::Reconciler {
 public:
  explicit SignaturePolicyPublisher(client::AddOnContext& context)
      : client_(context.client), queue_("image-signatures", *this, context.executor) {
    context.caches.of(signing::gvr()).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
      if (after) seen_revision_ = std::max<int64_t>(seen_revision_, after->meta().revision);
      queue_.enqueue(signing::kMarkerName);
    });
    context.caches.of(api::kServices).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (signing::is_marker(after ? *after : *before)) queue_.enqueue(signing::kMarkerName);
    });
  }

  void start() override {
    queue_.enqueue(signing::kMarkerName);
    queue_.start();
  }
  void stop() override { queue_.stop(); }

 private:
  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    Json marker = TRY(read_signature_marker(client_));
    const int64_t awaited = has_published_ ? 0 : TRY(revision_awaited_by_pods(client_));
    TRY(write_signature_marker(client_, std::move(marker), std::max<int64_t>(awaited, seen_revision_)));
    has_published_ = true;
    return client::Outcome{};
  }

  client::Client& client_;
  std::atomic<int64_t> seen_revision_{0};  // Only the handler of the policies writes it.
  bool has_published_ = false;
  client::Controller queue_;
};

}  // namespace

Result<std::unique_ptr<client::AddOn>> make_signature_policy_publisher(client::AddOnContext& context) {
  return std::unique_ptr<client::AddOn>(std::make_unique<SignaturePolicyPublisher>(context));
}

Status refresh_signature_policy_marker(client::Client& client) {
  Json marker = TRY(read_signature_marker(client));
  const int64_t awaited = TRY(revision_awaited_by_pods(client));
  if (marker.is_null() && awaited == 0) return {};
  const Status written = write_signature_marker(client, std::move(marker), awaited);
  return written || written.error().is(Reason::kConflict) ? Status() : written;
}

}  // namespace skerry::controllers
