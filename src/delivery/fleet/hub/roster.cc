#include "delivery/fleet/hub/roster.h"

#include "delivery/fleet/plan/facts.h"
#include "delivery/fleet/protocol/report.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/gzip.h"

namespace skerry::fleet {
namespace {

constexpr size_t kStatusWriters = 6;
constexpr size_t kLongestRevision = 64, kLongestOfferFault = 380;
constexpr int kBeatsMissed = 3;
constexpr milliseconds kRenderSlice{100};  // then the hub looks for a newer commit, or stops
constexpr milliseconds kFetchPoll{500};
// Each piece of news may be a write: a site has one every few seconds, and two hundred at once.
constexpr seconds kNewsCost{3}, kNewsCredit{600};

size_t hash_of_status(const Json& status) { return std::hash<std::string>()(json::dump(status)); }

std::string_view api_of(const SiteProfile& site) { return site.rules ? site.rules->api_digest : std::string_view(); }

// A site of an older version would skip the frame, but pay for it.
void send_hub_state(const Roster::Entry& site, const Json& state) {
  if (site.visit && !site.visit->key_ids.empty() && !state.is_null())
    site.visit->send(FrameType::kHubState, json::dump(state));
}

}  // namespace

Status replace_status(client::Client& client, const api::Gvr& gvr, const std::string& name, const std::string& uid,
                      Json status) {
  const api::ObjectPtr stored = TRY(client.get(gvr, "", name));
  if (stored->meta().uid != uid) return Error(Reason::kNotFound, name + " was replaced by another site of that name");
  Json object = stored->json();
  if (object["status"] == status) return {};
  object["status"] = std::move(status);
  TRY(client.update_status(gvr, "", std::move(object)));
  return {};
}

Roster::Roster(client::AddOnContext& context, Mutex& lock, const HubKeyring& keyring, Publisher& publisher,
               const HubFeatures& features, bool replicates, HubStart start, std::function<void()> changed,
               std::function<void()> queued)
    : client_(context.client),
      clock_(context.clock),
      lock_(lock),
      cached_sites_(context.caches.of(sites_gvr())),
      executor_(context.executor),
      keyring_(keyring),
      publisher_(publisher),
      features_(features),
      changed_(std::move(changed)),
      queued_(std::move(queued)),
      start_(start),
      term_(hex_encode(context.random.bytes(4))),
      trusts_stored_health_(stored_health_lifetime(start) > seconds(0)),
      shelf_(context.server_dir + "/hub/rules", replicates ? &context.client : nullptr),
      writer_("sites", *this, context.executor, kStatusWriters) {
  writer_.start();
}

Roster::Entry* Roster::read_site(const std::string& name) {
  const auto object = client_.get(sites_gvr(), "", name);
  if (object || object.error().is(Reason::kNotFound)) return take_site(name, object.value_or(nullptr));
  return take_site(name, cached_sites_.get(name));  // An election does not mean that it was deleted.
}

Roster::Entry* Roster::take_site(const std::string& name, const api::ObjectPtr& object) {
  const auto known = sites_.find(name);
  if (known != sites_.end() && (!object || object->meta().uid != known->second.uid)) {
    if (known->second.visit) known->second.visit->refuse("site " + name + " was deleted");
    set_due(known->second, std::nullopt);
    sites_.erase(known);
  }
  changed_();
  if (!object) return nullptr;

  const Json value = object->json();
  const auto [place, is_new] = sites_.try_emplace(name);
  Entry& site = place->second;
  if (is_new || site.revoked || site.labels != object->meta().labels) unrendered_.insert(name);
  site.take_spec(object->meta(), json::find(value, "spec"));
  if (is_new) {
    const Json& status = json::find(value, "status");
    site.take_status(status);
    site.rules = shelf_.find(json::str(status, {"facts", "rules"}));
    site.key_ids = json::str(status, {"facts", "hubKeys"});
    site.heartbeat = std::clamp(seconds(json::integer(status, {"facts", "heartbeat"})), kHeartbeat, kLongestHeartbeat);
    site.stored = hash_of_status(status);
  }
  if (site.visit && (site.revoked || site.key_hash != site.visit->key_hash)) {
    std::exchange(site.visit, nullptr)->refuse("site " + name + " is revoked");
    site.online = false;
  }
  // One that has just registered reports in a moment.
  if (!site.report.empty() || site.key_hash.empty() || site.revoked) store(site);
  tell(site);
  return &site;
}

void Roster::welcome(const VisitPtr& visit) {
  const auto known = sites_.find(visit->occasion.site);
  const auto fits = [&](const Entry& site) { return !site.revoked && site.key_hash == visit->key_hash; };
  Entry* site = known != sites_.end() && fits(known->second) ? &known->second : read_site(visit->occasion.site);
  if (site == nullptr || !fits(*site)) return visit->refuse("site " + visit->occasion.site + " is revoked");
  if (site->visit) site->visit->refuse("another connection uses this site's key: check whether its disk was cloned");
  site->visit = visit;
  site->clones.connected(visit->run, visit->address, clock_.mono(), visit->heartbeat);
  Json has;
  has["rules"] = site->rules ? site->rules->digest : "";
  has["room"] = tree::digest_of(site->room);
  if (Json hold = site->hold(); !hold.is_null()) has["hold"] = std::move(hold);
  has.update(site->claims());
  site->heartbeat = std::max(visit->heartbeat, kHeartbeat);
  site->key_ids = visit->key_ids;
  if (!site->key_ids.empty()) {
    add_key_history(has, *site);
    if (is_replicated()) {
      add_hub_list(has);
      has["term"] = term_;
      has["probe"] = site->probes;
    }
  }
  for (const auto& feature : features_) feature->connected(visit, has);
  visit->send(FrameType::kWelcome, json::dump(has));
}

void Roster::add_hub_list(Json& state) const {
  state["addresses"] = is_replicated() ? hubs_.urls : std::vector<std::string>();
  state["replicated"] = is_replicated();
}

void Roster::add_key_history(Json& state, const Entry& site) const {
  const auto identity = keyring_.current();
  if (site.key_ids != identity->trusted().ids()) state["keys"] = key_history_to_json(identity->history);
}

void Roster::set_hubs(HubList hubs) {
  if (std::exchange(hubs_, hubs) == hubs) return;
  Json state;
  add_hub_list(state);
  for (const auto& [name, site] : sites_) send_hub_state(site, state);
  changed_();
}

void Roster::set_probes(Entry& site, bool probes) {
  if (std::exchange(site.probes, probes) != probes) send_hub_state(site, Json{{"probe", probes}});
}

void Roster::announce_keys(bool retired) {
  Json state;
  state["keys"] = key_history_to_json(keyring_.current()->history);
  for (auto& [name, site] : sites_) {
    send_hub_state(site, state);
    if (!retired || !site.visit || !site.visit->key_ids.empty()) continue;
    std::exchange(site.visit, nullptr)->refuse("the hub has retired the keys that this site trusts. Upgrade the site");
    site.online = false;
    store(site);
  }
  changed_();
}

void Roster::sweep_rules() {
  shelf_.sweep();
  std::set<std::string> used;
  for (auto& [name, site] : sites_)
    if (site.rules) used.insert(site.rules->digest);
  executor_.post([this, used = std::move(used)] {
    if (Status removed = shelf_.remove_shared_except(used); !removed)
      LOG_WARN("hub", "cannot remove the unused policies of sites: " << removed.error().message);
  });
}

void Roster::hear(const VisitPtr& visit, const std::vector<Frame>& frames) {
  if (frames.empty()) return welcome(visit);
  const auto site = sites_.find(visit->occasion.site);
  if (site == sites_.end() || site->second.visit != visit) return;
  for (const Frame& frame : frames) {
    if (visit->stream->closed()) return;
    if (Status done = answer(site->second, frame); !done) return visit->refuse(done.error().message);
  }
}

Status Roster::answer(Entry& site, const Frame& frame) {
  for (const auto& feature : features_)
    if (feature->handles(frame.type)) return feature->receive(site.visit, frame);
  if (frame.type != FrameType::kWant) return take_news(site, frame);
  const Want want = TRY(Want::parse(frame.body));
  const Order& order = site.visit->order;
  if (want.order != site.visit->occasion.sequence) return {};
  if (order.tree.empty()) return Error(Reason::kNotFound, "no revision has been offered to this site");
  const std::string chunk = TRY(publisher_.chunk(revision_for(site, order), site.profile(), order.tree, want));
  site.visit->send(FrameType::kChunk, chunk);
  return {};
}

Status Roster::take_news(Entry& site, const Frame& frame) {
  const MonoTime now = clock_.mono();
  if (site.talked_until > now + kNewsCredit) return Error(Reason::kTooManyRequests, "this site reports too often");
  site.talked_until = std::max(site.talked_until, now) + kNewsCost;

  if (frame.type == FrameType::kRules) {
    const auto rules = shelf_.put(TRY(http::gunzip(frame.body, SiteRules::kMaxBytes)));
    if (!rules) {
      LOG_WARN("hub", "cannot store the kinds and policies of site " << site.name << ": "
                                                                     << short_line(rules.error().message));
      return {};
    }
    if (!site.rules || site.rules->api_digest != (*rules)->api_digest) note_new_api(site);
    site.rules = *rules;
  } else if (frame.type == FrameType::kRoom) {
    const std::string room = TRY(http::gunzip(frame.body, PlanFacts::kMaxRoomBytes));
    TRY(json::parse_json(room));
    site.room = room;  // a copy has none of the spare capacity
  } else if (frame.type == FrameType::kTrustedKeys) {
    site.key_ids = valid_key_ids(frame.body);
  } else if (frame.type == FrameType::kReport) {
    if (frame.body.size() > kMaxReportBytes) return Error(Reason::kRequestEntityTooLarge, "a report is too large");
    if (site.report.empty() && !site.due) set_due(site, now);
    const std::string offered = site.offer.content;
    const Json report = TRY(json::parse_json(frame.body));
    site.take_report(report, clock_.now());
    site.live_revision = json::str(report, "revision").substr(0, kLongestRevision);
    if (site.offer.content != offered) site.offer_is_stored = false;
    if (!std::exchange(site.online, true)) site.seen = clock_.now();
    site.visit->reported = site.has_reported = true;
    update_hub_faults(site, now);
    tell(site);
  }
  if (site.visit->reported) store(site);
  changed_();
  return {};
}

void Roster::note_new_api(Entry& site) {
  const MonoTime now = clock_.mono();
  if (now - std::exchange(site.api_changed, now) > 2 * kLongestRest) site.rest.reset();
  set_due(site, now + site.rest.delay());
  site.rest.next();
}

void Roster::set_due(Entry& site, std::optional<MonoTime> due) {
  if (site.due) line_.erase({*site.due, site.name});
  site.due = due;
  if (!due) return site.also_needs.clear();
  line_.emplace(*due, site.name);
  queued_();
}

Result<tree::Tree> Roster::index_or_queue(Entry& site, const std::string& revision) {
  auto index = publisher_.index(revision, site.profile());
  if (!needs_rendering(index)) return index;
  if (revision != revision_) site.also_needs.insert(revision);
  if (!site.due) set_due(site, clock_.mono());
  return index;
}

// The newest commit is at hand, and most often gives the same.
const std::string& Roster::revision_for(const Entry& site, const Order& order) const {
  return order.tree == site.wanted && !site.due && !unrendered_.contains(site.name) ? revision_ : order.revision;
}

std::string Roster::revision_run_by(const Entry& site) const {
  if (site.taken.empty()) return "";
  const Offer& offer = site.offer;
  return revision_for(
      site, {.tree = site.taken, .revision = site.taken == offer.before ? offer.before_revision : offer.revision});
}

void Roster::tell(Entry& site) {
  Visit* visit = site.visit.get();
  if (visit == nullptr || !visit->reported || visit->stream->closed() || !site.offer_is_stored || revision_.empty())
    return;
  Order order = site.order(policy_);
  if (order.tree == visit->order.tree) order.size = visit->order.size;
  std::string fault;
  if (order.size == 0 && !order.tree.empty() && order.tree != site.taken) {
    const auto index = index_or_queue(site, revision_for(site, order));
    if (needs_rendering(index)) return;
    if (!index) {
      fault = short_line(index.error().message, kLongestOfferFault) + ". The site runs " +
              (site.live_revision.empty() ? "no revision" : site.live_revision) + ". Push a commit to continue";
      order = order.returns ? Order{.made = order.made, .returns = true, .round = order.round} : Order();
    } else if (index->digest() != order.tree) {
      // Its labels or its API have changed since. It gets that commit as what it is now, but not while `wanted` is
      // out of date: the waves would offer that again.
      if (site.due && !site.is_fetching) return;
      Offer mended = site.offer;
      if (mended.before == mended.content) mended.before = index->digest();
      mended.content = index->digest();
      return set_offer(site, std::move(mended));
    } else {
      order.size = index->listing().size();
    }
  }
  if (std::exchange(site.offer_fault, fault) != fault) {
    store(site);
    changed_();
  }
  if (visit->occasion.sequence > 0 && order.to_json() == visit->order.to_json()) return;
  ++visit->occasion.sequence;
  const auto token = sign_order(order, visit->occasion, keyring_.current()->key.get());
  if (!token) return visit->refuse(token.error().message);
  visit->order = std::move(order);
  visit->send(FrameType::kOrder, *token);
}

void Roster::set_offer(Entry& site, Offer offer) {
  if (offer.content != site.offer.content) site.offer_fault.clear();
  site.offer = std::move(offer);
  site.offer_is_stored = false;
  store(site);
}

void Roster::update_hub_faults(Entry& site, MonoTime now) {
  bool has_changed = site.set_hub_fault("SiteCloned", site.clones.fault(now));
  if (site.visit)
    for (const auto& [reason, message] : std::exchange(site.visit->faults, {}))
      has_changed |= site.set_hub_fault(reason, message);
  if (!has_changed) return;
  store(site);
  changed_();
}

// A connection that ends says nothing yet: most are made again at once, and that is not worth two writes.
void Roster::look_for_silence() {
  expire_stored_health();
  const MonoTime now = clock_.mono();
  for (auto& [name, site] : sites_) {
    update_hub_faults(site, now);
    const auto silence = now - (site.visit ? site.visit->heard.load() : started_);
    if (silence < (site.visit ? kBeatsMissed * site.visit->heartbeat : reconnect_timeout(start_, site.heartbeat)))
      continue;
    const VisitPtr last = std::exchange(site.visit, nullptr);
    if (last) last->stream->abort();
    if (!std::exchange(site.online, false)) continue;
    if (last) site.seen = clock_.now() - silence;
    store(site);
    changed_();
  }
}

void Roster::expire_stored_health() {
  if (!trusts_stored_health_ || clock_.mono() < started_ + stored_health_lifetime(start_)) return;
  trusts_stored_health_ = false;
  for (const auto& [name, site] : sites_)
    if (site.is_awaited()) store(site);
  changed_();
}

std::string_view Roster::state_of(const Entry& site) const {
  const std::string_view state = site.state();
  return state == kSiteHealthy && site.is_awaited() && !trusts_stored_health_ ? kStateUnknown : state;
}

bool Roster::awaits_sites(const WaveState& state) const {
  ReturnedSites returned;
  for (const auto& [name, site] : sites_) {
    const bool is_on_trial = state.phase == WavePhase::kProgressing && site.offer.round == state.round;
    if (!site.online || site.revoked || (start_ == HubStart::kTakeover && !is_on_trial)) continue;
    ++returned.expected;
    if (site.is_awaited()) ++returned.missing;
  }
  return waits_for_sites(start_, returned, std::chrono::floor<milliseconds>(clock_.mono() - started_));
}

Status Roster::follow(const std::string& revision) {
  policy_ = TRY(publisher_.policy(revision));
  revision_ = revision;
  for (const auto& [name, site] : sites_) unrendered_.insert(name);
  return {};
}

std::optional<SiteProfile> Roster::profile_to_render(const std::string& name) const {
  const auto found = sites_.find(name);
  if (found == sites_.end() || !found->second.takes_part()) return std::nullopt;
  return found->second.profile();
}

bool Roster::render_some() {
  const MonoTime end = clock_.mono() + kRenderSlice;
  while (!unrendered_.empty() && clock_.mono() < end) {
    const std::string name = *unrendered_.begin();
    const auto profile = profile_to_render(name);
    if (!profile) {
      unrendered_.erase(name);
      continue;
    }
    const auto index = publisher_.prepare(revision_, *profile, lock_, [] { return true; });
    // Meanwhile it may have gone, or been given other labels. If it has told of another API, it is in line for that.
    const auto now = profile_to_render(name);
    if (!now || now->labels != profile->labels) continue;
    unrendered_.erase(name);
    set_wanted(sites_.at(name), index);
  }
  return unrendered_.empty();
}

milliseconds Roster::render_queued() {
  const MonoTime end = clock_.mono() + kRenderSlice;
  while (!line_.empty()) {
    if (revision_.empty()) return seconds(1);
    if (!unrendered_.empty()) return kRenderSlice;
    const auto [due, name] = *line_.begin();
    const MonoTime now = clock_.mono();
    if (due > now || now >= end) return std::max(std::chrono::ceil<milliseconds>(due - now), milliseconds(1));
    take_turn(name, end);
  }
  return {};
}

// At least one application, and more until `end`. If some are left, the site goes to the back of the line.
void Roster::take_turn(const std::string& name, MonoTime end) {
  const auto profile = profile_to_render(name);
  if (!profile) return set_due(sites_.at(name), std::nullopt);
  bool has_begun = false;
  const auto goes_on = [&] { return !std::exchange(has_begun, true) || clock_.mono() < end; };
  const std::set<std::string> others = sites_.at(name).also_needs;
  const auto index = publisher_.prepare(revision_, *profile, lock_, goes_on);
  bool is_done = !needs_rendering(index) || awaits_fetch(index), other_is_fetching = false;
  for (auto other = others.begin(); is_done && other != others.end(); ++other) {
    const auto prepared = publisher_.prepare(*other, *profile, lock_, goes_on);
    other_is_fetching = other_is_fetching || awaits_fetch(prepared);
    is_done = !needs_rendering(prepared) || awaits_fetch(prepared);
  }

  // Meanwhile it may have gone, or become another; then it keeps the place in the line that it has now.
  const auto now = profile_to_render(name);
  if (!now || now->labels != profile->labels || api_of(*now) != api_of(*profile)) return;
  Entry& site = sites_.at(name);
  if (site.due > clock_.mono()) return;  // another API, and back again
  if (!is_done) return set_due(site, clock_.mono());
  // While it stays in line, it keeps the other commits that it needs.
  set_due(site, other_is_fetching || awaits_fetch(index) ? std::optional(clock_.mono() + kFetchPoll) : std::nullopt);
  set_wanted(site, index);
  changed_();
}

void Roster::set_wanted(Entry& site, const Result<tree::Tree>& index) {
  site.wanted = index ? index->digest() : "";
  site.is_fetching = awaits_fetch(index);
  if (site.is_fetching) {
    if (!site.due) set_due(site, clock_.mono() + kFetchPoll);
    return tell(site);
  }
  const std::string fault = index ? "" : "cannot send revision " + revision_ + " to sites: " + index.error().message;
  if (std::exchange(site.fault, fault) != fault) store(site);
  tell(site);
}

Result<client::Outcome> Roster::reconcile(const client::Key& name) {
  std::unique_lock lock(lock_);
  auto found = sites_.find(name);
  if (found == sites_.end()) return client::Outcome{};
  const Entry was = found->second;
  const bool is_unknown = state_of(was) == kStateUnknown && was.state() == kSiteHealthy;
  lock.unlock();

  if (was.rules) TRY(shelf_.share(*was.rules));
  Json status = was.status();
  if (!was.key_ids.empty()) status["facts"]["hubKeys"] = was.key_ids;
  if (was.heartbeat > kHeartbeat) status["facts"]["heartbeat"] = was.heartbeat.count();
  if (is_unknown) {
    status["state"] = kStateUnknown;
    status["message"] = "it has not reported to this hub yet; it was healthy at " + format_rfc3339(was.seen);
  }
  const size_t hash = hash_of_status(status);
  if (hash != was.stored) {
    const Status written = replace_status(client_, sites_gvr(), name, was.uid, std::move(status));
    if (!written && written.error().is(Reason::kNotFound)) return client::Outcome{};
    TRY(written);
  }

  lock.lock();
  found = sites_.find(name);
  if (found == sites_.end() || found->second.uid != was.uid) return client::Outcome{};
  Entry& site = found->second;
  site.stored = hash;
  if (site.offer == was.offer && !std::exchange(site.offer_is_stored, true)) tell(site);
  return client::Outcome{};
}

}  // namespace skerry::fleet
