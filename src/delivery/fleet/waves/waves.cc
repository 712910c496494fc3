#include "delivery/fleet/waves/waves.h"

#include <algorithm>
#include <map>
#include <utility>

#include "delivery/fleet/waves/windows.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

// A site that is asked to retry has this long to report that it has begun. Older sites never do.
constexpr seconds kTimeToBeginRetry{30};
// A site's health timeout starts again when it comes back online, but its wave waits only this many timeouts in all.
constexpr int kHealthTimeoutsPerWave = 3;

// An order that has nothing to do with how sites are named, and is the same for every commit and on every machine.
uint64_t lot_of(std::string_view name) {
  uint64_t lot = 0;
  for (unsigned char c : name) {
    lot = (lot ^ c) * 0x9e3779b97f4a7c15;
    lot ^= lot >> 29;
  }
  return lot;
}

bool cannot_be_rendered(const WaveSite& site) { return site.wanted.empty() && !site.fault.empty(); }

// It is kept with the stop, since a site that has returned no longer says it.
std::string name_and_complaint(const WaveSite& site) {
  if (cannot_be_rendered(site)) return site.name + " (the commit cannot be rendered for it)";
  return site.complaint.empty() ? site.name : site.name + " (" + site.complaint + ")";
}

// An empty list of applications means that the site has not named them.
bool are_all_among(const std::vector<std::string>& names, const std::vector<std::string>& known) {
  return !names.empty() &&
         std::ranges::all_of(names, [&](const std::string& name) { return std::ranges::count(known, name) > 0; });
}

// Whether the commit cannot be the reason why a site is unhealthy.
bool is_excused(const WaveSite& site) {
  const Offer& offer = site.offer;
  if (site.excused || (offer.was_unhealthy && offer.failed_before.empty())) return true;
  if (site.health == SiteHealth::kUnhealthy) return are_all_among(site.failed, offer.failed_before);
  return offer.was_unhealthy || (!site.omits_applications && are_all_among(site.progressing, offer.progressing_before));
}

// A failure that is excused says nothing about the applications that the site is still updating.
bool awaits_result(const WaveSite& site) {
  return site.health == SiteHealth::kProgressing ||
         (is_excused(site) && (!site.progressing.empty() || site.omits_applications));
}

// Where a site stands with what the newest commit gives it.
enum class Standing {
  kAwaited,  // its wave cannot go on without it
  kHealthy,
  kUnhealthy,
  kExcused,  // unhealthy, but not because of the commit
  kAbsent,   // not waited for any longer
  kSilent,   // took it, and has not been heard of since
};

// The sites of the current wave. `begun` and `unhealthy` include those of earlier waves.
struct WaveTally {
  size_t begun = 0;
  std::vector<const WaveSite*> unhealthy{}, silent{};
  size_t awaited = 0;
  size_t trying = 0;  // awaited, and has taken the commit
  size_t healthy = 0;
  size_t passed = 0;   // healthy or excused
  size_t watched = 0;  // passed, and online
  size_t declined = 0;
};

class WavePlanner {
 public:
  WavePlanner(const RolloutPolicy& policy, const WaveState& state, std::span<const WaveSite> sites, bool paused,
              WallTime now)
      : policy_(policy),
        sites_(sites),
        paused_(paused),
        now_(std::chrono::floor<seconds>(now)),
        plan_{.state = state, .time = now_} {}

  WavePlan plan(const std::string& revision) {
    if (std::exchange(state_.retry_asked, false)) state_.retried = now_;
    // The round may have ended after the snapshot, so sites must not take a rollback for a part of it.
    if (std::exchange(state_.was_restored, false)) {
      renew_round_id();
      state_.restored_revision = state_.revision;
    }
    if (state_.revision != revision) begin(revision);
    state_.wave = std::min(state_.wave, policy_.waves.size() - 1);
    assign_waves();
    while (state_.phase == WavePhase::kProgressing && may_leave_wave()) leave_wave();
    for (size_t i = 0; i < sites_.size(); ++i) {
      auto offer = state_.phase == WavePhase::kStopped ? way_back(sites_[i]) : way_forward(i);
      if (!offer) offer = retry(sites_[i]);
      if (auto noted = with_cause_noted(sites_[i], offer ? *offer : sites_[i].offer)) offer = std::move(noted);
      count(i, offer ? *offer : sites_[i].offer);
      if (offer) plan_.offers.emplace_back(i, std::move(*offer));
    }
    if (!plan_.offers.empty() && state_.phase == WavePhase::kProgressing) wake_at(now_ + policy_.health_timeout);
    plan_.message = message();
    plan_.remarks = sites_behind() + waves_without_sites();
    return std::move(plan_);
  }

 private:
  void renew_round_id() {
    state_.round_id = std::max(state_.round_id + 1, std::chrono::floor<seconds>(now_).time_since_epoch().count());
  }

  void begin(const std::string& revision) {
    if (state_.phase == WavePhase::kComplete) {
      ++state_.round;
      renew_round_id();
    }
    state_.revision = revision;
    if (revision != state_.restored_revision) state_.restored_revision.clear();
    state_.phase = WavePhase::kProgressing;
    state_.why_stopped.clear();
    begin_wave(0);
  }

  void begin_wave(size_t wave) {
    state_.wave = wave;
    state_.wave_began = now_;
    state_.soak_began.reset();
  }

  void leave_wave() {
    if (state_.wave + 1 < policy_.waves.size()) return begin_wave(state_.wave + 1);
    state_.phase = WavePhase::kComplete;
    state_.complete_revision = state_.revision;
    if (state_.restored_revision.empty()) state_.completed = now_;
    state_.soak_began.reset();
  }

  bool was_moved(const WaveSite& site) const { return site.offer.round == state_.round; }
  // What it had when the last commit had gone through.
  const std::string& settled(const WaveSite& site) const {
    return was_moved(site) ? site.offer.before : site.offer.content;
  }

  // One for which the commit cannot be rendered has its place in a wave, too, and fails there. But if it has never had
  // anything, that is not this commit's doing.
  bool is_concerned(const WaveSite& site) const {
    return (!site.wanted.empty() || cannot_be_rendered(site)) && site.wanted != settled(site);
  }

  void assign_waves() {
    std::vector<std::pair<uint64_t, size_t>> changing;
    for (size_t i = 0; i < sites_.size(); ++i)
      if (is_concerned(sites_[i])) changing.emplace_back(lot_of(sites_[i].name), i);
    std::sort(changing.begin(), changing.end());
    plan_.wave_of.assign(sites_.size(), kNoWave);
    for (const Wave& wave : policy_.waves) {
      const bool last = &wave == &policy_.waves.back();
      size_t taken = 0;
      std::vector<size_t> free;
      for (const auto& [lot, i] : changing) {
        if (!last && !wave.sites.matches(sites_[i].labels)) continue;
        if (plan_.wave_of[i] == kNoWave) free.push_back(i);
        else ++taken;
      }
      const size_t share = ((taken + free.size()) * static_cast<size_t>(last ? 100 : wave.percent) + 99) / 100;
      for (size_t k = 0; taken + k < share; ++k) plan_.wave_of[free[k]] = static_cast<int>(plan_.waves.size());
      plan_.waves.push_back({.name = wave.name});
    }
  }

  void wake_at(WallTime time) { plan_.again = std::min(plan_.again.value_or(time), time); }
  bool is_before(WallTime deadline) {
    if (now_ < deadline && state_.phase == WavePhase::kProgressing) wake_at(std::chrono::ceil<seconds>(deadline));
    return now_ < deadline;
  }

  // The time of the retry is rounded down to a second.
  bool has_failed_before_retry(const WaveSite& site) const {
    return state_.retried != WallTime() && site.health == SiteHealth::kUnhealthy &&
           site.since < state_.retried + seconds(1);
  }

  Standing standing(const WaveSite& site) {
    if (cannot_be_rendered(site)) return Standing::kUnhealthy;
    const bool offered = site.offer.content == site.wanted;
    if (offered && site.taken == site.wanted) {
      if (site.health == SiteHealth::kHealthy) return Standing::kHealthy;
      if (has_failed_before_retry(site) && is_before(state_.retried + kTimeToBeginRetry)) return Standing::kAwaited;
      if (awaits_result(site)) {
        const WallTime began = std::max(site.offer.at, state_.wave_began);
        if (is_before(site.since + policy_.health_timeout))
          return is_before(began + kHealthTimeoutsPerWave * policy_.health_timeout) ? Standing::kAwaited
                                                                                    : Standing::kAbsent;
        if (!site.online) return Standing::kSilent;
        if (site.not_now || site.waits) return Standing::kAbsent;  // it may not retry yet
      }
      return is_excused(site) ? Standing::kExcused : Standing::kUnhealthy;
    }
    if (!site.online || site.not_now)
      return is_before(state_.wave_began + policy_.absent_timeout) ? Standing::kAwaited : Standing::kAbsent;
    // Its window is still to come, or it is fetching.
    return !offered || is_before(site.offer.at + policy_.health_timeout) ? Standing::kAwaited : Standing::kAbsent;
  }

  void stop(const std::vector<const WaveSite*>& causes, const std::string& what) {
    const size_t all = causes.size();
    std::vector<std::string> names{name_and_complaint(*causes.front())};
    for (size_t i = 1; i < std::min<size_t>(all, 3); ++i) names.push_back(causes[i]->name);
    state_.phase = WavePhase::kStopped;
    state_.why_stopped = std::to_string(all) + what + ": " + join(names, ", ") + (all > 3 ? ", ..." : "");
  }

  bool has_later_sites() const {
    return std::ranges::any_of(plan_.wave_of, [&](int wave) { return std::cmp_greater(wave, state_.wave); });
  }

  // Whether an absent site has had the chance to take the commit.
  static bool has_declined(const WaveSite& site) {
    if (site.not_now) return false;
    const bool has_objected = site.waits || !site.complaint.empty();
    return site.online || (has_objected && site.offer.content == site.wanted && site.seen >= site.offer.at);
  }

  WaveTally tally_sites() {
    const int current = static_cast<int>(state_.wave);
    WaveTally tally;
    for (size_t i = 0; i < sites_.size(); ++i) {
      if (plan_.wave_of[i] == kNoWave || plan_.wave_of[i] > current) continue;
      const WaveSite& site = sites_[i];
      const Standing is = standing(site);
      ++tally.begun;
      if (is == Standing::kUnhealthy) tally.unhealthy.push_back(&site);
      if (plan_.wave_of[i] < current) continue;
      if (is == Standing::kSilent) tally.silent.push_back(&site);
      const bool has_passed = is == Standing::kHealthy || is == Standing::kExcused;
      tally.awaited += is == Standing::kAwaited;
      tally.trying += is == Standing::kAwaited && site.taken == site.wanted;
      tally.healthy += is == Standing::kHealthy;
      tally.passed += has_passed;
      tally.watched += has_passed && site.online;
      tally.declined += is == Standing::kAbsent && has_declined(site);
    }
    return tally;
  }

  size_t allowed_unhealthy(const WaveTally& tally) const {
    const auto bound = static_cast<size_t>(policy_.max_unhealthy);
    return policy_.max_unhealthy_is_percent ? tally.begun * bound / 100 : bound;
  }

  void stop_if_harmful(const WaveTally& tally) {
    const size_t allowed = allowed_unhealthy(tally);
    if (tally.unhealthy.size() > allowed)
      stop(tally.unhealthy, " of " + std::to_string(tally.begun) + " sites turned unhealthy (the limit is " +
                                std::to_string(allowed) + ")");
    else if (tally.awaited == 0 && tally.healthy == 0 && tally.silent.size() > allowed)
      stop(tally.silent, " of its sites became unreachable after receiving the commit, and none is healthy");
  }

  // Stops the roll-out if it has done harm.
  bool may_leave_wave() {
    const WaveTally tally = tally_sites();
    stop_if_harmful(tally);
    if (state_.phase == WavePhase::kStopped || paused_) return false;
    // The commit may be why its sites have gone offline since they were healthy, or why they refuse it.
    const bool lacks_evidence = tally.watched == 0 && tally.passed + tally.declined > 0 && has_later_sites();
    if (lacks_evidence && tally.awaited == 0)
      waits_for_ = tally.passed > 0 ? "one of them to be online again" : "one of them to be healthy with the commit";
    if (!state_.soak_began) {
      if (tally.awaited > 0 || lacks_evidence) return false;
      if (tally.passed == 0) return true;  // there is nothing to watch
      state_.soak_began = now_;
    }
    // Sites that come back meanwhile do not begin the soak anew: in a large fleet some always do.
    return !is_before(*state_.soak_began + policy_.waves[state_.wave].soak) && !lacks_evidence &&
           tally.unhealthy.size() + tally.trying <= allowed_unhealthy(tally);
  }

  bool may_change_now(const WaveSite& site) {
    if (site.not_now) return false;
    const auto is_its = [&](const MaintenanceWindow& window) { return window.sites.matches(site.labels); };
    if (site.offer.content.empty() || std::none_of(policy_.windows.begin(), policy_.windows.end(), is_its)) return true;
    if (!site.online) return false;  // it would take the offer whenever it comes back
    const auto [zone, is_new] = zones_.try_emplace(site.time_zone);
    if (is_new && !site.time_zone.empty()) zone->second = TimeZone::find(site.time_zone).value_or(TimeZone());
    const auto until = closed_until(policy_.windows, site.labels, zone->second, now_);
    if (until) wake_at(*until);
    return !until;
  }

  // Waits for no window and no pause; "not now" holds as long as the site runs well.
  static bool may_return_now(const WaveSite& site) {
    return !site.not_now || site.taken != site.offer.content || site.health == SiteHealth::kUnhealthy;
  }

  void stamp(Offer& offer, const WaveSite& site) const {
    const bool may_be_ahead = !state_.restored_revision.empty() && site.live_revision != state_.restored_revision;
    offer.backdated = may_be_ahead ? std::optional(std::max(offer.made(), state_.completed)) : std::nullopt;
    offer.at = now_;
    offer.round_id = state_.round_id;
  }

  std::optional<Offer> way_back(const WaveSite& site) const {
    if (!policy_.returns || settled(site).empty() || settled(site) == site.offer.content || !may_return_now(site))
      return std::nullopt;
    Offer offer = site.offer;
    offer.content = offer.before;
    offer.revision = offer.before_revision;
    offer.follows_site = false;
    offer.unchanged_by.clear();
    stamp(offer, site);
    return offer;
  }

  // Whether the newest commit has given the site this content. Another content is then due to a change of the site.
  bool matches_commit(const Offer& offer) const {
    return offer.revision == state_.revision || offer.unchanged_by == state_.revision;
  }

  // Stores what tells a later rollback from a change of the site. Only a site that has moved in this round needs that.
  std::optional<Offer> with_cause_noted(const WaveSite& site, const Offer& offer) const {
    if (!was_moved(site) || offer.before.empty() || offer.before == offer.content) return std::nullopt;
    const bool is_unchanged = site.wanted == offer.content && !matches_commit(offer);
    const bool follows_site = site.wanted == offer.before && (offer.follows_site || matches_commit(offer));
    if (!is_unchanged && follows_site == offer.follows_site) return std::nullopt;
    Offer noted = offer;
    if (is_unchanged) noted.unchanged_by = state_.revision;
    noted.follows_site = follows_site;
    return noted;
  }

  std::optional<Offer> way_forward(size_t i) {
    const WaveSite& site = sites_[i];
    if (site.wanted.empty() || site.wanted == site.offer.content || paused_) return std::nullopt;
    const bool progressing = state_.phase == WavePhase::kProgressing;
    if (progressing && plan_.wave_of[i] > static_cast<int>(state_.wave)) return std::nullopt;
    const bool goes_back = plan_.wave_of[i] == kNoWave;
    Offer offer = site.offer;
    offer.follows_site = goes_back && (offer.follows_site || matches_commit(offer));
    offer.unchanged_by.clear();
    if (!(goes_back && !offer.follows_site ? may_return_now(site) : may_change_now(site))) return std::nullopt;
    if (!was_moved(site)) {
      offer.before = offer.content;
      offer.before_revision = offer.revision;
      offer.before_at = offer.made();
      offer.round = state_.round;
      offer.was_unhealthy = site.health == SiteHealth::kUnhealthy;
      offer.failed_before = site.failed;
      offer.progressing_before = site.progressing;
    }
    offer.content = site.wanted;
    offer.revision = state_.revision;
    stamp(offer, site);
    return offer;
  }

  // A site that still has the commit gets no new tree that would make it try again.
  std::optional<Offer> retry(const WaveSite& site) const {
    if (!has_failed_before_retry(site) || site.offer.retried == state_.retried || site.taken != site.offer.content)
      return std::nullopt;
    Offer offer = site.offer;
    offer.retried = state_.retried;
    return offer;
  }

  void count(size_t i, const Offer& offer) {
    if (plan_.wave_of[i] == kNoWave) return;
    const WaveSite& site = sites_[i];
    WaveCount& wave = plan_.waves[static_cast<size_t>(plan_.wave_of[i])];
    const Standing is = standing(site);
    const bool unhealthy = is == Standing::kUnhealthy || is == Standing::kExcused;
    ++wave.sites;
    wave.offered += offer.content == site.wanted;
    wave.healthy += is == Standing::kHealthy;
    wave.unhealthy += unhealthy;
    wave.left_out += cannot_be_rendered(site);
    wave.absent += is != Standing::kHealthy && !unhealthy && (!site.online || site.not_now);
  }

  std::string sites_behind() const {
    if (state_.phase != WavePhase::kComplete) return "";
    int behind = 0;
    for (const WaveCount& one : plan_.waves) behind += one.sites - one.healthy - one.unhealthy;
    return behind > 0 ? "; sites that have yet to update: " + std::to_string(behind) : "";
  }

  std::string message() const {
    const WaveCount& wave = plan_.waves[state_.wave];
    if (state_.phase == WavePhase::kStopped)
      return "stopped in wave " + wave.name + ": " + state_.why_stopped +
             (policy_.returns ? "; sites roll back to their previous revision" : "");
    std::string text = paused_ ? "paused; " : "";
    if (state_.phase == WavePhase::kComplete) return text + "complete";
    text += "wave " + wave.name + ": " + std::to_string(wave.healthy) + " of " + std::to_string(wave.sites) +
            " sites are healthy";
    if (wave.absent > 0) text += ", " + std::to_string(wave.absent) + " offline or in use";
    if (!paused_ && wave.sites > wave.offered + wave.absent + wave.left_out)
      text += ", some wait for their maintenance window";
    if (!waits_for_.empty()) text += "; waiting for " + waits_for_;
    else if (state_.soak_began)
      text += "; soaking until " + format_rfc3339(*state_.soak_began + policy_.waves[state_.wave].soak);
    return text;
  }

  // Most often a mistyped label.
  std::string waves_without_sites() const {
    std::string text;
    for (const Wave& wave : policy_.waves) {
      const auto is_in_it = [&](const WaveSite& site) { return wave.sites.matches(site.labels); };
      if (!sites_.empty() && std::ranges::none_of(sites_, is_in_it))
        text += "; wave " + wave.name + " is skipped: no site that takes part has " + wave.sites.to_string();
    }
    return text;
  }

  const RolloutPolicy& policy_;
  const std::span<const WaveSite> sites_;
  const bool paused_;
  const WallTime now_;  // whole seconds, as they are stored
  WavePlan plan_;
  WaveState& state_ = plan_.state;
  std::map<std::string, TimeZone> zones_;
  std::string waits_for_;
};

}  // namespace

WavePlan plan_waves(const RolloutPolicy& policy, const WaveState& state, const std::string& revision,
                    std::span<const WaveSite> sites, bool paused, WallTime now) {
  return WavePlanner(policy, state, sites, paused, now).plan(revision);
}

}  // namespace skerry::fleet
