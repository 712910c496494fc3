#include "ops/replace/steward.h"

#include <algorithm>
#include <utility>

#include "kube/api/copied_volumes.h"
#include "kube/api/estate.h"
#include "kube/api/node_backup_faults.h"
#include "kube/api/node_faults.h"
#include "kube/api/view.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/agent/other_nodes.h"
#include "ops/replace/deed_history.h"
#include "ops/replace/disabling.h"
#include "ops/replace/lineage.h"
#include "ops/replace/watchdog.h"

namespace skerry::estate {
namespace {

namespace fault = api::estate::fault;

constexpr size_t kKeepers = 2, kMostNamedClaims = 3;
constexpr int kIntervalsToReword = 10;
constexpr int kIntervalsWhenFull = 50;  // Added to the pause, because each attempt fills the peer's flash again.
constexpr seconds kGreetAgain{10}, kGreetAtRest{3600}, kToAnswerHello{5}, kAskServerAgain{5};
constexpr milliseconds kLeadOverClone{60'000};
constexpr Watchdog::Limits kStallLimits{.blocked = seconds(180), .attempt = seconds(3600)};
constexpr const char* kBehindSince = "behind since ";
constexpr const char* kStallMessage = "it is blocked or very slow: check the node's disks";

// True if one of them names a box that has taken this one's place, which is noted then.
bool hears_of_heir(const std::vector<Statement>& answers, const Holding& holding, const std::string& dir) {
  for (const Statement& answer : answers) {
    std::vector<std::string> deeds = json::strings(json::find(answer.says, "deeds"));
    deeds.resize(std::min(deeds.size(), kMostMembers));
    deeds.push_back(answer.deed.text());
    for (const std::string& text : deeds)
      if (const auto deed = Deed::parse(text); deed && holding.yields_to(*deed)) {
        if (const Status noted = note_replaced(dir, *deed); !noted) LOG_ERROR("estate", noted.error().message);
        return true;
      }
  }
  return false;
}

// Returns 0 for a generation of another deed.
int64_t own_serial(const std::string& generation, const Holding& holding) {
  const std::string prefix = holding.holder.deed.salt + "/";
  return generation.starts_with(prefix) ? parse_int(generation.substr(prefix.size())).value_or(0) : 0;
}

bool is_recent(MonoTime then, MonoTime now, std::chrono::nanoseconds time) {
  return then != MonoTime{} && now - then < time;
}

}  // namespace

Steward::Steward(Parts parts)
    : parts_(std::move(parts)),
      dir_(parts_.data_dir + "/agent/estate"),
      inventory_({parts_.data_dir, parts_.agent.store(), parts_.agent.state(),
                  [this] { return parts_.agent.images_in_use(); }, volume_access(), parts_.clock, parts_.on_server}) {
  if (auto holding = Holding::load(dir_); holding && holding->name() == parts_.node_name) make_keeper(*holding);
  parts_.agent.source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == parts_.node_name &&
        (is_enabled() || api::annotations_in(*node).contains(api::estate::kEnabled)))
      wake();
  });
}

bool Steward::share_pod(const std::string& ns, const std::string& claim, const std::string& other) const {
  return std::ranges::any_of(parts_.agent.source(api::kPods).all(), [&](const api::ObjectPtr& object) {
    const Json pod = object->json();
    std::set<std::string> claims;
    for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
      claims.insert(json::str(volume, {"persistentVolumeClaim", "claimName"}));
    return json::str(pod, {"metadata", "namespace"}) == ns && claims.contains(claim) && claims.contains(other);
  });
}

VolumeAccess Steward::volume_access() {
  const auto goes_on = [this] {
    const std::lock_guard held(mutex_);
    return stopped_ ? Status(Error(Reason::kServiceUnavailable, "the node is stopping")) : Status();
  };
  return {[this](const std::string& ns, const std::set<std::string>& ids) { return parts_.agent.freeze(ns, ids); },
          [this, goes_on](const std::string& ns, const Json& volumes, milliseconds freeze_limit) {
            return parts_.agent.take_snapshots(ns, volumes, freeze_limit, goes_on);
          },
          std::bind_front(&Steward::share_pod, this),
          goes_on,
          parts_.agent.snapshot_directory(),
          dir_ + "/mount"};
}

std::shared_ptr<Keeper> Steward::keeper() const {
  const std::lock_guard held(mutex_);
  return keeper_;
}

void Steward::make_keeper(Holding holding) {
  auto made = std::make_shared<Keeper>(
      Keeper::Parts{dir_, [this](const std::string& node) { return listed_address(node); },
                    [this](const std::string& node, const std::string& listed, const std::string& now) {
                      parts_.agent.node_has_moved(node, listed, now);
                    },
                    [this] { wake(); }, parts_.clock,
                    [this](const auto&... request) { return send_receipt_request(*caller_, request...); }},
      std::move(holding));
  const std::lock_guard held(mutex_);
  if (!caller_) caller_ = std::make_unique<Caller>();
  if (stopped_) caller_->stop();
  keeper_ = std::move(made);
}

void Steward::start() {
  std::unique_lock held(mutex_);
  started_ = true;
  const bool wanted = woken_ || keeper_;
  held.unlock();
  if (wanted) wake();
}

void Steward::wake() {
  const std::lock_guard held(mutex_);
  woken_ = true;
  changed_.notify_all();
  if (!started_ || stopped_ || thread_.joinable()) return;
  thread_ = Thread("estate", [this] { run(); });
}

void Steward::stop() {
  {
    const std::lock_guard held(mutex_);
    stopped_ = true;
    changed_.notify_all();
    if (caller_) caller_->stop();
  }
  thread_.join();
  inventory_.remove_snapshots();
}

Result<std::string> Steward::answer(const http::Request& request) {
  const auto now = keeper();
  if (!now)
    return Error(Reason::kNotFound, "node replacement is not enabled for this node (see `skerry replace enable`)");
  if (request.method == "POST") return now->answer(request.body);
  return now->who(std::string(request.query().get("nonce")));
}

std::string Steward::listed_address(const std::string& name) {
  const api::ObjectPtr node = parts_.agent.source(api::kNodes).get(name);
  return node ? agent::as_remote_node(node->json()).node_ip : "";
}

std::string Steward::own_annotation(const char* key) {
  const api::ObjectPtr node = parts_.agent.source(api::kNodes).get(parts_.node_name);
  return node ? json::str(node->json(), {"metadata", "annotations", key}) : "";
}

// A peer that has restarted is tried again at once, unless it was full, which dates its failure ahead.
bool Steward::note_peer_restarts(Keeper& keeper, const Holding& holding) {
  bool has_any = false;
  for (const auto& member : holding.members().items()) {
    const std::string& name = member.key();
    if (name == parts_.node_name) continue;
    const Keeper::Seen seen = keeper.seen(name);
    if (!seen.answers || std::exchange(hello_serials_[name], seen.hello_serial) == seen.hello_serial) continue;
    if (failed_[name] <= parts_.clock.mono()) failed_.erase(name);
    has_any = true;
  }
  return has_any;
}

// It runs on the watchdog's thread, and so does not use the ledger. The next tell() replaces the report.
void Steward::report_stall() {
  const std::string shown = own_annotation(api::estate::kState);
  if (!is_enabled() || !parts_.in_touch() || shown.ends_with(kStallMessage)) return;
  const std::string since = shown.starts_with(kBehindSince) ? shown.substr(0, shown.find(": "))
                                                            : kBehindSince + format_rfc3339(parts_.clock.now());
  const std::string state = since + ": " + kStallMessage;
  const Json before = json::parse_json(own_annotation(api::estate::kFaults)).value_or(Json());
  Json report = {{"state", api::estate::state_digest(state)},
                 {"faults", json::object_or_empty(json::find(before, "faults"))}};
  report["faults"][fault::kFailed] = kStallMessage;
  Json patch;
  patch["metadata"]["annotations"][api::estate::kState] = state;
  patch["metadata"]["annotations"][api::estate::kFaults] = json::dump(report);
  (void)parts_.uplink.patch(api::kNodes, "", parts_.node_name, api::PatchType::kMerge, std::move(patch));
}

void Steward::run() {
  Watchdog watchdog(kStallLimits, [this] { report_stall(); });
  watchdog.begin_attempt();
  ledger_ = json::object_or_empty(json::parse_json(os::read_file(dir_ + "/ledger.json").value_or("")).value_or(Json()));
  MonoTime looked{};
  std::string complaint;
  for (std::unique_lock held(mutex_); !stopped_;) {
    const bool woken = std::exchange(woken_, false);
    held.unlock();
    watchdog.begin_attempt();
    const Status followed = follow_server();
    if (!followed && std::exchange(complaint, followed.error().message) != followed.error().message)
      LOG_WARN("estate", "cannot load the node replacement configuration: " << complaint);
    milliseconds pause = followed ? milliseconds(kGreetAtRest) : kAskServerAgain;
    if (const auto now = keeper()) {
      const Holding holding = now->holding();
      pause = std::min<milliseconds>(holding.every(), kGreetAgain);
      greet(*now, holding);
      now->issue_missing_receipts();
      const bool waits_for_keepers = woken && json::find(ledger_, "keepers").size() < kKeepers &&
                                     !is_recent(looked, parts_.clock.mono(), seconds(1));
      const bool may_recover = note_peer_restarts(*now, holding) && !json::find(ledger_, "faults").empty();
      if (may_recover || waits_for_keepers || !is_recent(looked, parts_.clock.mono(), holding.every())) {
        verify(*now, holding);
        const Status deposited = deposit(*now, holding);
        record_state(find_faults(deposited, *now, holding), deposited, holding);
        tell(holding);
        announce_restore_points(*now, holding);
        looked = parts_.clock.mono();
      } else if (own_annotation(api::estate::kState).ends_with(kStallMessage)) {
        tell(holding);
      }
    }
    watchdog.end_attempt();
    held.lock();
    changed_.wait_for(held, pause, [this] { return woken_ || stopped_; });
  }
}

// The backups continue although the Node has lost its annotation. Without that, the server would report none of their
// faults, and a restore would not expect the peers to have newer copies.
Status Steward::annotate_as_enabled(const Holding& holding) {
  if (!parts_.in_touch()) return {};
  const Json node = TRY(parts_.uplink.get(api::kNodes, "", parts_.node_name))->json();
  const Json& annotations = json::find(node, {"metadata", "annotations"});
  if (annotations.contains(api::estate::kEnabled) || disables(json::str(annotations, kDisabled), holding.value))
    return {};
  Json patch;
  patch["metadata"]["resourceVersion"] = json::find(node, {"metadata", "resourceVersion"});
  patch["metadata"]["annotations"] = {{api::estate::kEnabled, json::str(holding.value, "id")}, {kDisabled, nullptr}};
  TRY(parts_.uplink.patch(api::kNodes, "", parts_.node_name, api::PatchType::kMerge, std::move(patch)));
  return {};
}

Status Steward::follow_server() {
  if (!parts_.agent.source(api::kNodes).get(parts_.node_name)) return {};
  const std::string id = own_annotation(api::estate::kEnabled);
  const auto before = keeper();
  if (id == (before ? json::str(before->holding().value, "id") : "")) return {};
  if (id.empty()) {
    if (!disables(own_annotation(kDisabled), before->holding().value)) return annotate_as_enabled(before->holding());
    LOG_INFO("estate", "node replacement is disabled: removing the backups of other nodes");
    if (const std::lock_guard held(mutex_); keeper_) keeper_.reset();
    ledger_ = Json::object();
    inventory_.remove_snapshots();
    TRY(os::remove_file(dir_ + "/holding.json"));
    TRY(os::remove_file(dir_ + "/ledger.json"));
    return os::remove_tree(dir_ + "/kept");
  }
  const auto secret =
      TRY(parts_.uplink.get(api::kSecrets, "kube-system", api::estate::holding_secret(parts_.node_name)));
  Json value = TRY(json::parse_json(base64_decode(json::str(secret->json(), {"data", "holding"})).value_or("")));
  if (json::str(value, "id") != id)
    return Error(Reason::kConflict, "the node replacement Secret does not have the ID that the Node names");
  if (before) {  // an heir has a deed of its own, which counts for as long as the code does
    Holding own{value, {}};
    own.set(before->holding().holder);
    if (own.honours(own.holder.deed)) value = own.value;
    else if (json::integer(value, "revision") < json::integer(before->holding().value, "revision"))
      value["hasOldCode"] = true;
  }
  const Holding holding = TRY(Holding::from(std::move(value)));
  if (!before && !ledger_.contains("generation") && !own_annotation(api::estate::kCopiedVolumes).empty()) {
    TRY(os::make_dirs(dir_, 0700));
    TRY(os::write_file_atomic(dir_ + "/unrestored", "", 0600));
  }
  if (before && before->holding().holder.secret != holding.holder.secret && ledger_.contains("parts")) {
    ledger_["parts"] = portable_volumes(ledger_["parts"], before->holding().holder.secret);
    TRY(save_ledger());
  }
  TRY(holding.save(dir_));
  if (before) before->set_holding(holding);
  else make_keeper(holding);
  greeted_all_ = {};
  LOG_INFO("estate", "node replacement is enabled among " << holding.members().size() << " nodes");
  return {};
}

// A blank host can join under a node's name without --replace. Until it has data of its own, it makes no backups, so
// that --replace still restores the node's volumes. Disabling the node's backups removes the annotation.
bool Steward::has_unrestored_backup() {
  const std::string marker = dir_ + "/unrestored";
  if (!os::exists(marker)) return false;
  bool has_data = false;
  for (const auto& part : inventory_.local().items())
    has_data = has_data || (is_volume_key(part.key()) && !json::str(part.value(), "stamp").empty());
  if (!has_data && !own_annotation(api::estate::kCopiedVolumes).empty()) return true;
  (void)os::remove_file(marker);
  return false;
}

Status Steward::examine_peer(Keeper& keeper, OverwriteGuard& guard, const Neighbour& peer) {
  const auto generation = guard.examine(peer, inventory_.local(), keeper.seen(peer.name).kept);
  if (generation) keeper.has_given(peer.name, *generation);
  else keeper.lose(peer.name);
  return generation ? Status() : generation.error();
}

Json Steward::next_head(const Deposit& deposit, const Json& parts) {
  std::string peers;
  for (const Neighbour& peer : deposit.keepers()) peers += peer.name + " ";
  // A host that resumes from a snapshot of its memory must not continue the run of a backup that it has set aside.
  bool has_forked = false;
  for (const Json& entries : json::object_or_empty(json::find(ledger_, "unique")))
    for (const Json& entry : entries) has_forked = has_forked || json::str(entry, "run") == run_;
  if (std::exchange(peers_of_run_, peers) != peers || has_forked) run_ = SystemRandom().name_suffix(12);
  Json head = next_whereabouts();
  head["time"] = format_rfc3339(parts_.clock.now());
  head["run"] = run_;
  head["volumes"] = volume_digests(parts);
  if (parts_.on_server) head["server"] = true;
  // Before the commit, or a power cut after it would look like a disk that was rolled back.
  extend_lineage(ledger_["lineage"], run_, json::integer(head, "serial"));
  (void)save_ledger();  // A failing disk needs its backup most. The save after the commit reports the error.
  return head;
}

void Steward::verify(Keeper& keeper, const Holding& holding) {
  unverified_.clear();
  for (const std::string& name : json::strings(json::find(ledger_, "keepers"))) {
    const Keeper::Seen seen = keeper.seen(name);
    if (!seen.answers || seen.kept != json::str(ledger_, "generation") || own_serial(seen.kept, holding) == 0) continue;
    const Result<bool> damaged =
        verifier_.step(*caller_, holding, {name, seen.url}, json::find(ledger_, "parts"), parts_.clock.mono());
    if (!damaged && damaged.error().is(Reason::kServerTimeout)) unverified_.push_back(name);  // It still gets backups.
    else if (!damaged) keeper.lose(name);  // The next greeting shows which generation it has.
    else if (*damaged) needs_repair_ = true;
  }
}

Status Steward::save_ledger() { return os::write_file_atomic(dir_ + "/ledger.json", json::dump(ledger_), 0600); }

// What is said later has a higher serial, also where the ledger was lost: it is never below the time.
Json Steward::next_whereabouts() {
  const int64_t now = parts_.clock.now().time_since_epoch() / milliseconds(1);
  Json says;
  says["serial"] = ledger_["serial"] = std::max(json::integer(ledger_, "serial") + 1, now);
  says["address"] = ledger_["address"] = parts_.agent.node_ip();
  says["port"] = parts_.port;
  return says;
}

Status Steward::greet(Keeper& keeper, const Holding& holding, const Neighbour& member) {
  if (member.url.empty()) return Error(Reason::kNotFound, "its address is not known");
  const auto answer = caller_->call(holding.holder, member, "hello", keeper.hello_for(member.name), "", kToAnswerHello);
  // Only the other servers can retire a server, or the recovery code would be enough to stop the control plane.
  if (!parts_.on_server && !answer && answer.error().is(Reason::kGone) &&
      hears_of_heir(caller_->who({member.url}), holding, dir_))
    parts_.replaced();
  if (!answer) return answer.error();
  if (answer->deed.name != member.name) return Error(Reason::kUnauthorized, "a different node answers at its address");
  return keeper.meet(*answer);
}

// A clone of this node may have told the peers its own address, with a serial from its own clock.
void Steward::note_duplicate() {
  const std::string duplicate = own_annotation(api::node_faults::kDuplicateMachine);
  if (std::exchange(known_duplicate_, duplicate).value_or(duplicate) == duplicate || duplicate.empty()) return;
  ledger_["serial"] = json::integer(next_whereabouts(), "serial") + kLeadOverClone.count();
  greeted_all_ = {};
}

void Steward::greet(Keeper& keeper, const Holding& holding) {
  note_duplicate();
  const MonoTime now = parts_.clock.mono();
  if (greeted_all_ == MonoTime{} || json::str(ledger_, "address") != parts_.agent.node_ip()) {
    for (const std::string& name :
         json::strings(json::find(ledger_, "keepers")))  // Their greetings are compared to it.
      if (holding.members().contains(name) && !keeper.seen(name).answers)
        keeper.has_given(name, json::str(ledger_, "generation"));
    keeper.set_whereabouts(next_whereabouts());
    (void)save_ledger();
    greeted_all_ = greeted_some_ = {};
  }
  if (is_recent(greeted_some_, now, std::min<milliseconds>(holding.every(), kGreetAgain))) return;
  const bool all = !is_recent(greeted_all_, now, parts_.in_touch() ? kGreetAtRest : kGreetAgain);
  if (all) greeted_all_ = now;
  greeted_some_ = now;
  std::optional<std::vector<Neighbour>> nearby;
  for (const auto& member : holding.members().items()) {
    const std::string& name = member.key();
    if (name == parts_.node_name) continue;
    const Keeper::Seen seen = keeper.seen(name);
    if ((seen.answers && !all) || greet(keeper, holding, {name, seen.url})) continue;
    keeper.lose(name);
    if (!nearby) nearby = nodes_nearby();
    int tries = 4;  // anybody can answer to any name
    for (const Neighbour& other : *nearby)
      if (other.name == name && other.url != seen.url && (tries-- <= 0 || greet(keeper, holding, other))) break;
  }
}

Status Steward::deposit(Keeper& keeper, const Holding& holding) {
  if (parts_.is_disputed()) return Error(Reason::kConflict, "another machine is running as this node");
  // A card that has just spoiled the mirror may die next: then an heir needs the generation before.
  if (!parts_.agent.source(api::kNodes).get(parts_.node_name))
    return Error(Reason::kServiceUnavailable,
                 "this node has lost its copy of the cluster state and waits for the server");
  const bool differs = inventory_.differs_from(json::find(ledger_, "parts"), holding);
  if (has_unrestored_backup())
    return Error(Reason::kConflict,
                 "its peers have volumes that this host has not restored. Reinstall it with --replace, or discard them "
                 "with `skerry replace disable " +
                     parts_.node_name + "`");
  OverwriteGuard guard(*caller_, holding, ledger_, own_annotation(kDiscardBackup));
  for (const auto& member : holding.members().items()) {
    if (member.key() == parts_.node_name) continue;
    const Keeper::Seen seen = keeper.seen(member.key());
    if (seen.answers && (guard.protects(member.key()) || !guard.is_cleared(member.key(), seen.kept)))
      (void)examine_peer(keeper, guard, {member.key(), seen.url});
  }
  if (guard.update_pins(inventory_.local())) (void)save_ledger();
  // Those that have it already; then those whose names follow this one's, so that each keeps about as many.
  std::vector<std::string> names = json::strings(json::find(ledger_, "keepers"));
  for (const bool behind : {true, false})
    for (const auto& member : holding.members().items())
      if ((member.key() > parts_.node_name) == behind && std::ranges::count(names, member.key()) == 0)
        names.push_back(member.key());
  std::vector<Neighbour> keepers;
  std::vector<std::string> have_it;
  const std::string generation = json::str(ledger_, "generation");
  const bool own = generation.starts_with(holding.holder.deed.salt + "/");
  for (const std::string& name : names) {
    if (name == parts_.node_name || !holding.members().contains(name) || keepers.size() == kKeepers) continue;
    const Keeper::Seen seen = keeper.seen(name);
    if (seen.answers && own && seen.kept == generation) have_it.push_back(name);
    if (seen.answers && (!is_recent(failed_[name], parts_.clock.mono(), 10 * holding.every()) || names.size() <= 2))
      keepers.push_back({name, seen.url});
  }
  const bool is_wanted =
      std::ranges::any_of(keepers, [&](const Neighbour& peer) { return keeper.needs_new_generation(peer.name); });
  if (!differs && !is_wanted && !needs_repair_ && !have_it.empty() && have_it.size() >= keepers.size()) {
    std::ranges::sort(have_it);
    ledger_["keepers"] = have_it;
    return {};
  }

  Deposit deposit(*caller_, holding, keepers, verifier_.damaged());
  // What a peer said in its last greeting is out of date if this host was resumed from a snapshot of its memory.
  for (const Neighbour& peer : deposit.keepers())
    if (const Status examined = examine_peer(keeper, guard, peer); !examined) deposit.drop(peer.name, examined.error());
  Json manifest, head;
  const auto kept_by = [&]() -> Result<std::vector<std::string>> {
    TRY(deposit.send());  // fails without a keeper
    manifest["parts"] = TRY(inventory_.copy_into(deposit, guard.base_parts(), holding));
    manifest["trouble"] = inventory_.trouble();
    guard.preserve(deposit, inventory_.local(), manifest["parts"]);
    head = next_head(deposit, manifest["parts"]);
    for (const char* key : {"lineage", "cleared", "unique", "discarded", "pins"})
      manifest[key] = json::object_or_empty(json::find(ledger_, key));
    return deposit.commit(manifest, head, keeper.receipts());
  }();
  for (const Neighbour& lost : deposit.lost()) {
    keeper.lose(lost.name);
    failed_[lost.name] = parts_.clock.mono() + (deposit.is_full(lost.name) ? kIntervalsWhenFull : 0) * holding.every();
  }
  ledger_["keepers"] = TRY(Result<std::vector<std::string>>(kept_by));
  ledger_["generation"] = generation_of(holding.holder.deed, json::integer(head, "serial"));
  ledger_["source"] = json::str(ledger_, "generation");
  ledger_["time"] = head["time"];
  ledger_["parts"] = std::move(manifest["parts"]);
  for (const std::string& name : *kept_by) keeper.has_given(name, json::str(ledger_, "generation"));
  needs_repair_ = false;
  for (const Neighbour& peer : keepers)
    if (std::ranges::count(*kept_by, peer.name) > 0 && !verifier_.recheck(*caller_, holding, peer, ledger_["parts"]))
      needs_repair_ = true;
  return save_ledger();
}

void Steward::announce_restore_points(Keeper& keeper, const Holding& holding) {
  // Release 7a9bd3d9 reports a missing volume only with these words in its state.
  constexpr std::string_view kMissing = "volumes of namespace ";
  for (const auto& member : holding.members().items()) {
    const api::ObjectPtr node = parts_.agent.source(api::kNodes).get(member.key());
    if (!node || member.key() == parts_.node_name) continue;
    if (api::annotations_in(*node)[api::estate::kState].find(kMissing) != std::string::npos)
      keeper.note_missing_volume(member.key());
  }
  std::set<std::string> numbers;
  for (const Json& entry : keeper.restore_points(own_annotation(kDiscardBackup))) {
    numbers.insert(backup_number(entry));
    if (announced_restore_points_.contains(backup_number(entry))) continue;
    const std::string expiry = is_before_failed_upload(entry)
                                   ? "It does not expire, because the next backup was incomplete"
                                   : "It expires after " + std::to_string(kRestorePointLifetime.count()) + " days";
    const std::string message = "if you have restored older files on a node of an earlier version, " +
                                describe_unique_backup(parts_.node_name, entry, holding) + ". " + expiry;
    LOG_INFO("estate", message);
    parts_.agent.node_event({"Normal", "BackupRestorePoint", message});
  }
  announced_restore_points_ = std::move(numbers);
}

// Messages by reason (kube/api/node_backup_faults.h).
Json Steward::find_faults(const Status& deposited, Keeper& keeper, const Holding& holding) {
  Json faults = Json::object();
  const auto add = [&](const char* reason, const std::string& message) {
    if (!message.empty()) faults.emplace(reason, message);
  };
  const std::vector<std::string> keepers = json::strings(json::find(ledger_, "keepers"));
  add(fault::kFailed, deposited ? inventory_.trouble() : deposited.error().message);
  if (deposited) add(fault::kDamaged, verifier_.trouble(keepers));
  add(fault::kSetAside, unique_backup_message(ledger_, inventory_.local(), holding));
  if (const Json entries = keeper.set_aside(own_annotation(kDiscardBackup)); !entries.empty())
    add(fault::kSetAside, describe_unique_backup(parts_.node_name, entries.back(), holding));
  if (json::boolean(holding.value, "hasOldCode"))
    add(fault::kOldCode, "the datastore was restored. Run `skerry replace enable` again");
  if (!unverified_.empty())
    add(fault::kNotVerified, "it cannot be read back in time from " + join(unverified_, " and "));
  if (deposited && keepers.size() < std::min(kKeepers, holding.members().size() - 1))
    add(fault::kDegraded, "only " + join(keepers, ", ") + " has it, because other peers are unreachable or full");
  std::vector<std::string> lost = inventory_.lost_claims(json::find(ledger_, "parts"));
  if (const size_t count = lost.size(); count > kMostNamedClaims) {
    lost.resize(kMostNamedClaims);
    lost.push_back("and " + std::to_string(count - kMostNamedClaims) + " more");
  }
  if (!lost.empty()) add(fault::kOnlyCopy, "only its backup peers have a volume of claim " + join(lost, ", "));
  if (os::exists(dir_ + "/unrestored")) add(fault::kOnlyCopy, "only its backup peers have its volumes");
  return faults;
}

// All nodes mirror the state, so it has no time that changes with each generation.
void Steward::record_state(const Json& faults, const Status& deposited, const Holding& holding) {
  if (std::lock_guard held(mutex_); stopped_) return;
  const std::string decision = json::str(faults, fault::kSetAside);
  std::vector<std::string> troubles{json::str(faults, fault::kDamaged), json::str(faults, fault::kFailed)};
  std::erase(troubles, "");
  const std::string trouble = join(troubles, "; ");
  const Json before = json::find(ledger_, "faults");
  std::string state = "kept by " + join(json::strings(json::find(ledger_, "keepers")), ", ");
  if (!trouble.empty()) {
    if (!before.contains(fault::kFailed) && !before.contains(fault::kDamaged))
      ledger_["since"] = format_rfc3339(parts_.clock.now());
    state = kBehindSince + json::str(ledger_, "since") + ": " + trouble;
  }
  // After a comma, because servers split the list of peers at commas.
  if (!decision.empty()) state += ", and " + decision;
  if (state == json::str(ledger_, "state") && faults == before) return;

  // An error can have other words each time, so a failure is identified by its reason, or by the volumes that it
  // spares.
  Json causes = faults;
  if (faults.contains(fault::kFailed))
    causes[fault::kFailed] = deposited ? inventory_.copied_volumes(json::find(ledger_, "parts"))
                                       : std::string(reason_name(deposited.error().reason));
  if (faults.contains(fault::kFailed) && causes == recorded_causes_ &&
      is_recent(recorded_, parts_.clock.mono(), kIntervalsToReword * holding.every()))
    return;
  recorded_causes_ = std::move(causes);
  recorded_ = parts_.clock.mono();
  const bool has_new_state = state != json::str(ledger_, "state");
  ledger_["state"] = state;
  ledger_["faults"] = faults;
  (void)save_ledger();
  if (!has_new_state) return;
  LOG_INFO("estate", "this node's backup is " << state);
  if (!decision.empty()) parts_.agent.node_event({"Warning", "EstateBehind", decision});
  if (!trouble.empty() && ledger_.contains("generation")) parts_.agent.node_event({"Warning", "EstateBehind", trouble});
}

void Steward::tell(const Holding& holding) {
  if (std::lock_guard held(mutex_); stopped_) return;
  Json patch;
  Json& annotations = patch["metadata"]["annotations"];
  annotations[api::estate::kState] = json::str(ledger_, "state");
  const Json report = {{"state", api::estate::state_digest(json::str(ledger_, "state"))},
                       {"faults", json::find(ledger_, "faults")}};
  annotations[api::estate::kFaults] = report["faults"].empty() ? Json() : Json(json::dump(report));
  // Until this host has made a backup, the peers have the volumes that the annotation lists.
  annotations[api::estate::kCopiedVolumes] = ledger_.contains("parts") ? inventory_.copied_volumes(ledger_["parts"])
                                                                       : own_annotation(api::estate::kCopiedVolumes);
  annotations[kReportedDeed] = deed_report(holding.holder);
  const api::ObjectPtr node = parts_.agent.source(api::kNodes).get(parts_.node_name);
  const Json shown = node ? json::find(node->json(), {"metadata", "annotations"}) : Json();
  bool is_shown = true;
  for (const auto& entry : annotations.items()) is_shown = is_shown && json::find(shown, entry.key()) == entry.value();
  if (is_shown || !parts_.in_touch()) return;
  if (patch == told_patch_ && is_recent(told_, parts_.clock.mono(), seconds(60))) return;
  told_ = parts_.clock.mono();
  told_patch_ = patch;
  (void)parts_.uplink.patch(api::kNodes, "", parts_.node_name, api::PatchType::kMerge, std::move(patch));
}

Status check_for_heir(const std::string& dir) {
  TRY(check_not_replaced(dir));
  const auto holding = Holding::load(dir);
  if (!holding) return {};
  std::vector<std::string> urls;
  for (const auto& member : holding->members().items()) {
    const Json note = read_note(dir + "/kept/" + member.key() + "/note.json");
    if (std::string url = url_of(json::str(note, "address"), json::integer(note, "port")); !url.empty())
      urls.push_back(std::move(url));
  }
  Caller caller;
  std::vector<Statement> answers = caller.who(urls);
  if (answers.empty()) {
    urls.clear();
    for (const Neighbour& other : nodes_nearby()) urls.push_back(other.url);
    answers = caller.who(urls);
  }
  return hears_of_heir(answers, *holding, dir) ? replaced_error() : Status();
}

Result<Json> ask_registrar(http::Client& client, const std::string& server_url, const Json& question,
                           milliseconds timeout) {
  http::ClientRequest request;
  request.method = "POST";
  request.url = server_url + api::estate::kServerPath;
  request.headers.set("Content-Type", "application/json");
  request.body = make_bytes(json::dump(question));
  request.timeout = timeout;
  request.max_body_bytes = 64 << 10;
  const http::ClientResponse response = TRY(client.send(request));
  Json answer = json::parse_json(response.body).value_or(Json());
  if (response.status != 200) return api::error_from_status(answer, response.status);
  return answer;
}

Status show_deed(const std::string& dir, http::Client& client, const std::string& server_url,
                 const std::string& password) {
  const auto holding = Holding::load(dir);
  if (!holding) return {};
  Json says, question;
  says["op"] = "take";
  says["password"] = password;
  question["statement"] = holding->holder.state(std::move(says));
  const auto answer = ask_registrar(client, server_url, question);
  // A server that knows no deed of this node, or of another code, has nothing to say: joining decides.
  if (!answer) return answer.error().http_code() >= 429 ? Status(answer.error()) : Status();
  const auto deed = Deed::parse(json::str(*answer, "deed"));
  if (!deed || !holding->yields_to(*deed)) return {};
  (void)note_replaced(dir, *deed);
  return replaced_error();
}

}  // namespace skerry::estate
