#include "ops/replace/keeper.h"

#include <algorithm>
#include <utility>

#include "lib/base/disk_info.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/replace/calls.h"
#include "ops/replace/chunks.h"
#include "ops/replace/deed_history.h"
#include "ops/replace/lineage.h"

namespace skerry::estate {
namespace {

// Pods are evicted at 5 %. What is vital, a mirror or a manifest, still fits where a volume has filled the room.
constexpr uint64_t kReservePercent = 10, kVitalReservePercent = 7, kRoomForVital = 32 << 20;
constexpr seconds kHelloSilence{25};  // Without the server, a node greets every 10 s.
constexpr int kMostPostponedCommits = 2;
// For a node that cannot store receipts. Its further restarts leave restore points, so that its backups continue.
constexpr size_t kMostSetAsideWithoutEvidence = kMostSetAside / 2;

Deed noted_deed(const Json& note) { return Deed::parse(json::str(note, "deed")).value_or(Deed()); }

int64_t serial_of_generation(const std::string& generation) {
  return parse_int(generation.substr(generation.find('/') + 1)).value_or(0);
}

bool has_older_backup(const Statement& hello, const std::string& given) {
  return serial_of_generation(json::str(hello.says, "kept")) < serial_of_generation(given);
}

// A new recovery code also changes the key.
bool is_by_replacement(const Statement& head, const Statement& before, const Holding& holding) {
  return before.deed.key != head.deed.key && holding.honours(before.deed);
}

// Empty if there is none. The guards cannot run without it, so a failed read must stop the commit.
Result<std::string> head_text(const Shelf& shelf) {
  Result<std::string> text = shelf.head();
  if (!text && text.error().is(Reason::kNotFound)) return std::string();
  return text;
}

}  // namespace

std::string generation_of(const Deed& deed, int64_t serial) { return deed.salt + "/" + std::to_string(serial); }

Keeper::Keeper(Parts parts, Holding holding)
    : parts_(std::move(parts)), receipts_(parts_.dir + "/kept", parts_.send_receipt_request) {
  set_holding(std::move(holding));
}

Holding Keeper::holding() const {
  const std::lock_guard held(mutex_);
  return holding_;
}

void Keeper::set_holding(Holding holding) {
  const std::lock_guard held(mutex_);
  // A restored datastore can bring back a configuration from before a member was added.
  const bool is_later = holding_.value.contains("members") &&
                        json::integer(holding.value, "revision") > json::integer(holding_.value, "revision");
  holding_ = std::move(holding);
  members_.clear();
  const std::string kept = parts_.dir + "/kept/";
  for (const std::string& name : os::list_directory(kept).value_or(std::vector<std::string>())) {
    if (!holding_.members().contains(name)) {
      if (is_later) (void)os::remove_tree(kept + name);
      continue;
    }
    const Json& note = member(name).note;
    parts_.moved(name, json::str(note, "listed"), json::str(note, "address"));
  }
}

void Keeper::set_whereabouts(Json whereabouts) {
  const std::lock_guard held(mutex_);
  whereabouts_ = std::move(whereabouts);
}

Keeper::Member& Keeper::member(const std::string& name) {
  if (const auto known = members_.find(name); known != members_.end()) return known->second;
  const std::string dir = parts_.dir + "/kept/" + name;
  Json note = read_note(dir + "/note.json");
  if (!holding_.honours(noted_deed(note))) note = Json::object();  // of a code that counts no more
  PeerGuard(dir).remove_unlisted_links();
  return members_.emplace(name, Member{std::move(note), Shelf(dir), PeerGuard(dir), RestorePoints(dir)}).first->second;
}

std::string Keeper::who(const std::string& nonce) {
  const std::lock_guard held(mutex_);
  Json says;
  says["op"] = "who";
  says["nonce"] = is_dns_label(nonce) ? nonce : "";
  for (auto& [name, one] : members_) {
    // Without a note, the node may have died between a greeting with another code and its first backup with that.
    if (one.note.contains("deed")) says["deeds"].push_back(one.note["deed"]);
    else if (const auto head = Statement::read(one.shelf.head().value_or("")); head && holding_.honours(head->deed))
      says["deeds"].push_back(head->deed.text());
    if (os::exists(parts_.dir + "/kept/" + name + "/head")) says["keeps"].push_back(name);
  }
  return holding_.holder.state(std::move(says));
}

Result<Keeper::Member*> Keeper::admit(const Deed& deed) {
  if (deed.name == holding_.name() || !holding_.honours(deed))
    return Error(Reason::kForbidden,
                 "the identity claim is not for a backup peer of this node, or is not signed with the recovery code");
  Member& known = member(deed.name);
  if (deed.epoch > 0 && noted_deed(known.note).follows(deed))
    return Error(Reason::kGone, "another host has replaced node " + deed.name);
  return &known;
}

Status Keeper::note_restart(const Statement& hello, Member& from) const {
  const auto head = Statement::read(TRY(head_text(from.shelf)));
  if (!head) return {};
  // It may be only this peer that has restarted. Without a note, the serials tell: greetings and heads share a counter.
  const int64_t serial = json::integer(hello.says, "serial"), committed = json::integer(head->says, "serial");
  const Json last = read_note(commit_note_path(hello.deed));
  if (json::integer(last, "head") == committed && json::integer(last, "hello") != 0) {
    if (serial != json::integer(last, "hello"))
      from.bytes_at_restart = static_cast<uint64_t>(json::integer(last, "bytes"));
  } else if (!from.bytes_at_restart &&
             (from.hello_serial != 0 || serial > committed || hello.deed.key != head->deed.key)) {
    from.bytes_at_restart = from.guard.bytes_of(TRY(from.shelf.list()));
  }
  // A replacement has not seen this generation, or the host has an older backup of this node than it was given.
  const bool is_suspect =
      hello.deed.follows(noted_deed(from.note))
          ? hello.deed.key != head->deed.key && holding_.honours(head->deed) && !from.was_offered_to_heir
          : has_older_backup(hello, from.kept);
  return is_suspect ? from.guard.suspect(*head) : Status();
}

// Without the server nothing stops a clone, and the two would keep setting each other's backups aside.
Status Keeper::refuse_clone(const Statement& hello, Member& from) const {
  const std::string address = json::str(hello.says, "address");
  const auto verdict =
      from.machines.hear(address, address, parts_.listed_address(hello.deed.name), parts_.clock.mono(), kHelloSilence);
  if (verdict == MachineChoice::Verdict::kChosen || verdict == MachineChoice::Verdict::kOutranked) return {};
  if (json::str(from.note, "address") == address) from.note["serial"] = 0;  // The original's greeting is older.
  return Error(Reason::kConflict, "another machine is running as node " + hello.deed.name);
}

Status Keeper::take_in(const Statement& hello, Member& from) {
  const std::string address = json::str(hello.says, "address"), &name = hello.deed.name;
  if (hello.deed.epoch == 0 || !parse_per_family<IpAddress>(address)) return Error(Reason::kBadRequest, "no hello");
  TRY(refuse_clone(hello, from));
  const int64_t serial = json::integer(hello.says, "serial");
  const bool is_heir = hello.deed.follows(noted_deed(from.note));
  if (!is_heir && serial < json::integer(from.note, "serial")) {  // A replay, or older files and a slow clock.
    if (std::exchange(from.old_hello_serial, serial) != serial) from.may_have_restarted = true;
    return {};
  }
  if (has_older_backup(hello, from.kept)) from.may_have_restarted = true;
  if (from.hello_serial != serial && !json::boolean(hello.says, "guarded"))
    if (const Status noted = note_restart(hello, from); !noted) {
      LOG_WARN("estate", noted.error().message);
      from.may_have_restarted = true;
    }
  if (from.hello_serial != serial) from.may_lack_receipt = !json::boolean(hello.says, "guarded");
  from.hello_serial = serial;
  Json note = from.note;
  note["deed"] = hello.deed.text();
  note["address"] = address;
  note["port"] = json::integer(hello.says, "port");
  // Where the mirror has caught up, that is noted too: the server's word counts again from then on.
  if (const std::string listed = parts_.listed_address(name); note != from.note || listed == address)
    note["listed"] = listed;
  if (note != from.note) {
    note["serial"] = serial;
    if (is_heir && from.note.contains("deed"))
      LOG_INFO("estate", "node " << name << " was replaced by the host at " << address);
    // Also on a full disk its pods are to be reached.
    if (Status saved = write_note(parts_.dir + "/kept/" + name + "/note.json", note); !saved)
      LOG_WARN("estate", saved.error().message);
    parts_.moved(name, json::str(note, "listed"), address);
    from.note = std::move(note);
  }
  from.answers = true;
  from.kept = json::str(hello.says, "kept");
  return {};
}

Status Keeper::meet(const Statement& hello) {
  const std::lock_guard held(mutex_);
  return take_in(hello, *TRY(admit(hello.deed)));
}

Json Keeper::hello_locked(Member& to) {
  Json says = whereabouts_;
  says["guarded"] = true;  // See peer_guard.h.
  if (const auto head = Statement::read(to.shelf.head().value_or("")))
    says["kept"] = generation_of(head->deed, json::integer(head->says, "serial"));
  return says;
}

Json Keeper::hello_for(const std::string& name) {
  const std::lock_guard held(mutex_);
  return hello_locked(member(name));
}

void Keeper::lose(const std::string& name) {
  const std::lock_guard held(mutex_);
  member(name).answers = false;
}

void Keeper::has_given(const std::string& name, std::string generation) {
  const std::lock_guard held(mutex_);
  Member& one = member(name);
  if (one.kept != generation) one.has_committed_unguarded = false;
  one.kept = std::move(generation);
}

bool Keeper::needs_new_generation(const std::string& name) {
  const std::lock_guard held(mutex_);
  return member(name).has_committed_unguarded;
}

void Keeper::issue_missing_receipts() {
  const std::lock_guard held(mutex_);
  for (auto& [name, one] : members_) {
    if (!one.answers || one.bytes_at_restart || !std::exchange(one.may_lack_receipt, false)) continue;
    const auto head = Statement::read(one.shelf.head().value_or(""));
    if (head && receipts_.expected_id(name).empty()) (void)receipts_.issue(holding_, endpoint_of(name), *head);
  }
}

Json Keeper::set_aside(const std::string& discarded) {
  const std::lock_guard held(mutex_);
  Json entries = Json::array();
  if (const auto number = parse_int(discarded))
    for (const auto& [name, one] : members_) one.guard.discard(*number);
  const bool is_full = is_disk_full();
  for (const auto& [name, one] : members_) {
    for (const Json& entry : one.guard.entries()) entries.push_back(entry);
    if (!is_full) continue;
    // New backups need their space.
    for (const Json& entry : one.restore_points.entries())
      if (is_before_failed_upload(entry)) entries.push_back(entry);
  }
  return entries;
}

std::vector<Json> Keeper::restore_points(const std::string& discarded) {
  const std::lock_guard held(mutex_);
  free_disk_space();
  const auto elapsed = std::chrono::floor<std::chrono::hours>(parts_.clock.mono() - restore_points_aged_);
  restore_points_aged_ += elapsed;
  std::vector<Json> entries;
  for (const auto& [name, one] : members_) {
    if (const auto number = parse_int(discarded)) one.restore_points.discard(*number);
    if (elapsed.count() > 0) one.restore_points.age_by(elapsed);
    for (Json& entry : one.restore_points.entries()) entries.push_back(std::move(entry));
  }
  return entries;
}

void Keeper::note_missing_volume(const std::string& name) {
  const std::lock_guard held(mutex_);
  const Member& one = member(name);
  if (const auto head = Statement::read(one.shelf.head().value_or("")); head && is_unguarded(*head))
    one.restore_points.pin_newest();
}

bool Keeper::is_disk_full() const {
  const auto disk = disk_info(parts_.dir);
  return disk && disk->available < disk->total / 100 * kReservePercent + 2 * kLargestSealed;
}

void Keeper::free_disk_space() const {
  for (bool has_freed = true; has_freed && is_disk_full();) {
    has_freed = false;
    for (const auto& [name, one] : members_) has_freed = one.restore_points.discard_oldest() || has_freed;
  }
}

Result<uint64_t> Keeper::room() const {
  const int64_t configured = json::integer(holding_.value, "room");
  if (configured > 0) return static_cast<uint64_t>(configured);
  return TRY(disk_info(parts_.dir)).total / 5;
}

Neighbour Keeper::endpoint_of(const std::string& name) {
  const Member& one = member(name);
  const std::string listed = parts_.listed_address(name);
  const bool own_word = one.note.contains("address") && (one.answers || listed == json::str(one.note, "listed"));
  const int64_t port = json::integer(one.note, "port", json::integer(holding_.members(), {name, "port"}));
  return {name, url_of(own_word ? json::str(one.note, "address") : listed, port)};
}

Keeper::Seen Keeper::seen(const std::string& name) {
  const std::lock_guard held(mutex_);
  const Member& one = member(name);
  return {endpoint_of(name).url, one.answers, one.kept, one.hello_serial};
}

Result<std::string> Keeper::serve(const Statement& asked, Member& from, Json& says) {
  const std::string op = json::str(asked.says, "op"), id = json::str(asked.says, "id");
  if (op == "head") {
    if (asked.deed.epoch == 0) from.was_offered_to_heir = true;
    says["aside"] = from.guard.entries();
    for (Json& entry : from.restore_points.entries()) says["aside"].push_back(std::move(entry));
    says["nextEpoch"] = epoch_after(noted_deed(from.note).epoch, parts_.clock.now());
    return from.shelf.head();
  }
  if (op == "get") {
    Result<std::string> chunk = from.shelf.get(id);
    if (chunk || asked.deed.epoch != 0 || !is_chunk_id(id)) return chunk;
    if (auto linked = from.guard.linked_object(id)) return linked;
    return from.restore_points.object(id);
  }
  if (op == "hello") {
    if (whereabouts_.is_null()) return Error(Reason::kServiceUnavailable, "this node is starting");
    TRY(take_in(asked, from));
    says = hello_locked(from);
    parts_.greeted();
    return std::string();
  }
  if (asked.deed.text() != json::str(from.note, "deed"))
    return Error(Reason::kForbidden, "the backup peer handshake must come first");
  if (op == "list") return from.shelf.list();
  if (op == "forget") {
    from.shelf.forget(asked.payload);
    if (!is_receipt_id(asked.payload)) from.restore_points.note_failed_upload();  // All peers get this request.
    return std::string();
  }
  if (op == "put") {
    const bool vital = json::boolean(asked.says, "vital");
    const uint64_t limit = TRY(room()) + (vital ? kRoomForVital : 0);
    free_disk_space();
    TRY(from.shelf.put(id, asked.payload, limit, vital ? kVitalReservePercent : kReservePercent));
    return std::string();
  }
  if (op != "commit")
    return Error(Reason::kNotImplemented, "this node's version of Skerry does not support the request");
  TRY(commit(asked, from));
  return std::string();
}

// An earlier release makes no calls while it answers one, so the keeper can stay locked while it calls the node.
Result<bool> Keeper::guard_commit(const Result<Statement>& before, const Statement& head, std::string_view ids,
                                  Member& from) {
  const Neighbour node = endpoint_of(noted_deed(from.note).name);
  const bool has_receipt = !receipts_.expected_id(node.name).empty();
  // One of the two hosts is probably stopping. If it lasts, as behind a firewall, backups continue without receipts.
  const auto postpones = [&](const Status& request) {
    return has_receipt && is_unanswered(request) && from.postponed_commits++ < kMostPostponedCommits;
  };
  const Error postponed(Reason::kServiceUnavailable, "it cannot connect to this node");
  const bool is_replacement = before && is_by_replacement(head, *before, holding_);
  if (before) {
    const Status found = has_receipt && !is_replacement ? receipts_.check(holding_, node) : Status();
    if (postpones(found)) return postponed;
    const bool has_restarted = !is_replacement && from.bytes_at_restart.has_value();
    if (!found || (has_restarted && !has_receipt && from.guard.entries().size() < kMostSetAsideWithoutEvidence))
      TRY(from.guard.suspect(*before));
    TRY(from.guard.examine(*before, ids, from.bytes_at_restart));
    // The peer has no note of that commit, or a later one was interrupted.
    const int64_t serial = json::integer(before->says, "serial");
    if (has_restarted || json::integer(read_note(commit_note_path(before->deed)), "head") != serial ||
        receipts_.issued_serial(node.name) > serial)
      from.may_have_restarted = true;
  }
  const Status issued = receipts_.issue(holding_, node, head);
  if (postpones(issued)) return postponed;
  from.postponed_commits = 0;
  if (before && !is_replacement && (from.may_have_restarted || receipts_.has_noticed_restart(node.name)))
    TRY(keep_restore_point(*before, ids, from));
  return issued.has_value();
}

Status Keeper::keep_restore_point(const Statement& before, std::string_view ids, const Member& from) {
  if (from.guard.has(before.says)) return {};
  const Status added = from.restore_points.add(before);
  if (added) return {};
  LOG_WARN("estate", "cannot keep a restore point: " << added.error().message);
  if (from.guard.entries().size() >= kMostSetAsideWithoutEvidence && !from.restore_points.has_failed_upload() &&
      !from.restore_points.is_full())
    return {};
  TRY(from.guard.suspect(before));
  return from.guard.examine(before, ids, std::nullopt);
}

// The lineage of an upgraded node covers all earlier serials, also those that it had lost with an older disk.
Status Keeper::guard_upgrade(const Statement& before, const Statement& head, const Statement& asked,
                             const Member& from) const {
  if (is_by_replacement(head, before, holding_)) return {};
  for (const Json& entry : json::list_of(head.says, "aside"))
    if (backup_number(entry) == backup_number(before.says) && !entry.contains("pinned") && !entry.contains("fallback"))
      return {};
  const std::string id = receipts_.expected_id(asked.deed.name);
  if (!id.empty() && json::str(asked.says, "receipts").find(id) == std::string::npos) TRY(from.guard.suspect(before));
  return from.guard.examine(before, asked.payload, std::nullopt);
}

Status Keeper::commit(const Statement& asked, Member& from) {
  const std::string text = json::str(asked.says, "head");
  const Statement head = TRY(Statement::read(text));
  const auto before = Statement::read(TRY(head_text(from.shelf)));
  if (before && before->deed.key == head.deed.key &&
      json::integer(before->says, "serial") >= json::integer(head.says, "serial"))
    return Error(Reason::kConflict, "the backup peer has a newer generation of the backup");
  bool has_issued_receipt = false;
  if (is_unguarded(head)) has_issued_receipt = TRY(guard_commit(before, head, asked.payload, from));
  else if (before && is_unguarded(*before)) TRY(guard_upgrade(*before, head, asked, from));
  const std::string retained = TRY(from.guard.retained_ids());
  TRY(from.shelf.commit(text, retained + asked.payload));
  if (const auto bytes = room()) from.restore_points.shrink_to(*bytes);
  from.bytes_at_restart.reset();
  from.was_offered_to_heir = from.may_have_restarted = false;
  from.restore_points.note_commit();
  from.has_committed_unguarded = is_unguarded(head);
  if (!has_issued_receipt) receipts_.withdraw(asked.deed.name);
  if (!is_unguarded(head)) return {};
  if (const auto ids = from.shelf.list())
    (void)write_note(commit_note_path(asked.deed), {{"head", json::integer(head.says, "serial")},
                                                    {"hello", from.hello_serial},
                                                    {"bytes", static_cast<int64_t>(from.guard.bytes_of(*ids))}});
  return {};
}

Result<std::string> Keeper::answer(std::string_view question) {
  const Statement asked = TRY(Statement::read(question));
  const std::lock_guard held(mutex_);
  if (json::str(asked.says, "to") != holding_.name())
    return Error(Reason::kForbidden, "the request is addressed to another node");
  Json says;
  const std::string payload = TRY(serve(asked, *TRY(admit(asked.deed)), says));
  says["op"] = "answer";
  says["asked"] = json::str(asked.says, "nonce");
  return holding_.holder.state(std::move(says), payload);
}

}  // namespace skerry::estate
