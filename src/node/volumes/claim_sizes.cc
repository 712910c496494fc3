#include "node/volumes/claim_sizes.h"

#include "kube/client/server_away.h"
#include "node/volumes/uses.h"

namespace skerry::agent {

Json grown_claim(Json claim, const api::Quantity& size) {
  Json& status = claim["status"];
  if (size <= api::Quantity::from_json(json::find(status, {"capacity", "storage"}))) return claim;
  status["capacity"]["storage"] = size.to_string();
  if (size < api::Quantity::from_json(json::find(status, {"allocatedResources", "storage"}))) return claim;
  status.erase("allocatedResourceStatuses");
  Json others = Json::array();
  for (const Json& condition : json::list_of(status, "conditions")) {
    const std::string type = json::str(condition, "type");
    if (type != "Resizing" && type != "FileSystemResizePending" && !type.ends_with("ResizeError"))
      others.push_back(condition);
  }
  if (others.empty()) status.erase("conditions");
  else status["conditions"] = std::move(others);
  return claim;
}

ClaimSizes::ClaimSizes(client::Client& uplink, Executor& uplink_work)
    : uplink_(uplink), queue_("claim-sizes", *this, uplink_work) {
  queue_.start();
}

void ClaimSizes::tell(const VolumeUse& use) {
  const api::Meta claim = api::parse_meta(use.claim);
  waiting_.lock()->insert_or_assign(claim.uid, Size{claim.ns, claim.name, capacity_of(use)});
  queue_.enqueue(claim.uid);
}

Result<client::Outcome> ClaimSizes::reconcile(const client::Key& uid) {
  auto taken = waiting_.lock()->extract(uid);
  if (!taken) return client::Outcome{};
  const Status sent = send(uid, taken.mapped());
  // Forbidden: no pod here has the claim any more. The node of the next one tells it.
  if (sent || sent.error().is(Reason::kNotFound) || sent.error().is(Reason::kForbidden)) return client::Outcome{};
  waiting_.lock()->insert(std::move(taken));  // unless there is a newer one
  if (client::try_later(sent.error())) return client::Outcome{.requeue_after = seconds(5)};
  return sent.error();
}

Status ClaimSizes::send(const std::string& uid, const Size& size) {
  const api::ObjectPtr claim = TRY(uplink_.get(api::kPersistentVolumeClaims, size.ns, size.name));
  if (claim->meta().uid == uid)
    TRY(uplink_.update_status(api::kPersistentVolumeClaims, size.ns, grown_claim(claim->json(), size.size)));
  return {};
}

}  // namespace skerry::agent
