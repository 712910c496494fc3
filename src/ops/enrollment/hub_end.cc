#include "ops/enrollment/hub_end.h"

#include "delivery/fleet/hub/restored.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sealed_box.h"
#include "ops/disk_key/key.h"
#include "ops/enrollment/listing.h"
#include "ops/enrollment/unlocking.h"

namespace skerry::enrollment {

HubEnd::HubEnd(client::AddOnContext& context, std::shared_ptr<Slot> slot, std::string tpm_authorities)
    : context_(context),
      slot_(std::move(slot)),
      tpm_authorities_(std::move(tpm_authorities)),
      proof_key_(context.random.bytes(32)),
      broker_(context.clock),
      sites_(context),
      faults_(context),
      key_(context, [this](const std::string& id) { faults_.follow_key(id); }),
      records_(context.client),
      approver_(context.client, records_, context.clock),
      assigner_(context, records_, broker_) {}

void HubEnd::start() {
  key_.start();
  sites_.start();
  faults_.start();
  slot_->set(*this);
}

void HubEnd::stop() {
  slot_->clear();
  sites_.stop();
  key_.stop();
  faults_.stop();
}

void HubEnd::connected(const fleet::VisitPtr& visit, Json& welcome) {
  if (visit->features.contains(kFeatureName)) welcome[kAsksForPassphraseId] = true;
  broker_.connected(visit);
  faults_.connected(visit);
  queue_.lock()->remove(visit->key_hash.substr(0, 32));
}

Status HubEnd::receive(const fleet::VisitPtr& visit, const fleet::Frame& frame) {
  if (frame.type == fleet::FrameType::kJoinReply) return broker_.receive(*visit, frame.body);
  if (frame.body.size() > 64) return Error(Reason::kRequestEntityTooLarge, "the ID of its passphrase is too large");
  faults_.follow_passphrase(visit->occasion.site, frame.body);
  return {};
}

void HubEnd::declared(const Commits& commits) {
  sites_.follow(commits);
  faults_.follow(commits.newest);
  *commits_.lock() = commits;
}

void HubEnd::refused(const fleet::Applicant& site, const std::string& address) {
  if (!site.token.starts_with(kVoucherPrefix) ||
      !crypt::same_secret(voucher_of(context_, site.name, site.key_hash).value_or(""), site.token))
    return;
  const std::string fingerprint = site.key_hash.substr(0, 32);
  const Json stored = read_object(context_.client, fleet::sites_gvr(), site.name).value_or(Json());
  const std::string revoked = json::str(stored, {"metadata", "annotations", fleet::kRevokedKeyAnnotation});
  std::string message = "it has enrolled as " + site.name +
                        ", but was replaced or reset, or the hub was restored. To make it that site again, run `skerry "
                        "hub machines approve " +
                        fingerprint + "`";
  if (revoked.find(site.key_hash) != std::string::npos)
    message = "it was revoked as " + site.name + ", so it may be stolen";
  else if (revoked.find(fleet::kUnknownRevokedKey) != std::string::npos)
    message = "a machine of " + site.name +
              " was revoked, so it may be stolen. Approve it only if the replacement connects from " + address;
  queue_.lock()->put(fingerprint, {.identifiers = json::object_of("fingerprint", fingerprint, "site", site.name),
                                   .address = address,
                                   .message = message,
                                   .seen = context_.clock.mono(),
                                   .refused_key_hash = site.key_hash});
}

Result<Commits> HubEnd::commits() const {
  Commits known = *commits_.lock();
  if (!known.newest) return Error(Reason::kServiceUnavailable, "the hub has no valid commit yet");
  return known;
}

std::vector<std::string> HubEnd::notes() {
  faults_.publish();
  const auto known = commits();
  std::vector<std::string> lines = known ? known->newest->notes : std::vector<std::string>();
  if (std::string fault = key_.fault(); !fault.empty()) lines.insert(lines.begin(), std::move(fault));
  // It has no count, so that strangers cannot make the hub write its status again and again.
  bool has_locked = false, has_others = false;
  auto queue = queue_.lock();
  for (const auto& waiting : queue->current(context_.clock.mono()))
    (waiting.second.identifiers.contains("locked") ? has_locked : has_others) = true;
  if (has_others) lines.emplace_back("machines are waiting to enroll: see `skerry hub machines`");
  if (has_locked) lines.emplace_back("locked machines are asking for their recovery keys: see `skerry hub machines`");
  return lines;
}

std::optional<Status> HubEnd::serve(const http::Request& request, http::ResponseWriter& writer) {
  if (request.path != fleet::kEnrollPath) return std::nullopt;
  const Result<Json> answered = answer(request);
  if (!answered) return Status(answered.error());
  writer.send(200, "application/json", json::dump(*answered));
  return Status();
}

Result<Json> HubEnd::answer(const http::Request& request) {
  if (request.method != "POST") return Error(Reason::kMethodNotAllowed, "use POST");
  const Json body = TRY(json::parse_json(request.body));
  const Facts facts = TRY(Facts::from_json(body));
  const auto sealed = [&](const char* purpose, const std::string& text) -> Result<Json> {
    return json::object_of(purpose,
                           base64_encode(TRY(crypt::seal_to_key(facts.public_key, purpose, text, context_.random))));
  };
  const std::string proof = crypt::hmac_sha256(proof_key_, facts.public_key + facts.tpm.key);
  if (!crypt::same_secret(base64_encode(proof), json::str(body, "proof"))) {
    if (facts.tpm.key.empty()) return sealed(kChallenge, proof);
    return sealed(kChallenge, TRY(identity::make_credential(facts.tpm, proof, context_.random)));
  }

  Queue::Entry entry{
      .identifiers = facts.identifiers(), .address = fleet::peer_address(request), .seen = context_.clock.mono()};
  if (identity::is_certified(facts.tpm, tpm_authorities_)) entry.identifiers["tpmCertified"] = true;
  // A stranger does not learn which serial numbers or sites there are.
  Json reply = json::object_of("waiting", "waiting for approval at the hub");
  bool wants_key = facts.seals || !facts.locked.empty();
  if (!facts.locked.empty()) {
    if (const Status released = release_key(facts, entry); !released) entry.message = released.error().message;
  } else if (const Result<Json> assignment = assign(facts, json::str(body, "token"), entry)) {
    reply = TRY(sealed(kAssignment, json::dump(*assignment)));
  } else {
    entry.message = assignment.error().message;
    if (entry.is_approved) reply["waiting"] = entry.message;
    if (facts.has_volumes)
      entry.message += ". Its data directory has volumes of an earlier installation, which are kept but not used";
    if (assignment.error().is(Reason::kForbidden)) wants_key = false;  // Its site is revoked.
  }
  reply["approved"] = entry.is_approved;
  if (entry.is_approved && wants_key) {
    const auto key = recovery_key_of(context_, facts.locked.empty() ? facts.fingerprint() : facts.locked);
    if (!key) {
      entry.message = key.error().message;
      queue_.lock()->put(facts.fingerprint(), entry);
      return key.error();
    }
    reply.update(TRY(sealed(kRecoveryKey, *key)));
  }
  if (!facts.problem.empty()) entry.message += (entry.message.empty() ? "it says: " : "; it says: ") + facts.problem;
  if (entry.message.empty()) queue_.lock()->remove(facts.fingerprint());
  else queue_.lock()->put(facts.fingerprint(), entry);
  return reply;
}

Status HubEnd::release_key(const Facts& facts, Queue::Entry& entry) {
  entry.identifiers["locked"] = facts.locked;
  const fleet::DeclarationsPtr declared = commits_.lock()->newest;
  const MutexLock lock(deciding_);
  const auto decided = unlocked_.find(facts.fingerprint());
  const bool by_user = decided != unlocked_.end() && decided->second.disk == facts.locked &&
                       entry.seen - decided->second.at < Queue::kLifetime;
  TRY(check_may_unlock(records_, declared, entry.identifiers, by_user));
  if (!by_user) TRY(fleet::check_not_restored(context_.client));
  TRY(record_unlock(records_, entry.identifiers));
  LOG_INFO("hub", "sent the recovery key of " << facts.locked << " to " << entry.address);
  entry.is_approved = true;
  return {};
}

Result<Json> HubEnd::assign(const Facts& facts, const std::string& token, Queue::Entry& entry) {
  const Commits known = TRY(commits());
  const MutexLock lock(deciding_);
  Json machine = TRY(approver_.find_or_approve(known, entry.identifiers, token));
  entry.is_approved = true;
  return assigner_.assignment(known, std::move(machine), facts);
}

Result<Json> HubEnd::list(bool only_waiting) {
  const Queue::Entries waiting = queue_.lock()->current(context_.clock.mono());
  const auto known = commits();
  const fleet::Declarations none;
  return list_machines(context_, known ? *known->newest : none, waiting, only_waiting);
}

Result<Queue::Entries::value_type> HubEnd::find_waiting(const std::string& fingerprint) {
  if (fingerprint.size() < 8) return Error(Reason::kBadRequest, "give at least 8 digits of the machine's fingerprint");
  Queue::Entries found = queue_.lock()->current(context_.clock.mono());
  std::erase_if(found, [&](const auto& entry) { return !entry.first.starts_with(to_lower(fingerprint)); });
  if (found.empty()) return Error(Reason::kNotFound, "no waiting machine has the fingerprint " + fingerprint);
  if (found.size() > 1)
    return Error(Reason::kConflict, "several fingerprints begin with " + fingerprint + ". Give all 32 digits");
  return *found.begin();
}

Result<std::string> HubEnd::recovery_key(const std::string& fingerprint, const std::string& user) {
  const auto waiting = find_waiting(fingerprint);
  const std::string disk = waiting ? json::str(waiting->second.identifiers, "locked", fingerprint) : fingerprint;
  if (!disk_key::is_fingerprint(disk))
    return Error(Reason::kBadRequest, "give all 32 digits of the fingerprint with which the machine has enrolled");
  TRY(check_same_hub_key(context_, "fingerprint", disk));
  {
    const MutexLock lock(deciding_);
    // It may be unlocked on another mainboard now, which the hub would not learn of.
    const Json machine = TRY(records_.machine_with(disk));
    const std::string state =
        machine.is_null() ? "" : state_of_machine(machine, TRY(records_.site(Place::of_machine(machine).site)));
    if (state != "Ready" && state != "Enrolled" && json::find(machine, "spec").contains("tpm"))
      TRY(record_unlock(records_, json::object_of("locked", disk)));
  }
  LOG_INFO("hub", user << " read the recovery key of " << disk);
  return recovery_key_of(context_, disk);
}

Result<Json> HubEnd::unlock(const std::string& fingerprint, const std::string& user) {
  auto [whole, entry] = TRY(find_waiting(fingerprint));
  const std::string disk = json::str(entry.identifiers, "locked");
  if (disk.empty()) return Error(Reason::kConflict, "that machine is not locked");
  const fleet::DeclarationsPtr declared = commits_.lock()->newest;
  const MutexLock lock(deciding_);
  TRY(check_may_unlock(records_, declared, entry.identifiers, true));
  const MonoTime now = context_.clock.mono();
  std::erase_if(unlocked_, [&](const auto& earlier) { return now - earlier.second.at >= Queue::kLifetime; });
  unlocked_[whole] = {disk, now};
  LOG_INFO("hub", user << " let " << whole << " unlock the disk of " << disk);
  return entry.identifiers;
}

Result<Json> HubEnd::approve(const std::string& fingerprint, const Decision& decision) {
  auto [whole, entry] = TRY(find_waiting(fingerprint));
  if (entry.identifiers.contains("locked"))
    return Error(Reason::kConflict, "that machine has already enrolled, and is locked: " + entry.message);
  const Commits known = TRY(commits());
  const MutexLock lock(deciding_);
  if (!entry.refused_key_hash.empty()) {
    const std::string site = json::str(entry.identifiers, "site");
    if (!decision.place.site.empty() && decision.place.site != site)
      return Error(Reason::kBadRequest, "it can only be the site " + site + " again");
    const std::string key_id = TRY(hub_key_id(context_));
    TRY(approver_.readmit(site, entry.refused_key_hash, key_id));
    LOG_INFO("hub", decision.user << " admitted " << whole << " as the site " << site << " again");
    queue_.lock()->remove(whole);
    return json::object_of("site", site);
  }
  Json machine = TRY(approver_.approve(*known.newest, entry.identifiers, decision));
  entry.is_approved = true;
  entry.message = "waiting until it asks again";
  queue_.lock()->put(whole, entry);
  return machine;
}

}  // namespace skerry::enrollment
