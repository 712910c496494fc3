// plan_waves(): which sites are to be offered what, now. Pure; some milliseconds for 10,000 sites.
//
// The hub calls it when something has changed and at `again`. It stores the new state first, then the offers; after a
// crash between any two writes the next call makes up for the rest. A "content" is whatever names all that a site is to
// run, and stays the same over commits that change nothing for it: the digest of its tree.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "delivery/fleet/waves/policy.h"

namespace skerry::fleet {

// What a site gets when it asks. Stored for each site; the trees of `content` and `before` must be kept.
struct Offer {
  std::string content{}, revision{};        // "": nothing yet
  std::string before{}, before_revision{};  // to which it returns
  int64_t round = 0;                        // WaveState::round when `before` was noted
  bool was_unhealthy = false;               // with `before`, too: that is not held against the commit
  WallTime at{};
  // The applications that had failed then. Only these are excused; if none are named, all are.
  std::vector<std::string> failed_before{};
  // Those that were still progressing then. They are excused for not finishing, but not for failing.
  std::vector<std::string> progressing_before{};
  WallTime retried{};          // when the site was last asked to retry what has failed
  std::string unchanged_by{};  // the newest later commit of the round that has left `content` as it is
  bool follows_site = false;   // It goes back to `before` because the site has changed, for example its labels.
  WallTime before_at{};        // made() of the offer of `before`
  int64_t round_id = 0;        // WaveState::round_id at `at`; 0 from an older release
  // Of a commit from a snapshot: a time before that snapshot. A site refuses an order that is older than what it runs.
  std::optional<WallTime> backdated{};

  WallTime made() const { return backdated.value_or(at); }
  bool is_rollback() const { return content == before && !follows_site; }

  bool operator==(const Offer&) const = default;
  Json to_json() const;
  static Offer from_json(const Json& stored);
};

enum class SiteHealth { kProgressing, kHealthy, kUnhealthy };

struct WaveSite {
  std::string name{};
  api::Labels labels{};
  std::string time_zone{};  // "Europe/Berlin"; "" or unknown: UTC
  std::string wanted{};     // its content by the newest commit; "": there is none, so it keeps what it has
  std::string fault{};      // why nothing can be rendered for it
  Offer offer{};
  // As it last reported.
  std::string taken{};  // the content that it last tried to run, also if it has gone back by itself (kUnhealthy)
  SiteHealth health = SiteHealth::kProgressing;
  std::string complaint{};  // why it is not healthy: one short line
  WallTime since{};         // when one of those two last changed, by the hub's clock
  bool online = false;
  bool not_now = false;
  bool waits = false;                      // for its maintenance window or a confirmation
  std::vector<std::string> failed{};       // its degraded applications; empty if it has not named them all
  bool excused = false;                    // it is unhealthy because one of its nodes is down
  std::vector<std::string> progressing{};  // the progressing applications that it has named
  bool omits_applications = false;         // more are degraded or progressing than its report has room for
  WallTime seen{};                         // when it last reported, or was last heard before it went offline
  std::string live_revision{};             // that of `taken`; empty unless it has reported since the hub started
};

enum class WavePhase { kComplete, kProgressing, kStopped };

// Stored once for the fleet. To try a stopped commit again, clear `revision`.
struct WaveState {
  std::string revision{};
  std::string complete_revision{};  // the last that went through: what to offer a new site while another is on its way
  WavePhase phase = WavePhase::kComplete;
  int64_t round = 0;  // commits that follow each other without one going through are one round
  size_t wave = 0;
  WallTime wave_began{};
  std::optional<WallTime> soak_began{};
  std::string why_stopped{};
  WallTime retried{};        // when an administrator last asked for a retry
  bool retry_asked = false;  // since the last plan; not stored
  // What sites know the round by. Unlike `round`, it does not repeat after a hub has been restored.
  int64_t round_id = 0;
  WallTime completed{};             // when `complete_revision` went through
  std::string restored_revision{};  // `revision` at a restore, until another begins. Sites may run later ones.
  bool was_restored = false;        // since the last plan; not stored

  bool operator==(const WaveState&) const = default;
  Json to_json() const;
  static WaveState from_json(const Json& stored);
};

struct WaveCount {
  std::string name{};
  int sites = 0, offered = 0, healthy = 0, unhealthy = 0, absent = 0;
  int left_out = 0;  // of the unhealthy: the commit cannot be rendered for them
};

inline constexpr int kNoWave = -1;  // the commit does not change the site

struct WavePlan {
  WaveState state{};
  std::vector<std::pair<size_t, Offer>> offers{};  // those that change, by the site's index
  std::optional<WallTime> again{};
  // To show.
  std::vector<int> wave_of{};  // for each site
  std::vector<WaveCount> waves{};
  std::string message{};
  std::string remarks{};  // They follow the message, and each begins with "; ".
  WallTime time{};        // of the plan
};

// `revision`: the newest commit, of which `policy` and every `wanted` are. While `paused` nothing new is offered.
WavePlan plan_waves(const RolloutPolicy& policy, const WaveState& state, const std::string& revision,
                    std::span<const WaveSite> sites, bool paused, WallTime now);

}  // namespace skerry::fleet
