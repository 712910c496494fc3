#include "ops/node_settings/follower.h"

#include <sys/eventfd.h>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"
#include "ops/upgrade/turn.h"

namespace skerry::node_settings {

namespace protocol = api::node_settings;

Follower::Follower(Host host, std::string node, client::ObjectSource& nodes, client::Client& uplink, const Clock& clock)
    : host_(std::move(host)),
      node_(std::move(node)),
      nodes_(nodes),
      uplink_(uplink),
      clock_(clock),
      stop_(eventfd(0, EFD_CLOEXEC)) {
  nodes.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (!after || after->meta().name != node_ || protocol::progress_of(after->json()).id.empty()) return;
    controller_.enqueue(node_);
  });
}

void Follower::stop() {
  eventfd_write(stop_.get(), 1);
  controller_.stop();
}

Result<client::Outcome> Follower::reconcile(const client::Key& /*key*/) {
  const api::ObjectPtr node = nodes_.get(node_);
  const Progress progress = protocol::progress_of(node ? node->json() : Json());
  if (progress.id.empty() || is_restarting_ || follow(progress)) return client::Outcome{};
  return client::Outcome{seconds(2)};
}

Status Follower::follow(const Progress& progress) {
  if (const std::optional<Trial> trial = host_.store.trial()) {
    Status continued = continue_trial(progress, *trial);
    if (!continued) (void)host_.store.note_obstacle(trial->version.id, continued.error().message);
    return continued;
  }
  Stored stored = TRY(host_.store.read());
  if (stored.accepted.id == progress.id) {
    if (std::exchange(checked_id_, progress.id) != progress.id) in_effect_ = host_.check_in_effect(stored);
    return in_effect_ ? report(progress, protocol::kDone)
                      : report(progress, protocol::kFailed, in_effect_.error().message);
  }
  if (stored.failed_id == progress.id) return report(progress, protocol::kFailed, stored.failure);
  return begin(progress, std::move(stored));
}

Status Follower::begin(const Progress& progress, Stored stored) {
  if (host_.is_upgrading()) return Error(Reason::kConflict, "an upgrade is in progress");
  const Json order = TRY(read_order(progress.id));
  Version version = stored.accepted;
  version.id = progress.id;
  if (order.contains("settings")) version.settings = json::object_or_empty(order["settings"]);
  if (order.contains("secrets")) version.secrets = json::object_or_empty(order["secrets"]);
  // A refusal is not stored, so that the order is checked again once the machine's own settings are corrected.
  const auto trial = host_.check(stored, version);
  if (!trial) return report(progress, protocol::kFailed, trial.error().message);
  // Another turn may have been given since the order. Once this node has reported its trial, the others wait.
  if (*trial && progress.state != protocol::kTrying)
    TRY(upgrade::check_no_turn(uplink_, clock_.now(), upgrade::upgrade_turn_of));
  if (*trial && progress.state != protocol::kFailed) TRY(report(progress, protocol::kTrying));
  stored.accepted = version;
  const Status saved = *trial ? host_.store.write_trial(**trial) : host_.store.write(stored);
  if (!saved && !host_.store.trial()) {  // The file exists if only its directory could not be synced.
    TRY(report(progress, protocol::kFailed, "it cannot store the settings"));
    return saved.error();  // It is tried again.
  }
  if (!*trial) return report(progress, protocol::kDone);
  LOG_INFO("settings", "restarting to try new settings from the hub; pods keep running");
  is_restarting_ = true;
  host_.restart();
  return {};
}

Status Follower::continue_trial(const Progress& progress, const Trial& trial) {
  if (trial.version.id != progress.id) return Error(Reason::kConflict, "the site has withdrawn the settings");
  if (progress.state != protocol::kPassed) TRY(report(progress, protocol::kTrying));
  if (clock_.mono() < started_ + trial.soak) return Error(Reason::kTimeout, "upgrade-soak has not passed");
  const Json order = TRY(read_order(progress.id));
  TRY(host_.probe(json::find(order, "hub"), stop_.get()));
  if (!progress.may_keep) {
    TRY(report(progress, protocol::kPassed));
    return host_.store.note_obstacle(progress.id, "the node is not Ready, or the site is not connected to its hub");
  }
  TRY(host_.store.keep_trial(progress.id));
  LOG_INFO("settings", "keeping the new settings from the hub");
  return report(progress, protocol::kDone);
}

Result<Json> Follower::read_order(const std::string& id) {
  const api::ObjectPtr secret = TRY(uplink_.get(api::kSecrets, fleet::kSharedNamespace, protocol::order_secret(node_)));
  Json order = TRY(json::parse_json(fleet::secret_value(secret->json(), "order")));
  if (json::str(order, "id") != id) return Error(Reason::kConflict, "the site has withdrawn the settings");
  return order;
}

Status Follower::report(const Progress& progress, const char* state, const std::string& message) {
  const std::string line = fleet::short_line(message, 400);
  if (progress.state == state && progress.message == line) return {};
  const std::string text = progress.id + " " + state + (line.empty() ? "" : " " + line);
  TRY(uplink_.patch(api::kNodes, "", node_, api::PatchType::kMerge,
                    protocol::annotation_patch(protocol::kReportAnnotation, text)));
  return {};
}

}  // namespace skerry::node_settings
