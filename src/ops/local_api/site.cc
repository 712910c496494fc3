// Site: its changes, and the book.
#include "ops/local_api/site.h"

#include <algorithm>

#include "kube/api/on_site.h"
#include "lib/base/log.h"
#include "ops/local_api/endpoints.h"
#include "ops/local_api/keeper.h"
#include "ops/local_api/workloads.h"

namespace skerry::onsite {
namespace {

constexpr milliseconds kServerFollows{1000};  // mostly it has a pod's status by then, and nothing is to be corrected

}  // namespace

Site::Site(agent::OwnParts parts, Executor& work, bool wants_book, Silence silence)
    : parts_(parts),
      wants_book_(wants_book),
      silence_(std::move(silence)),
      book_{api::kConfigMaps, api::on_site::kBookNamespace, api::on_site::book_name(parts.options.node_name)},
      looks_("on-site", *this, work),
      sends_("on-site-changes", *this, parts.uplink_work) {
  parts_.mirror.set_lookup_filter(std::bind_front(&Site::overlaid, this));
  std::lock_guard l(mutex_);
  changes_ = read_changes(parts_.state.get(agent::state_keys::kLocalChanges).value_or(""));
  old_addresses_ = read_old_addresses(parts_.state.get(agent::state_keys::kLocalOldAddresses).value_or(""));
  load_pods();
  keep_needs();
}

void Site::start() {
  loaded_ = true;
  for (const api::Gvr* gvr : {&api::kPods, &api::kServices})
    parts_.mirror.source(*gvr).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { pods_changed(); });
  parts_.mirror.source(api::kEndpointSlices)
      .add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        const std::string& node = parts_.options.node_name;
        if (busy_ || (before && has_endpoint_on(*before, node)) || (after && has_endpoint_on(*after, node)))
          pods_changed();
      });
  parts_.mirror.source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == parts_.options.node_name && wants_book(*node) != wants_book_)
      sends_.enqueue("send");
  });
  on_return_.emplace(parts_.uplink, [this] { sends_.enqueue("send"); });
  tokens_changed("");  // what they refer to was not read yet when they were handed over
  look();
  looks_.start();
  sends_.start();
}

void Site::stop() {
  on_return_.reset();
  looks_.stop();
  sends_.stop();
}

void Site::set_network(network::Forwarder& network) {
  std::lock_guard l(mutex_);
  network_ = &network;
  network_->set_forwards(forwards_of(old_addresses_));
}

void Site::pods_changed() {
  if (busy_) looks_.enqueue("look");
  else if (!look_due_.exchange(true)) looks_.enqueue_after("look", kServerFollows);
}

std::optional<WallTime> Site::silent_since() const {
  return parse_rfc3339(parts_.state.get(agent::state_keys::kLocalOfflineSince).value_or(""));
}

// Written once for each outage.
void Site::keep_house() {
  const auto silence = silence_();
  if (silence.has_value() == silent_since().has_value()) return;
  const WallTime now = parts_.uplink_work.clock().now();
  if (silence)
    parts_.state.put(agent::state_keys::kLocalOfflineSince,
                     format_rfc3339(now - std::chrono::floor<seconds>(*silence)));
  else parts_.state.erase(agent::state_keys::kLocalOfflineSince);
}

Result<client::Outcome> Site::reconcile(const client::Key& key) {
  if (key == "send") return send();
  look();
  return client::Outcome{};
}

client::Outcome Site::send() {
  const api::ObjectPtr node = parts_.mirror.source(api::kNodes).get(parts_.options.node_name);
  const api::ObjectPtr book = parts_.mirror.lookup(book_).value_or(nullptr);
  std::unique_lock l(mutex_);
  const std::string text = write_changes(changes_);
  l.unlock();
  Result<api::ObjectPtr> sent = book;
  Json patch;
  if (node && wants_book(*node) != wants_book_) {  // it was registered otherwise
    patch["metadata"]["annotations"][api::on_site::kWanted] = wants_book_ ? Json("true") : Json();
    sent = parts_.uplink.patch(api::kNodes, "", node->meta().name, api::PatchType::kMerge, std::exchange(patch, {}));
  }
  if (sent && book && json::str(book->json(), {"data", api::on_site::kChanges}) != text) {
    patch["data"][api::on_site::kChanges] = text;
    sent = parts_.uplink.patch(book_.gvr, book_.ns, book_.name, api::PatchType::kMerge, std::move(patch));
  }
  if (sent) return {};
  if (client::try_later(sent.error())) return {seconds(10)};
  LOG_WARN("on-site", "cannot send the local changes to the server: " << sent.error().message);
  return {std::chrono::hours(1)};
}

void Site::save_changes() {
  parts_.state.put(agent::state_keys::kLocalChanges,
                   changes_.empty() ? std::nullopt : std::optional(write_changes(changes_)));
  sends_.enqueue("send");
}

Status Site::take(Change change) {
  const client::Reference object{change.gvr, change.ns, change.name};
  {
    std::lock_guard l(mutex_);
    change.at = format_rfc3339(parts_.uplink_work.clock().now());
    changes_.push_back(std::move(change));
    Status kept =
        Error(Reason::kForbidden, "too many local changes are waiting to be merged (see `skerry local-changes`)");
    if (changes_.size() <= kMostChanges && write_changes(changes_).size() <= api::on_site::kMostBytesOfChanges) {
      save_changes();
      kept = parts_.state.sync();
    }
    if (!kept) {
      changes_.pop_back();
      save_changes();
      return kept;
    }
    LOG_INFO("on-site", "changed in " << object.ns << ": " << object.gvr.resource << "/" << object.name << " by "
                                      << changes_.back().by);
  }
  if (object.gvr == api::kConfigMaps) {
    parts_.mirror.notify(object);
    tokens_changed("");
  }
  look();
  return {};
}

// `touched` gets the ConfigMaps that may look different now.
void Site::read_book(std::vector<client::Reference>& touched) {
  const api::ObjectPtr book = parts_.mirror.lookup(book_).value_or(nullptr);
  if (!book || book == read_) return;
  read_ = book;
  const Json value = book->json();
  if (Json known = known_in(value); json::integer(known, "version") == 1)
    known_ = std::make_shared<Json>(std::move(known));
  const Ledger ledger = Ledger::of(value);
  through_ = ledger.through;
  for (Change& change : changes_) {
    const Change* heard = ledger.find(change);
    change.state = heard != nullptr ? heard->state : State::kUnheard;
    change.why = heard != nullptr ? heard->why : "";
    if (change.gvr == api::kConfigMaps) touched.push_back({change.gvr, change.ns, change.name});
  }
  if (std::erase_if(changes_, [](const Change& change) { return change.is_closed(); }) > 0) save_changes();
  sends_.enqueue("send");
}

// The mirror follows only what pods of the API refer to.
void Site::keep_needs() {
  std::set<client::Reference> needs;
  std::set<std::string> lenders;
  if (wants_book_ || !changes_.empty()) needs.insert(book_);
  const auto add = [&](const Json& pod, const char* whose) {
    needs.merge(agent::references_of(api::kPods, pod));
    lenders.insert(json::str(pod, {whose, "uid"}));
  };
  for (auto& [uid, own] : own_) add(own.pod->json(), agent::kTokensOf);
  for (auto& [uid, workload] : workloads_) add(workload.model, "metadata");
  for (auto& [uid, held] : held_) lenders.insert(uid);
  parts_.tokens.lend(std::move(lenders));
  if (needs == kept_) return;
  kept_ = needs;
  parts_.mirror.keep("on-site", std::move(needs), [this] {
    looks_.enqueue("look");
    if (busy_) tokens_changed("");
  });
}

void Site::keep_old_addresses(const Round& round) {
  std::set<std::string> held;
  for (auto& [uid, how] : held_) held.insert(uid);
  const std::string before = write_old_addresses(old_addresses_);
  old_addresses_ = next_old_addresses(std::move(old_addresses_), round.pods, held, round.running, round.now);
  for (auto& [addresses, old] : old_addresses_)
    if (old.until) looks_.enqueue_after("old-addresses", std::chrono::ceil<milliseconds>(*old.until - round.now));
  const std::string text = write_old_addresses(old_addresses_);
  if (text == before) return;
  parts_.state.put(agent::state_keys::kLocalOldAddresses, old_addresses_.empty() ? std::nullopt : std::optional(text));
  if (network_ != nullptr) network_->set_forwards(forwards_of(old_addresses_));
}

api::ObjectPtr Site::overlaid(const client::Reference& reference, const api::ObjectPtr& object) const {
  if (reference.gvr != api::kConfigMaps || reference == book_) return object;
  std::lock_guard l(mutex_);
  if (std::ranges::none_of(changes_, [&](const Change& change) { return change.uid == object->meta().uid; }))
    return object;
  return api::Object::from_json(with_changes(object->json(), api::kConfigMaps, changes_));
}

void Site::look() {
  std::lock_guard turn(turn_);
  look_due_ = false;
  busy_ = true;  // what changes from here on is looked at again
  Round round;
  round.now = parts_.uplink_work.clock().mono();
  std::vector<client::Reference> touched;
  bool changed = false;
  {
    std::lock_guard l(mutex_);
    round.pods_are_known = parts_.mirror.source(api::kPods).synced();
    round.pods = parts_.mirror.source(api::kPods).all();
    for (Json& pod : parts_.pods.list()) round.running[json::str(pod, {"metadata", "uid"})].swap(pod);
    read_book(touched);
    steer_all(round);
    keep_old_addresses(round);  // before a pod is stopped
    keep_needs();
    changed = !changes_.empty() || !workloads_.empty() || !held_.empty() || !old_addresses_.empty();
  }
  correct_endpoints(round);  // before a pod is stopped
  for (const std::string& key : round.retell) {
    auto [ns, name] = api::split_key(key);
    parts_.mirror.notify({api::kPods, ns, name});
  }
  for (const client::Reference& reference : touched) parts_.mirror.notify(reference);
  if (!touched.empty()) tokens_changed("");
  if (round.again) looks_.enqueue_after("look", seconds(1));
  busy_ = changed || !slices_.empty();
}

void Site::correct_endpoints(Round& round) {
  std::set<std::string>& uids = round.concerned;
  const std::vector<api::ObjectPtr> services = parts_.mirror.copies(api::kServices);
  const std::vector<api::ObjectPtr> received = parts_.mirror.copies(api::kEndpointSlices);
  NodePods own{parts_.options.node_name, {}, {}};
  for (const api::ObjectPtr& object : round.pods) {
    const auto here = round.running.find(object->meta().uid);
    if (here == round.running.end()) own.unstarted.insert(object->meta().uid);
    else own.running.push_back(here->second);
  }
  // Without the list of pods, all that the slices name would count as deleted.
  if (round.pods_are_known) uids.merge(pods_with_stale_endpoints(services, received, own));
  uids.merge(corrected_pods_);  // the server's slices come a moment after its pods
  std::vector<Json> pods;
  for (auto& [uid, pod] : round.running)
    if (uids.contains(uid)) pods.push_back(std::move(pod));
  std::map<std::string, api::ObjectPtr> slices;
  if (!uids.empty()) slices = corrected_slices(services, received, uids, pods);
  corrected_pods_ = slices.empty() ? std::set<std::string>() : uids;
  // First what adds endpoints: no Service is without any in between.
  const std::vector<std::string> before = slices_.keys();
  for (const bool adds : {true, false}) {
    for (auto& [key, slice] : slices)
      if (slice->meta().uid.empty() == adds) slices_.put(key, slice);
    for (const std::string& key : before)
      if (!slices.contains(key) && (key.find(".on-site-") == std::string::npos) == adds) slices_.erase(key);
  }
}

}  // namespace skerry::onsite
