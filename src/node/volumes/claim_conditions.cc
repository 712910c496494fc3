#include "node/volumes/claim_conditions.h"

#include "kube/api/pod.h"
#include "kube/client/server_away.h"

namespace skerry::agent {
namespace {

std::string condition_key(const Json& claim, const std::string& type) {
  return json::str(claim, {"metadata", "uid"}) + "/" + type;
}

}  // namespace

Json true_condition(const char* type, const char* reason, WallTime since, const std::string& message) {
  Json condition = {
      {"type", type}, {"status", "True"}, {"reason", reason}, {"lastTransitionTime", format_rfc3339(since)}};
  if (!message.empty()) condition["message"] = message;
  return condition;
}

std::optional<WallTime> condition_since(const Json& claim, const char* type, const char* reason) {
  const Json& condition = api::find_condition(claim, type);
  if (json::str(condition, "reason") != reason) return std::nullopt;
  return parse_rfc3339(json::str(condition, "lastTransitionTime"));
}

std::string occurrence_token(WallTime since) { return std::to_string(since.time_since_epoch() / seconds(1)); }

ClaimConditions::ClaimConditions(client::Client& uplink, Executor& uplink_work)
    : uplink_(uplink), queue_("claim-conditions", *this, uplink_work) {
  queue_.start();
}

void ClaimConditions::report(const Json& claim, const std::string& type, const Json& condition) {
  const api::Meta meta = api::parse_meta(claim);
  const std::string key = condition_key(claim, type);
  waiting_.lock()->insert_or_assign(key, Report{meta.ns, meta.name, meta.uid, type, condition});
  queue_.enqueue(key);
}

void ClaimConditions::withdraw(const Json& claim, const std::string& type) {
  waiting_.lock()->erase(condition_key(claim, type));
}

Result<client::Outcome> ClaimConditions::reconcile(const client::Key& key) {
  auto taken = waiting_.lock()->extract(key);
  if (!taken) return client::Outcome{};
  const Status sent = send(taken.mapped());
  // Forbidden: no pod on this node has the claim any more.
  if (sent || sent.error().is(Reason::kNotFound) || sent.error().is(Reason::kForbidden)) return client::Outcome{};
  waiting_.lock()->insert(std::move(taken));  // A newer report stays.
  if (client::try_later(sent.error())) return client::Outcome{.requeue_after = seconds(5)};
  return sent.error();
}

Status ClaimConditions::send(const Report& report) {
  Json claim = TRY(uplink_.get(api::kPersistentVolumeClaims, report.ns, report.name))->json();
  if (json::str(claim, {"metadata", "uid"}) != report.uid ||
      api::find_condition(claim, report.type) == report.condition)
    return {};
  Json conditions = Json::array();
  for (const Json& other : json::list_of(claim["status"], "conditions"))
    if (json::str(other, "type") != report.type) conditions.push_back(other);
  if (!report.condition.is_null()) conditions.push_back(report.condition);
  if (conditions.empty()) claim["status"].erase("conditions");
  else claim["status"]["conditions"] = std::move(conditions);
  TRY(uplink_.update_status(api::kPersistentVolumeClaims, report.ns, std::move(claim)));
  return {};
}

}  // namespace skerry::agent
