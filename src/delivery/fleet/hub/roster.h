// Roster: all sites of a hub: their records, their connections, and the status of their Sites.
//
// Everything is called with the hub's lock held, but for reconcile() and stop(). Statuses are written by several
// threads at once, so that they share their waits for the disk.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "delivery/fleet/hub/clone_detector.h"
#include "delivery/fleet/hub/door.h"
#include "delivery/fleet/hub/peer.h"
#include "delivery/fleet/hub/publisher.h"
#include "delivery/fleet/hub/rules_shelf.h"
#include "delivery/fleet/hub/site_record.h"
#include "delivery/fleet/hub/takeover.h"
#include "kube/client/controller.h"
#include "lib/base/backoff.h"

namespace skerry::fleet {

class Roster final : public client::Reconciler {
 public:
  static constexpr seconds kLongestRest{300};

  struct Entry : SiteRecord {
    VisitPtr visit;  // the last; null: none since the hub started
    MonoTime talked_until{};
    CloneDetector clones{};
    bool offer_is_stored = true;     // a site hears of none that the hub could forget
    size_t stored = 0;               // a hash of its status
    bool has_reported = false;       // to this hub, since it started
    bool probes = false;             // It is asked to probe its connection.
    std::string key_ids{};           // of the hub's keys that it trusts; empty for an older version
    seconds heartbeat = kHeartbeat;  // of its last connection, if that is longer than the default

    // It was online when the last hub stopped, and has not reported since.
    bool is_awaited() const { return online && !revoked && !has_reported; }

    // While it is in line for render_queued(): from when on, and which commits it needs beside the newest.
    std::optional<MonoTime> due{};
    std::set<std::string> also_needs{};
    bool is_fetching = false;  // `wanted` is empty until the hub has fetched what the newest commit needs for it.
    // The more often its API changes, the longer it waits for that.
    Backoff rest{seconds(1), kLongestRest};
    MonoTime api_changed{};
  };

  // `changed`: something that the waves should hear of. `queued`: there is work for render_queued().
  Roster(client::AddOnContext& context, Mutex& lock, const HubKeyring& keyring, Publisher& publisher,
         const HubFeatures& features, bool replicates, HubStart start, std::function<void()> changed,
         std::function<void()> queued);
  void stop() { writer_.stop(); }

  Entry* read_site(const std::string& name);                                // anew; null: there is none
  Entry* take_site(const std::string& name, const api::ObjectPtr& object);  // `object` is null if it was deleted
  void hear(const VisitPtr& visit, const std::vector<Frame>& frames);
  void look_for_silence();
  void sweep_rules();

  // What sites of this version are told besides their orders.
  void set_hubs(HubList hubs);
  bool is_replicated() const { return hubs_.count > 1; }
  void set_probes(Entry& site, bool probes);
  // After a step of a rotation. It disconnects sites of older versions if the keys that they trust are `retired`.
  void announce_keys(bool retired);

  // The newest commit, by which every site's `wanted` is rendered.
  Status follow(const std::string& revision);
  const std::string& revision() const { return revision_; }
  const RolloutPolicy& policy() const { return policy_; }
  // These two let go of the lock meanwhile, so they are for the one thread that calls follow().
  // Once through all sites, for a new commit or new labels; the waves wait for it. False: more is left.
  bool render_some();
  // What sites ask for by what they say, in turns; nothing waits for it but they. Gives when to go on; zero: no need.
  milliseconds render_queued();
  // Renders nothing: if that is needed, the site is put in line for it.
  Result<tree::Tree> index_or_queue(Entry& site, const std::string& revision);
  // Just after a start: sites that were there before have not yet told what happened meanwhile.
  bool awaits_sites(const WaveState& state) const;
  // SiteRecord::state(), or kStateUnknown.
  std::string_view state_of(const Entry& site) const;

  std::map<std::string, Entry>& sites() { return sites_; }
  const std::map<std::string, Entry>& sites() const { return sites_; }
  std::string revision_run_by(const Entry& site) const;  // the newest that is known to give its tree
  void set_offer(Entry& site, Offer offer);
  void store(const Entry& site) { writer_.enqueue(site.name); }

  Result<client::Outcome> reconcile(const client::Key& name) override;

 private:
  void welcome(const VisitPtr& visit);
  Status answer(Entry& site, const Frame& frame);
  Status take_news(Entry& site, const Frame& frame);
  void tell(Entry& site);
  void update_hub_faults(Entry& site, MonoTime now);
  void add_hub_list(Json& state) const;
  void add_key_history(Json& state, const Entry& site) const;
  void expire_stored_health();
  void note_new_api(Entry& site);
  void set_due(Entry& site, std::optional<MonoTime> due);
  void take_turn(const std::string& name, MonoTime end);
  void set_wanted(Entry& site, const Result<tree::Tree>& index);
  std::optional<SiteProfile> profile_to_render(const std::string& name) const;
  const std::string& revision_for(const Entry& site, const Order& order) const;

  client::Client& client_;
  const Clock& clock_;
  Mutex& lock_;
  client::ObjectSource& cached_sites_;
  Executor& executor_;
  const HubKeyring& keyring_;
  Publisher& publisher_;
  const HubFeatures& features_;
  const std::function<void()> changed_, queued_;
  const HubStart start_;
  const MonoTime started_ = clock_.mono();
  const std::string term_;  // Tells a site whether it has reconnected to the same leader.
  bool trusts_stored_health_;
  HubList hubs_;

  RulesShelf shelf_;
  std::map<std::string, Entry> sites_;
  std::string revision_;
  RolloutPolicy policy_;
  std::set<std::string> unrendered_;
  std::set<std::pair<MonoTime, std::string>> line_;  // every site that has a `due`
  client::Controller writer_;
};

// Of that very object, not of a later one with its name.
Status replace_status(client::Client& client, const api::Gvr& gvr, const std::string& name, const std::string& uid,
                      Json status);

}  // namespace skerry::fleet
