#include "node/agent/machine_claim.h"

#include <algorithm>
#include <utility>

#include "kube/api/node_faults.h"
#include "kube/api/pod.h"
#include "kube/client/server_away.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

namespace faults = api::node_faults;

constexpr milliseconds kClaimAnswerTimeout{30'000}, kClaimPollPeriod{500};
// A holder needs three round trips to answer, and they are assumed to be like this machine's.
constexpr milliseconds kShortestObjectionWait{2000}, kLongestObjectionWait{10'000};
constexpr int kObjectionRoundTrips = 5, kMostFailedUpdates = 4;

std::string claim_annotation(const Json& node, const char* key) {
  return json::str(node, {"metadata", "annotations", key});
}

bool may_get_objection(const Json& node) {
  const Json& ready = api::find_condition(node, "Ready");
  const bool is_gone = json::str(ready, "status") == "Unknown" || json::str(ready, "message") == faults::kShuttingDown;
  return !is_gone || !claim_annotation(node, faults::kMachineClaim).empty();
}

Error disputed_error() { return {Reason::kServiceUnavailable, "another machine may be running as this node"}; }

}  // namespace

Result<api::Response> MachineClaim::send(api::Request request) {
  if (request.verb != api::Verb::kList) TRY(wait_for_objection());
  if (is_excluded()) return disputed_error();
  Result<api::Response> response = uplink_.send(std::move(request));
  if (!response && client::try_later(response.error())) note_failed_request();
  else offline_since_ = MonoTime::max();
  return response;
}

// During a long outage, another machine may become the holder.
void MachineClaim::note_failed_request() {
  const MonoTime now = clock_.mono();
  offline_since_ = std::min(offline_since_.load(), now);
  State acting = State::kActing;
  if (now - offline_since_.load() >= kClaimAnswerTimeout / 2) state_.compare_exchange_strong(acting, State::kWaiting);
}

bool MachineClaim::is_disputed() {
  (void)wait_for_objection();
  return is_excluded();
}

bool MachineClaim::is_settled(const Json& node) const {
  return claim_annotation(node, faults::kMachine) == options_.machine &&
         claim_annotation(node, faults::kMachineClaim).empty();
}

Result<milliseconds> MachineClaim::advance() {
  const MutexLock lock(mutex_);
  return step();
}

std::string MachineClaim::take_rejected() {
  const MutexLock lock(mutex_);
  return std::exchange(rejected_, "");
}

Status MachineClaim::wait_for_objection() {
  if (state_ != State::kWaiting) return {};
  const MonoTime began = clock_.mono();
  const MutexLock lock(mutex_);
  if (failed_at_ > began) return failure_;  // Otherwise the timeouts of all waiting requests would add up.
  while (state_ == State::kWaiting) {
    if (is_shutting_down()) return disputed_error();
    TRY(step());
    if (state_ == State::kWaiting) sleep_for(kClaimPollPeriod);
  }
  return {};
}

Result<milliseconds> MachineClaim::step() {
  if (is_excluded()) return disputed_error();
  const Result<api::ObjectPtr> node = uplink_.get(api::kNodes, "", options_.node);
  if (is_excluded()) return disputed_error();
  if (!node && client::try_later(node.error())) {
    note_outage();
    failed_at_ = clock_.mono();
    return failure_ = node.error();
  }
  offline_since_ = MonoTime::max();
  if (node) {
    Result<milliseconds> acted = act_on((*node)->json());
    failed_updates_ = acted ? 0 : failed_updates_ + 1;
    if (acted) return acted;
    LOG_DEBUG("agent", "cannot claim this node: " << acted.error().message);
    if (failed_updates_ < kMostFailedUpdates) return kClaimPollPeriod;
  }
  // The Node is not registered, or a full datastore or a webhook refuses the claim. The remedy may need this node.
  state_ = State::kActing;
  return kClaimAnswerTimeout / 3;
}

Result<milliseconds> MachineClaim::act_on(const Json& node) {
  const std::string holder = claim_annotation(node, faults::kMachine),
                    claim = claim_annotation(node, faults::kMachineClaim);
  const bool is_new_holder = std::exchange(holder_, holder) != holder;
  const bool is_rejected = !claim_.empty() && claim_annotation(node, faults::kDuplicateMachine) == claim_;
  if (was_interrupted_.exchange(false) || is_new_holder) claim_.clear();
  const bool has_claim = !claim_.empty();

  if (holder == options_.machine) {
    state_ = State::kActing;
    if (!claim.empty()) TRY(reject_claim(node));
    return milliseconds(0);
  }
  if (has_claim && is_rejected) {
    state_ = State::kDuplicate;
    options_.on_duplicate();
    return milliseconds(0);
  }
  if (holder.empty() || (has_claim && claim == claim_ && clock_.mono() >= holds_at_)) {
    state_ = State::kActing;
    TRY(annotate(node, {{faults::kMachine, options_.machine}, {faults::kMachineClaim, nullptr}}));
    holder_ = options_.machine;
    claim_.clear();
    return milliseconds(0);
  }

  const bool is_replaced = has_claim && !claim.empty() && claim != claim_;
  const bool gives_way = is_replaced && options_.is_impaired() && !std::exchange(has_given_way_, true);
  if (is_new_holder || is_rejected || gives_way) {
    state_ = State::kWaiting;
    acts_at_ = MonoTime::max();
  }
  if (!has_claim || claim.empty() || gives_way) TRY(add_claim(node));
  else if (is_replaced) TRY(reject_claim(node));
  if (clock_.mono() >= acts_at_) state_ = State::kActing;
  return std::max(kClaimPollPeriod, std::chrono::ceil<milliseconds>(holds_at_ - clock_.mono()));
}

// It replaces any other claim, which may be of this machine's previous boot.
Status MachineClaim::add_claim(const Json& node) {
  claim_.clear();
  std::string claim = hex_encode(SystemRandom().bytes(8)) + " " + *address_.lock();
  const MonoTime sent = clock_.mono();
  TRY(annotate(node, {{faults::kMachineClaim, claim}}));
  claim_ = std::move(claim);
  const MonoTime now = clock_.mono();
  const milliseconds wait = std::clamp(kObjectionRoundTrips * std::chrono::ceil<milliseconds>(now - sent),
                                       kShortestObjectionWait, kLongestObjectionWait);
  acts_at_ = std::min(acts_at_, may_get_objection(node) ? now + wait : now);  // A flapping link does not prolong it.
  holds_at_ = now + kClaimAnswerTimeout;
  return {};
}

Status MachineClaim::reject_claim(const Json& node) {
  const std::string claim = claim_annotation(node, faults::kMachineClaim);
  const Json own = claim_.empty() ? Json() : Json(claim_);
  TRY(annotate(node, {{faults::kDuplicateMachine, claim}, {faults::kMachineClaim, own}}));
  rejected_ = claim.substr(claim.find(' ') + 1);
  return {};
}

Status MachineClaim::annotate(const Json& node, Json annotations) {
  Json patch;
  patch["metadata"]["annotations"] = std::move(annotations);
  patch["metadata"]["resourceVersion"] = json::str(node, {"metadata", "resourceVersion"});
  TRY(uplink_.patch(api::kNodes, "", options_.node, api::PatchType::kMerge, std::move(patch)));
  return {};
}

}  // namespace skerry::agent
