#include "delivery/fleet/hub/hub.h"

#include "delivery/fleet/commits/intake.h"
#include "delivery/fleet/hub/fleet_status.h"
#include "delivery/fleet/hub/key_rotation.h"
#include "delivery/fleet/hub/roster.h"
#include "delivery/fleet/replication/secret_data.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/own/chore.h"
#include "kube/api/pod.h"
#include "kube/client/events.h"
#include "lib/base/log.h"
#include "lib/os/files.h"
#include "lib/os/memory_limit.h"

namespace skerry::fleet {
namespace {

constexpr seconds kSilenceLook{2}, kNotesLook{4}, kHubUpkeep{3600};
constexpr char kQueuedRenderings[] =
    "queued renderings";  // the planner's other key, which takes turns with the fleet's

constexpr char kEndRenderers[] = "end renderers";  // a third key
constexpr seconds kRendererRest{5}, kSlowRendering{1};

ImageMirror* image_mirror_among(const HubFeatures& features) {
  for (const auto& feature : features)
    if (ImageMirror* mirror = feature->image_mirror()) return mirror;
  return nullptr;
}

// A push to a further repository must neither restart a running rollout nor bring back a commit that was stopped.
bool may_take_further_commits(const WaveState& state) {
  return state.phase != WavePhase::kProgressing &&
         commit_of_revision(state.revision) == commit_of_revision(state.complete_revision);
}

bool differs_beyond_status(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  return !before || !after || before->meta().uid != after->meta().uid ||
         before->meta().generation != after->meta().generation || before->meta().labels != after->meta().labels;
}

Hub::Repository repository_of(const Json& fleet) {
  return {api::make_key(gitops::kAdministratorsNamespace, json::str(fleet, {"spec", "source"})),
          json::str(fleet, {"spec", "file"})};
}

HubStart kind_of_start(const HubOptions& options, const std::string& snapshot) {
  if (!snapshot.empty()) return HubStart::kRestore;
  return options.shares_store ? HubStart::kTakeover : HubStart::kRestart;
}

class RunningHub final : public Hub, client::Reconciler {
 public:
  RunningHub(client::AddOnContext& context, gitops::Sources& sources, HubOptions options, HubFeatures features)
      : context_(context),
        sources_(sources),
        options_(std::move(options)),
        snapshot_(os::read_file(restore_note_file(context), 4096).value_or("")),
        replicates_(options_.shares_store || context.client.get(api::kSecrets, kSharedNamespace, kHubIdentitySecret)),
        keyring_(context.client, context.server_dir, options_.shares_store),
        features_(std::move(features)),
        executor_(1, context.clock, "hub"),
        planning_(1, context.clock, "hub-waves"),
        shared_commits_(context.client, "hub"),
        hubs_(context.client, context.prompt, api::kConfigMaps,
              {kSharedNamespace, "", std::string("metadata.name=") + kHubsMap}),
        commits_(context.server_dir + "/hub/commits", replicates_ ? &shared_commits_ : nullptr, &context.client),
        origins_(context.client, sources),
        site_servers_(context.client),
        renderer_(render::Limits::for_memory(os::memory_limit())),
        services_{commits_, &origins_, image_mirror_among(features_), &site_servers_},
        tools_{&context, &renderer_},
        late_fetcher_(tools_),
        publisher_(services_, tools_, &late_fetcher_),
        roster_(
            context, lock_, keyring_, publisher_, features_, replicates_, kind_of_start(options_, snapshot_),
            [this] { plan_soon(); }, [this] { planner_.enqueue(kQueuedRenderings); }),
        events_(context.client, context.executor, "skerry-hub"),
        planner_("fleet", *this, planning_),
        intake_(services_, tools_,
                {[this](bool with_paused) { return profiles(with_paused); }, [this] { return older_commits(); },
                 [this] { planner_.enqueue(kFleetName); }}),
        door_(context, keyring_, options_, features_, [this](const VisitPtr& visit, std::vector<Frame> frames) {
          post([this, visit, frames = std::move(frames)] {
            roster_.hear(visit, frames);
            visit->stream->resume();
          });
        }) {}
  ~RunningHub() override { stop(); }

  Status listen();
  void start() override;
  void stop() override;
  std::string metrics() const override {
    std::string text =
        "# TYPE skerry_hub_connections gauge\nskerry_hub_connections " + std::to_string(door_.connections()) + "\n";
    for (const auto& feature : features_) text += feature->metrics();
    return text;
  }

  Result<Repository> repository() const override {
    return repository_of(TRY(context_.client.get(fleets_gvr(), "", kFleetName))->json());
  }
  std::vector<PlannedSite> planned_sites() const override;
  Result<std::unique_ptr<Layout>> layout_at(const std::string& revision) override;
  Result<std::unique_ptr<Layout>> preview(const source::Snapshot& commit, const std::vector<PlannedSite>& sites,
                                          const std::function<bool()>& goes_on) override;
  Json keys() const override;
  Status rotate_keys() override;
  Status retire_keys(bool force) override;

 private:
  void post(std::function<void()> work);
  void every(seconds period, const std::function<void()>& work);
  void plan_soon();
  Result<client::Outcome> reconcile(const client::Key& key) override;
  Status make_fleet();
  Status offer_commit(const Json& fleet);
  Status follow_intake();
  std::vector<SiteProfile> profiles(bool with_paused) const;
  std::vector<std::shared_ptr<ResolvedCommit>> older_commits() const {
    const std::lock_guard lock(lock_);
    return publisher_.older();
  }
  Result<DeliveryReport> delivery_report(const std::vector<const SiteRecord*>& sites);
  std::string trouble(const Json& fleet) const;
  bool offer_to_newcomer(Roster::Entry& site, const WaveState& state);
  enum class Steps { kAll, kOnlyStop };
  Result<client::Outcome> roll_out(const api::Object& object, const Json& fleet, Steps steps);
  Result<client::Outcome> run_planner(const client::Key& key);
  void stop_rollout_while_rendering();
  Status write_status(const api::Object& object, const Json& before, const Json& status);
  Status write_status_without_plan(const api::Object& object, Json status);
  FleetDoubts doubts() const;
  std::optional<WallTime> ask_for_probes(const WavePlan& plan, const std::vector<Roster::Entry*>& sites);
  Json key_status_of_sites() const;
  void upkeep();
  void collect_notes();
  void follow_declarations(const WaveState& state);

  client::AddOnContext& context_;
  gitops::Sources& sources_;
  const HubOptions options_;
  const std::string snapshot_;  // from which this hub was restored, or empty
  const bool replicates_;       // also on a single hub that was one of several, whose datastore has what it needs
  HubKeyring keyring_;
  const HubFeatures features_;
  Executor executor_, planning_;  // for what sites say; for rendering a commit, and its waves
  std::atomic<bool> may_have_new_commit_{true}, has_started_{false};
  SharedTrees shared_commits_;
  client::Cache hubs_;
  CommitStore commits_;
  HubOrigins origins_;
  SiteServers site_servers_;
  render::IsolatedRenderer renderer_;
  const Commit::Services services_;
  const CommitReader::Tools tools_;
  LateFetcher late_fetcher_;

  mutable Mutex lock_;  // guards all in this group
  Publisher publisher_;
  Roster roster_;
  bool made_fleet_ = false, plan_is_due_ = false;
  bool has_planned_ = false;
  std::optional<MonoTime> planning_since_;  // Other threads see it only while the planner renders.
  Intake::State taken_;                     // `current` is the roster's commit
  std::string not_taken_;                   // why the Source has no commit to offer
  std::vector<std::string> notes_;          // of the features, and the refusals
  std::string declared_revisions_;
  DeclaringCommits declared_;

  client::EventRecorder events_;
  client::Controller planner_;
  Intake intake_;
  Door door_;
};

Status RunningHub::listen() {
  TRY(keyring_.load());
  TRY(door_.listen());
  hubs_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (after) post([this, hubs = HubList::from_config_map(after->json())] { roster_.set_hubs(hubs); });
  });
  context_.caches.of(sites_gvr()).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!differs_beyond_status(before, after)) return;
    const std::string name = (after ? after : before)->meta().name;
    // Until sites connect, nothing is newer than the cache. Reading each again would cost a round trip to a majority.
    if (has_started_) post([this, name] { roster_.read_site(name); });
    else post([this, name, after] { roster_.take_site(name, after); });
  });
  const auto look_again = [this] {
    may_have_new_commit_ = true;
    planner_.enqueue(kFleetName);
  };
  context_.caches.of(fleets_gvr()).add_handler([=](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (differs_beyond_status(before, after)) look_again();
  });
  context_.caches.of(gitops::sources_gvr()).add_handler([=](const api::ObjectPtr&, const api::ObjectPtr&) {
    look_again();
  });
  sources_.on_change([=](const std::string&) { look_again(); });
  return {};
}

void RunningHub::start() {
  has_started_ = true;
  if (options_.slot) options_.slot->set(*this);
  if (options_.shares_store) {
    // Read at once, so that the first sites are not told that this hub is alone.
    if (const auto hubs = context_.client.get(api::kConfigMaps, kSharedNamespace, kHubsMap))
      post([this, list = HubList::from_config_map((*hubs)->json())] { roster_.set_hubs(list); });
    hubs_.start();
  }
  for (const auto& feature : features_) feature->start();
  post([this] {  // after all Sites have been read
    planner_.enqueue(kFleetName);
    planner_.start();
    intake_.start();
    door_.open();
    LOG_INFO("hub", "listening for sites on port " << options_.port);
  });
  every(kSilenceLook, [this] { roster_.look_for_silence(); });
  every(kSilenceLook, [this] { stop_rollout_while_rendering(); });
  every(kNotesLook, [this] { collect_notes(); });
  every(kHubUpkeep, [this] { upkeep(); });
}

void RunningHub::stop() {
  if (has_started_.exchange(false) && options_.slot) options_.slot->clear();
  hubs_.stop();
  roster_.stop();  // first, so that a rendering that is cut off is not stored as the fault of a site
  if (services_.images != nullptr) services_.images->cancel();
  renderer_.stop();
  intake_.stop();
  planner_.stop();
  late_fetcher_.stop();
  executor_.stop();
  planning_.stop();
  for (const auto& feature : features_) feature->stop();
  door_.stop();
  events_.stop();
}

void RunningHub::post(std::function<void()> work) {
  executor_.post([this, work = std::move(work)] {
    const std::lock_guard lock(lock_);
    work();
  });
}

void RunningHub::every(seconds period, const std::function<void()>& work) {
  executor_.post_after(period, [this, period, work] {
    post(work);
    every(period, work);
  });
}

// A plan looks at every site, so a larger fleet gathers its news for longer: a second for ten thousand.
void RunningHub::plan_soon() {
  if (!std::exchange(plan_is_due_, true))
    planner_.enqueue_after(kFleetName, milliseconds(50 + roster_.sites().size() / 10));
}

Status RunningHub::make_fleet() {
  if (options_.file.empty()) return {};
  Json fleet;
  fleet["spec"]["file"] = options_.file;
  return gitops::apply_own(context_.client, fleets_gvr(), "Fleet", kFleetName, std::move(fleet), false);
}

Result<client::Outcome> RunningHub::reconcile(const client::Key& key) {
  const std::lock_guard lock(lock_);
  planning_since_ = context_.clock.mono();
  Result<client::Outcome> outcome = run_planner(key);
  planning_since_.reset();
  return outcome;
}

// A rendering can take a minute. An abort or a failed wave does not wait for that.
void RunningHub::stop_rollout_while_rendering() {
  if (!has_planned_ || !planning_since_ || context_.clock.mono() - *planning_since_ < kSlowRendering) return;
  const auto object = context_.client.get(fleets_gvr(), "", kFleetName);
  if (!object || renderer_.stopped()) return;
  const Json fleet = (*object)->json();
  if (state_asked_for(fleet).revision != roster_.revision()) return;
  (void)roll_out(**object, fleet, Steps::kOnlyStop);  // It is repeated, and the planner reports errors.
}

Result<client::Outcome> RunningHub::run_planner(const client::Key& key) {
  if (key == kEndRenderers) {
    publisher_.rest();
    return client::Outcome{};
  }
  planner_.enqueue_after(kEndRenderers, kRendererRest);
  if (key == kQueuedRenderings) return client::Outcome{roster_.render_queued()};
  plan_is_due_ = false;
  if (!made_fleet_) TRY(make_fleet());
  made_fleet_ = true;
  const auto found = context_.client.get(fleets_gvr(), "", kFleetName);
  if (!found && found.error().is(Reason::kNotFound)) return client::Outcome{};
  const api::ObjectPtr object = TRY(found);
  const Json fleet = object->json();
  const Json& status = json::find(fleet, "status");

  if (!taken_.current) {
    TRY(site_servers_.set_up(!json::str(status, "revision").empty()));
    const auto stored = publisher_.open(json::str(status, "revision"));
    if (stored) intake_.resume(*stored);
    else if (stored.error().is(Reason::kServiceUnavailable)) return stored.error();
  }
  if (may_have_new_commit_.exchange(false)) {
    const Status taken = offer_commit(fleet);
    // A new leader continues with the last commit while its Source fetches for the first time.
    const bool is_fetching =
        !taken && taken.error().is(Reason::kNotFound) && !sources_.current(repository_of(fleet).source);
    not_taken_ = taken || is_fetching ? "" : taken.error().message;
    if (!taken && taken.error().is(Reason::kInternalError)) {  // a full disk
      may_have_new_commit_ = true;
      planner_.enqueue_after(kFleetName, seconds(10));
    }
  }
  const Status followed = follow_intake();
  if (!followed) planner_.enqueue_after(kFleetName, seconds(10));
  if (roster_.revision().empty()) {
    const std::string problem = followed ? trouble(fleet) : followed.error().message;
    const bool is_checking = problem.empty() && (!taken_.pending.empty() || json::str(status, "revision").empty());
    Json failed = status;
    if (is_checking && failed.is_object()) failed.erase("problem");
    failed["state"] = is_checking ? "Progressing" : "Failed";
    failed["message"] = is_checking ? "fetching the repository and what it refers to" : problem;
    TRY(write_status_without_plan(*object, std::move(failed)));
    return client::Outcome{};
  }
  follow_declarations(state_asked_for(fleet));
  if (!roster_.render_some()) return client::Outcome{milliseconds(1)};
  if (renderer_.stopped()) return client::Outcome{};  // Its failures must not stop the rollout.
  // The rollout may have been aborted, paused or stopped during the rendering.
  if (TRY(context_.client.get(fleets_gvr(), "", kFleetName))->meta().revision != object->meta().revision)
    return client::Outcome{milliseconds(1)};
  if (!has_planned_ && roster_.awaits_sites(state_asked_for(fleet))) {
    const client::Outcome again{milliseconds(250 + roster_.sites().size() / 10)};
    // The sites that are back roll back without the others.
    if (snapshot_.empty() && state_asked_for(fleet).phase == WavePhase::kStopped &&
        !state_asked_for(fleet).retry_asked) {
      TRY(roll_out(*object, fleet, Steps::kOnlyStop));
      return again;
    }
    Json waiting = status;
    const std::string problem = trouble(fleet);
    waiting["message"] = problem.empty() ? "waiting for sites to reconnect" : problem;
    if (!snapshot_.empty() || doubts().sites_by_state.contains(kStateUnknown))
      TRY(write_status_without_plan(*object, std::move(waiting)));
    return again;
  }
  const client::Outcome outcome = TRY(roll_out(*object, fleet, Steps::kAll));
  if (std::exchange(has_planned_, true)) return outcome;
  TRY(os::remove_file(restore_note_file(context_)));
  if (replicates_) post([this] { upkeep(); });
  return outcome;
}

void RunningHub::follow_declarations(const WaveState& state) {
  const std::string revisions = roster_.revision() + " " + state.complete_revision;
  const bool is_stopped = state.phase == WavePhase::kStopped && state.revision == roster_.revision();
  if (revisions == declared_revisions_ && is_stopped == declared_.is_stopped) return;
  const auto newest = publisher_.declarations(roster_.revision());
  if (!newest) return;  // The rollout reports that.
  declared_revisions_ = revisions;
  declared_ = {
      *newest,
      state.complete_revision.empty() ? *newest : publisher_.declarations(state.complete_revision).value_or(*newest),
      is_stopped};
  for (const auto& feature : features_) feature->declared(declared_);
}

void RunningHub::collect_notes() {
  std::vector<std::string> notes = door_.refusals().notes();
  for (const auto& feature : features_) std::ranges::move(feature->notes(), std::back_inserter(notes));
  if (std::exchange(notes_, notes) != notes) plan_soon();
}

FleetDoubts RunningHub::doubts() const {
  FleetDoubts doubts{.snapshot = snapshot_, .lacks_commit = roster_.revision().empty() && !snapshot_.empty()};
  for (const auto& [name, site] : roster_.sites()) {
    ++doubts.sites_by_state[std::string(roster_.state_of(site))];
    const bool runs_other =
        site.taken != site.offer.content && site.taken != site.offer.before && site.taken != site.wanted;
    if (!snapshot_.empty() && site.has_reported && !site.revoked && !site.taken.empty() && runs_other)
      doubts.ahead.push_back(name);
  }
  if (!snapshot_.empty()) doubts.refused = door_.refusals().unregistered();
  return doubts;
}

Status RunningHub::write_status_without_plan(const api::Object& object, Json status) {
  return replace_status(context_.client, fleets_gvr(), kFleetName, object.meta().uid,
                        with_doubts(std::move(status), doubts()));
}

Status RunningHub::offer_commit(const Json& fleet) {
  const auto [source, file] = repository_of(fleet);
  const source::Snapshot commit = TRY(sources_.current(source));
  // `skerry hub retry` and a webhook both ask for another look.
  const api::ObjectPtr object = context_.caches.of(gitops::sources_gvr()).get(source);
  const std::string attempt = json::dump(json::find(fleet, {"spec", "attempt"})) +
                              (object ? json::str(object->json(), {"status", "lastHandledSync"}) : "");
  // A hub that has lost its files takes the revision that it had, with the same versions of further repositories.
  const std::string newest = fleet_revision(commit.revision), last = json::str(fleet, {"status", "revision"});
  intake_.offer({.revision = commit_of_revision(last) == newest ? last : newest,
                 .file = file,
                 .files = commit.tree,
                 .previous = last,
                 .full_revision = commit.revision},
                attempt);
  return {};
}

Status RunningHub::follow_intake() {
  const Intake::State before = std::exchange(taken_, intake_.state());
  if (!taken_.current) return {};
  const Commit& commit = *taken_.current->commit;
  if (taken_.current == before.current && roster_.revision() == commit.revision() && taken_.repairs == before.repairs)
    return {};
  publisher_.add(taken_.current);
  return roster_.follow(commit.revision());
}

std::vector<SiteProfile> RunningHub::profiles(bool with_paused) const {
  const std::lock_guard lock(lock_);
  std::vector<SiteProfile> all;
  for (const auto& [name, site] : roster_.sites())
    if (site.takes_part() && (with_paused || !site.paused)) all.push_back(site.profile());
  return all;
}

Result<DeliveryReport> RunningHub::delivery_report(const std::vector<const SiteRecord*>& sites) {
  Remarks remarks = taken_.current->remarks();
  remarks.notes.insert(taken_.notes.begin(), taken_.notes.end());
  remarks.notes.insert(notes_.begin(), notes_.end());
  if (!taken_.pending.empty() && taken_.failure.empty())
    remarks.notes.insert("fetching what " + taken_.pending + " refers to");
  std::vector<Target> targets = TRY(publisher_.targets(roster_.revision()));
  return DeliveryReport::of(remarks, std::move(targets), sites);
}

Result<std::unique_ptr<Layout>> RunningHub::layout_at(const std::string& revision) {
  const auto commit = std::make_shared<ResolvedCommit>(TRY(Commit::open(services_, revision)));
  return TRY(CommitReader::make(commit, tools_, CommitReader::Network::kNone))->layout().twin();
}

Result<std::unique_ptr<Layout>> RunningHub::preview(const source::Snapshot& commit,
                                                    const std::vector<PlannedSite>& sites,
                                                    const std::function<bool()>& goes_on) {
  const std::string file = TRY(repository()).file;
  const auto current = intake_.state().current;
  const auto draft = std::make_shared<Commit>(Commit::Services{commits_, &origins_, nullptr, &site_servers_},
                                              Commit::Draft{.revision = fleet_revision(commit.revision),
                                                            .file = file,
                                                            .files = commit.tree,
                                                            .previous = current ? current->commit->revision() : "",
                                                            .full_revision = commit.revision});
  const auto reader =
      TRY(CommitReader::make(std::make_shared<ResolvedCommit>(draft), tools_, CommitReader::Network::kAllowed));
  std::vector<SiteProfile> profiles;
  for (const PlannedSite& site : sites) profiles.push_back(site.profile);
  TRY(reader->check(profiles, goes_on));
  const Remarks after = reader->resolved()->remarks();
  if (after.undelivered.empty()) return reader->layout().twin();
  // The Fleet's own remarks are incomplete after a restart.
  const auto again = current ? std::make_shared<ResolvedCommit>(current->commit) : nullptr;
  if (again)
    if (const auto known = CommitReader::make(again, tools_, CommitReader::Network::kNone))
      for (const SiteProfile& site : profiles)
        if (const auto assignments = (*known)->layout().assignments(site); assignments && goes_on())
          (*known)->references(site, *assignments);
  Remarks before = again ? again->remarks() : Remarks();
  if (current) before.undelivered.merge(current->remarks().undelivered);
  for (const std::string& remark : after.undelivered)
    if (!before.undelivered.contains(remark)) return Error(Reason::kInvalid, "not delivered: " + remark);
  return reader->layout().twin();
}

std::string RunningHub::trouble(const Json& fleet) const {
  const auto source = context_.client.get(gitops::sources_gvr(), gitops::kAdministratorsNamespace,
                                          json::str(fleet, {"spec", "source"}));
  if (!source) return source.error().message;
  const Json ready = api::find_condition((*source)->json(), "Ready");
  if (json::str(ready, "status") == "False") return "the repository: " + json::str(ready, "message");
  if (!not_taken_.empty()) return not_taken_;
  return !taken_.failure.empty() || taken_.unreachable.empty() ? taken_.failure : *taken_.unreachable.begin();
}

// While a commit is on trial, it begins with the last one that went through. False: that is still to be rendered.
bool RunningHub::offer_to_newcomer(Roster::Entry& site, const WaveState& state) {
  if (state.complete_revision.empty() || state.complete_revision == roster_.revision()) return true;
  // Without its labels and settings, it would get what is not meant for it.
  if (declared_.newest && declared_.newest->site(site.name) && !declared_.complete->site(site.name)) return true;
  const auto index = roster_.index_or_queue(site, state.complete_revision);
  // A site that registers again may run a later commit, which a restored hub has forgotten.
  if (index)
    roster_.set_offer(site, {.content = index->digest(),
                             .revision = state.complete_revision,
                             .at = context_.clock.now(),
                             .backdated = site.taken.empty() ? std::nullopt : std::optional(state.completed)});
  return !needs_rendering(index);
}

// A mistake can lead to the same tree again, such as the empty one, and then needs a confirmation of its own.
Status expire_confirmation(client::Client& client, const SiteRecord& site, const Offer& next) {
  if (site.confirmed.empty() || site.confirmed != site.offer.content || site.confirmed == next.content) return {};
  Json patch;
  patch["spec"]["confirmedTree"] = nullptr;
  const auto patched = client.patch(sites_gvr(), "", site.name, api::PatchType::kMerge, std::move(patch));
  return patched || patched.error().is(Reason::kNotFound) ? Status() : patched.error();
}

Result<client::Outcome> RunningHub::roll_out(const api::Object& object, const Json& fleet, Steps steps) {
  WaveState state = state_asked_for(fleet);
  state.was_restored = !snapshot_.empty() && !has_planned_;
  const WallTime now = context_.clock.now();
  const bool is_complete = state.phase == WavePhase::kComplete && state.revision == roster_.revision();
  std::vector<const SiteRecord*> all;
  std::vector<Roster::Entry*> movable;
  std::vector<WaveSite> sites;
  sites.reserve(roster_.sites().size());
  for (auto& [name, site] : roster_.sites()) {
    if (!site.revoked) all.push_back(&site);
    if (!site.takes_part() || site.paused) continue;
    if (site.offer.content.empty() && !offer_to_newcomer(site, state)) continue;
    movable.push_back(&site);
    sites.push_back(site);
    // The Site gets the labels of a new commit only later, and a wave without sites would be skipped.
    if (declared_.newest && (site.undeclared_labels || declared_.newest->site(name)))
      sites.back().labels = declared_.newest->with_labels(site.profile()).labels;
    if (site.is_fetching) sites.back().fault.clear();  // It may be that of an earlier commit.
    // No wave goes on without a site whose place in it is not known yet.
    if (site.is_fetching && !site.taken.empty() && !is_complete) steps = Steps::kOnlyStop;
    // It may have become healthy while no hub listened, so its deadline waits for its report.
    if (site.is_awaited() && site.health == SiteHealth::kProgressing) sites.back().since = now;
  }
  // A newer commit that cannot begin yet does not delay the rollback of the one before.
  const bool only_rolls_back = steps == Steps::kOnlyStop && state.phase == WavePhase::kStopped && !state.retry_asked;
  WavePlan plan = plan_waves(roster_.policy(), state, only_rolls_back ? state.revision : roster_.revision(), sites,
                             json::boolean(fleet, {"spec", "paused"}), now);
  if (steps == Steps::kOnlyStop && plan.state.phase != WavePhase::kStopped) return client::Outcome{};
  intake_.allow_moves(may_take_further_commits(plan.state) ? plan.state.revision : "",
                      plan.state.phase == WavePhase::kStopped);
  const DeliveryReport delivery = TRY(delivery_report(all));
  TRY(write_status(object, json::find(fleet, "status"),
                   with_doubts(fleet_status(fleet, plan, all, trouble(fleet), delivery), doubts())));

  follow_declarations(plan.state);

  // An offer is written before it is sent, so those of connected sites go first.
  std::stable_partition(plan.offers.begin(), plan.offers.end(),
                        [&](const auto& offer) { return movable[offer.first]->visit != nullptr; });
  for (auto& [i, offer] : plan.offers) {
    TRY(expire_confirmation(context_.client, *movable[i], offer));
    roster_.set_offer(*movable[i], std::move(offer));
  }
  for (size_t i = 0; i < movable.size(); ++i) {
    if (plan.wave_of[i] == kNoWave) continue;  // a commit that is not for a site does not write its Site
    const std::string& wave = plan.waves[static_cast<size_t>(plan.wave_of[i])].name;
    if (std::exchange(movable[i]->wave, wave) != wave) roster_.store(*movable[i]);
  }
  if (!plan.offers.empty()) plan_soon();  // for the counts
  if (const auto until = ask_for_probes(plan, movable)) plan.again = std::min(plan.again.value_or(*until), *until);
  if (!plan.again) return client::Outcome{};
  return client::Outcome{std::max(std::chrono::ceil<milliseconds>(*plan.again - now), milliseconds(100))};
}

// Returns when to decide again.
std::optional<WallTime> RunningHub::ask_for_probes(const WavePlan& plan, const std::vector<Roster::Entry*>& sites) {
  WallTime last_offer{};
  for (const Roster::Entry* site : sites) last_offer = std::max(last_offer, site->offer.at);
  const ProbePlan probes = roster_.is_replicated()
                               ? plan_probes(roster_.policy(), plan.state, last_offer, context_.clock.now())
                               : ProbePlan();
  for (size_t i = 0; i < sites.size(); ++i) {
    const bool rolls_back = sites[i]->taken != sites[i]->offer.content;
    const bool takes_part = plan.state.phase == WavePhase::kStopped ? rolls_back : plan.wave_of[i] != kNoWave;
    roster_.set_probes(*sites[i], probes.probe && takes_part);
  }
  for (auto& [name, site] : roster_.sites())
    if (site.paused) roster_.set_probes(site, false);
  return probes.until;
}

Status RunningHub::write_status(const api::Object& object, const Json& before, const Json& status) {
  TRY(replace_status(context_.client, fleets_gvr(), kFleetName, object.meta().uid, status));
  const std::string state = json::str(status, "state"), revision = json::str(status, "revision");
  if (state == json::str(before, "state") && revision == json::str(before, "revision")) return {};
  const std::string message = revision + ": " + json::str(status, "message");
  LOG_INFO("hub", message);
  events_.record(client::reference_to(fleets_gvr(), "Fleet", object),
                 state == "Stopped" || state == "Failed" ? "Warning" : "Normal", state, message);
  return {};
}

void RunningHub::upkeep() {
  if (Status renewed = door_.renew_certificate(); !renewed) LOG_WARN("hub", renewed.error().message);
  roster_.sweep_rules();
  const auto fleet = context_.client.get(fleets_gvr(), "", kFleetName);
  if (!fleet) return;
  const WaveState state = state_asked_for((*fleet)->json());
  std::set<std::string> needed{roster_.revision(), state.revision, state.complete_revision};
  // A commit that becomes pending later is not saved before this returns, because its check needs the lock.
  const Intake::State intake = intake_.state();
  needed.insert({intake.pending, intake.current ? intake.current->commit->revision() : ""});
  for (const auto& [name, site] : roster_.sites()) needed.insert({site.offer.revision, site.offer.before_revision});
  if (Status kept = publisher_.keep_only(needed); !kept)
    LOG_WARN("hub", "cannot remove old commits: " << kept.error().message);
}

Json RunningHub::key_status_of_sites() const {
  std::vector<SiteTrust> sites;
  for (const auto& [name, site] : roster_.sites())
    if (!site.revoked && !site.key_hash.empty())
      sites.push_back({name, site.key_ids, site.visit && !site.visit->stream->closed()});
  return key_status(*keyring_.current(), sites);
}

Json RunningHub::keys() const {
  const std::lock_guard lock(lock_);
  return key_status_of_sites();
}

Status RunningHub::rotate_keys() {
  const std::lock_guard lock(lock_);
  TRY(keyring_.replace(TRY(keyring_.current()->with_next_keys())));
  roster_.announce_keys(false);
  LOG_INFO("hub",
           "a rotation of the hub's keys has started; sites are to trust " << keyring_.current()->trusted().ids());
  return {};
}

Status RunningHub::retire_keys(bool force) {
  const std::lock_guard lock(lock_);
  HubIdentity retired = TRY(keyring_.current()->with_old_keys_retired());
  if (!force) TRY(check_may_retire(key_status_of_sites()));
  TRY(keyring_.replace(std::move(retired)));
  Status renewed = door_.renew_certificate();
  roster_.announce_keys(true);
  LOG_INFO("hub", "the hub's old keys are retired; it now uses " << keyring_.current()->trusted().ids());
  return renewed;
}

std::vector<PlannedSite> RunningHub::planned_sites() const {
  const std::lock_guard lock(lock_);
  std::vector<PlannedSite> planned;
  for (const auto& [name, site] : roster_.sites())
    if (!site.revoked) planned.push_back({site.profile(), site.room, roster_.revision_run_by(site)});
  return planned;
}

}  // namespace

Result<std::unique_ptr<Hub>> Hub::make(client::AddOnContext& context, gitops::Sources& sources, HubOptions options) {
  HubFeatures features;
  for (const MakeHubFeature& make_feature : options.features) features.push_back(TRY(make_feature(context)));
  auto hub = std::make_unique<RunningHub>(context, sources, std::move(options), std::move(features));
  TRY(hub->listen());
  return std::unique_ptr<Hub>(std::move(hub));
}

}  // namespace skerry::fleet
