#include "ops/upgrade/follower.h"

#include <signal.h>
#include <unistd.h>

#include "lib/base/version_skew.h"
#include "ops/upgrade/staging.h"
#include "ops/upgrade/turn.h"

namespace skerry::upgrade {
namespace {

bool may_pass(const Error& error) { return error.is(Reason::kServiceUnavailable) || error.is(Reason::kTimeout); }

}  // namespace

Follower::Follower(Machine machine, std::string node, client::ObjectSource& nodes, client::Client& uplink,
                   const Clock& clock, UplinkAllowance allowance)
    : machine_(std::move(machine)),
      node_(std::move(node)),
      nodes_(nodes),
      uplink_(uplink),
      clock_(clock),
      allowance_(std::move(allowance)) {
  nodes.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (!after || after->meta().name != node_ || order_in(after->json()).version.empty()) return;
    controller_.enqueue(node_);
  });
}

void Follower::stop() {
  {
    std::lock_guard l(mutex_);
    stopped_ = true;
    if (releases_) releases_->stop();
  }
  controller_.stop();
}

Result<client::Outcome> Follower::reconcile(const client::Key&) {
  const api::ObjectPtr object = nodes_.get(node_);
  const Json node = object ? object->json() : Json();
  const Order order = order_in(node);
  if (order.version.empty()) return client::Outcome{};
  // Its own report of a failure must not be the reason for the next try.
  if (const MonoTime now = clock_.mono(); now < not_before_)
    return client::Outcome{std::chrono::ceil<milliseconds>(not_before_ - now)};
  if (obey(order, node)) {
    retry_.reset();
    return client::Outcome{};
  }
  const auto pause = std::chrono::ceil<milliseconds>(retry_.next());
  not_before_ = clock_.mono() + pause;
  return client::Outcome{pause};
}

Status Follower::obey(const Order& order, const Json& node) {
  if (const auto record = read_record(machine_.dir); record && (record->id == order.id || !is_over(record->phase)))
    return record->id == order.id ? tell({order.id, std::string(name_of(record->phase)), record->message}, node)
                                  : Error(Reason::kConflict, "another upgrade is under way");
  if (bare_version(order.version) == bare_version(machine_.build))
    return tell({order.id, std::string(name_of(Phase::kDone))}, node);

  os::Fd lock = TRY(lock_upgrades(machine_.dir));
  if (fetched_ != order.id && told_fetching_ != order.id) TRY(tell({order.id, kFetching}, node));
  told_fetching_ = order.id;
  Status done = fetched_ == order.id ? Status() : fetch(order);
  if (done) fetched_ = order.id;
  if (done && !order.go) return tell({order.id, kFetched}, node);
  if (done) {
    // What the mirror has may be of a window that closed while the machine was off.
    if (order_in(TRY(uplink_.get(api::kNodes, "", node_))->json()) != order) return {};
    TRY(check_no_turn(uplink_, clock_.now(), settings_turn_of));
    // Compared with a machine that is down, any version would pass its trial.
    const Health before = machine_.look(machine_.running());
    if (!before.down.empty()) done = Error(Reason::kServiceUnavailable, "waiting for Skerry: " + before.down);
    else if (const auto staged = stage(machine_, order.id, before); !staged) done = staged.error();
  }
  if (done) {
    lock.reset();
    ::kill(::getpid(), SIGHUP);
    return {};
  }
  if (may_pass(done.error())) {
    (void)tell({order.id, kFetching, done.error().message}, node);
    return done;
  }
  (void)write_record(machine_.dir, {.phase = Phase::kFailed,
                                    .id = order.id,
                                    .from = machine_.build,
                                    .to = order.version,
                                    .message = done.error().message});
  return tell({order.id, std::string(name_of(Phase::kFailed)), done.error().message}, node);
}

Status Follower::fetch(const Order& order) {
  // Else whoever may annotate a Node could walk it back to any version with a known hole.
  const std::string wanted = bare_version(order.version);
  if (!is_later_version(wanted, bare_version(machine_.build)) &&
      version_of(previous_of(machine_.executable)).value_or("") != wanted)
    return Error(Reason::kForbidden, "a plan can roll back only to the version that this machine had before");
  const std::shared_ptr<Releases> releases = TRY(open_releases(machine_, allowance_));
  {
    std::lock_guard l(mutex_);
    if (stopped_) return Error(Reason::kServiceUnavailable, "skerry stops");
    releases_ = releases;
  }
  const Status brought = bring(machine_, *releases, order.version);
  std::lock_guard l(mutex_);
  releases_.reset();
  return brought;
}

Status Follower::tell(const Report& report, const Json& node) {
  Json patch = patch_for(report);
  if (json::find(node, {"metadata", "annotations", kReportAnnotation}) ==
      json::find(patch, {"metadata", "annotations", kReportAnnotation}))
    return {};
  TRY(uplink_.patch(api::kNodes, "", node_, api::PatchType::kMerge, std::move(patch)));
  return {};
}

}  // namespace skerry::upgrade
