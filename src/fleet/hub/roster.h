// Roster: all sites of a hub: their records, their connections, and the status of their Sites.
//
// Everything is called with the hub's lock held, but for reconcile() and stop(). Statuses are written by several
// threads at once, so that they share their waits for the disk.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "client/controller.h"
#include "fleet/hub/door.h"
#include "fleet/hub/publisher.h"
#include "fleet/hub/rules_shelf.h"
#include "fleet/hub/site_record.h"

namespace skerry::fleet {

class Roster final : public client::Reconciler {
 public:
  struct Entry : SiteRecord {
    VisitPtr visit;  // the last; null: none since the hub started
    MonoTime talked_until{};
    bool offer_is_stored = true;  // a site hears of none that the hub could forget
    size_t stored = 0;            // a hash of its status
  };

  // `changed`: something that the waves should hear of.
  Roster(client::AddOnContext& context, Mutex& lock, const HubIdentity& identity, Publisher& publisher,
         std::function<void()> changed);
  void stop() { writer_.stop(); }

  Entry* read_site(const std::string& name);  // anew; null: there is none
  void hear(const VisitPtr& visit, const std::vector<Frame>& frames);
  void look_for_silence();
  void sweep_rules() { shelf_.sweep(); }

  // The newest commit, by which every site's `wanted` is rendered.
  Status follow(const std::string& revision);
  const std::string& revision() const { return revision_; }
  const RolloutPolicy& policy() const { return policy_; }
  // False: more is left. It lets go of the lock meanwhile, so it is for the one thread that calls follow().
  bool render_some();
  // Just after a start: sites that were there before have not yet told what happened meanwhile.
  bool awaits_sites() const;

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
  std::optional<SiteProfile> profile_to_render(const std::string& name) const;
  const std::string& revision_for(const Entry& site, const Order& order) const;

  client::Client& client_;
  const Clock& clock_;
  Mutex& lock_;
  const HubIdentity& identity_;
  Publisher& publisher_;
  const std::function<void()> changed_;
  const MonoTime started_ = clock_.mono();

  RulesShelf shelf_;
  std::map<std::string, Entry> sites_;
  std::string revision_;
  RolloutPolicy policy_;
  std::set<std::string> unrendered_;
  client::Controller writer_;
};

// Of that very object, not of a later one with its name.
Status replace_status(client::Client& client, const api::Gvr& gvr, const std::string& name, const std::string& uid,
                      Json status);

}  // namespace skerry::fleet
