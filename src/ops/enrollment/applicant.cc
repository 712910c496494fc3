#include "ops/enrollment/applicant.h"

#include "delivery/fleet/protocol/report.h"
#include "lib/base/strings.h"
#include "lib/crypto/sealed_box.h"
#include "lib/crypto/sha256.h"
#include "ops/enrollment/machine_key.h"

namespace skerry::enrollment {

Applicant::Applicant(const Settings& settings, std::string machine_key)
    : settings_(settings), key_(std::move(machine_key)), link_{.hub = settings.hub, .proxy = settings.proxy} {
  if (!settings.tpm.empty()) tpm_ = identity::read_endorsement(settings.tpm);
}

// The connection is not verified. The hash proves one card, and that proves the later ones.
Status Applicant::fetch_hub_keys() {
  fleet::HubDialer::Connected connected = TRY(dialer_.dial({}, -1));
  fleet::Wire wire(std::move(connected.transport), -1);
  dialer_.note_failure(connected.address);
  const auto body = wire.get(fleet::kKeyHistoryPath);
  if (!body && !body.error().is(Reason::kForbidden)) return body.error();
  const fleet::KeyHistory history = fleet::key_history_from_json(json::parse_json(body.value_or("")).value_or(Json()));
  for (const fleet::KeyRecord& record : history) {
    if (crypt::sha256_hex(record.card) != settings_.ca_hash || fleet::card_authority(record.card).empty()) continue;
    pinned_card_ = record.card;
    hub_.trusted = fleet::follow_key_history({.current = record.card}, history);
    dialer_.note_success();
    return {};
  }
  return Error(Reason::kForbidden,
               "the server at that address does not match hub-ca-hash, or the port is not the hub's port for sites");
}

Result<Json> Applicant::post(const Facts& facts) {
  Json request = facts.to_json();
  request["token"] = settings_.token;
  request["proof"] = base64_encode(proof_);
  fleet::HubDialer::Connected connected = TRY(dialer_.dial(hub_, -1));
  const auto body = fleet::Wire(std::move(connected.transport), -1).post(fleet::kEnrollPath, json::dump(request));
  if (!body) dialer_.note_failure(connected.address);
  return json::parse_json(TRY(body));
}

Result<std::string> Applicant::unseal(const Json& message, const char* purpose) const {
  return crypt::unseal_with_key(key_, purpose, base64_decode(json::str(message, purpose)).value_or(""));
}

Result<Json> Applicant::exchange(Facts facts) {
  if (pinned_card_.empty() || dialer_.untrusted()) TRY(fetch_hub_keys());
  facts.public_key = TRY(crypt::x25519_public_key(key_));
  facts.site_key_hash = crypt::sha256_hex(fleet::site_key_for(pinned_card_, site_secret_of(key_)));
  if (tpm_) facts.tpm = *tpm_;
  else if (facts.problem.empty()) facts.problem = "its TPM cannot be used: " + tpm_.error().message;
  facts.problem = fleet::short_line(facts.problem, 300);
  Json answer = TRY(post(facts));
  if (!answer.contains(kChallenge)) return answer;
  proof_ = TRY(unseal(answer, kChallenge));
  if (!facts.tpm.key.empty()) {
    const auto activated = identity::activate_credential(settings_.tpm, proof_);
    if (!activated) tpm_ = activated.error();  // The next request goes without it, so that the hub shows the machine.
    proof_ = TRY(activated);
  }
  return post(facts);
}

Result<Assignment> Applicant::open_assignment(const Json& answer) const {
  const std::string text = TRY(unseal(answer, kAssignment));
  const Json value = TRY(json::parse_json(text));
  Assignment assignment{.site = json::str(value, "site"),
                        .node = json::str(value, "node"),
                        .is_server = json::str(value, "role") == "server",
                        .creates_cluster = !value.contains(kJoin),
                        .is_ha = json::boolean(value, "ha"),
                        .passphrase = json::str(value, "passphrase"),
                        .snapshot_passphrase = json::str(value, "passphrase"),
                        .voucher = json::str(value, "voucher"),
                        .settings = json::object_or_empty(json::find(value, "settings")),
                        .secrets = json::object_or_empty(json::find(value, "secrets"))};
  if (assignment.creates_cluster) return assignment;
  const Json join = json::parse_json(TRY(unseal(value, kJoin))).value_or(Json());
  assignment.server = json::str(join, "server");
  assignment.token = json::str(join, "token");
  assignment.passphrase = json::str(join, "passphrase");  // All servers of a site must have the same.
  assignment.replaces = json::boolean(join, "replaces");
  if (assignment.server.empty() || assignment.token.empty()) return internal_error("the site has sent no join token");
  return assignment;
}

Result<Answer> Applicant::ask(Facts facts) {
  const Json answer = TRY(exchange(std::move(facts)));
  if (!answer.contains("approved"))
    return Error(Reason::kServiceUnavailable, "the hub has not accepted the proof of this machine's keys");
  Answer opened{.waiting = fleet::short_line(json::str(answer, "waiting")),
                .is_approved = json::boolean(answer, "approved")};
  if (answer.contains(kAssignment)) opened.assignment = TRY(open_assignment(answer));
  if (answer.contains(kRecoveryKey)) opened.recovery_key = TRY(unseal(answer, kRecoveryKey));
  return opened;
}

std::string Applicant::fingerprint() const {
  return Facts{.public_key = crypt::x25519_public_key(key_).value_or("")}.fingerprint();
}

Status probe_hub(const std::string& urls, const std::string& proxy, const fleet::KnownHub& hub, int stop_fd) {
  const fleet::SiteOptions link{.hub = urls, .proxy = proxy};
  const auto connected = fleet::HubDialer(link).dial(hub, stop_fd);
  if (!connected)
    return Error(Reason::kServiceUnavailable,
                 "the hub is unreachable with the new settings: " + connected.error().message);
  return {};
}

}  // namespace skerry::enrollment
