#include "ops/replace/registrar.h"

#include <algorithm>

#include "kube/api/copied_volumes.h"
#include "kube/api/estate.h"
#include "kube/api/node_backup_faults.h"
#include "kube/auth/pki.h"
#include "kube/health/cluster.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "ops/replace/deed_history.h"
#include "ops/replace/disabling.h"
#include "ops/replace/holding.h"
#include "ops/replace/replaceable.h"

namespace skerry::estate {
namespace {

constexpr const char *kSwapNamespace = "kube-system", *kRecordKey = "swap", *kHoldingKey = "holding";
constexpr size_t kMostAsking = 4;
constexpr std::chrono::hours kApprovalLasts{1}, kRequestLasts{24};

bool is_within(const std::string& time, WallTime now, std::chrono::hours span) {
  const auto then = parse_rfc3339(time);
  return then && std::chrono::abs(now - *then) < span;
}

Status annotate_node(client::Client& client, const std::string& node, const Json& id, const Json& disabled) {
  Json patch;
  patch["metadata"]["annotations"][api::estate::kEnabled] = id;
  patch["metadata"]["annotations"][kDisabled] = disabled;
  if (id.is_null())
    for (const char* key : {api::estate::kState, api::estate::kCopiedVolumes, api::estate::kFaults})
      patch["metadata"]["annotations"][key] = nullptr;
  return TRY(client.patch(api::kNodes, "", node, api::PatchType::kMerge, std::move(patch))), Status();
}

// The deed of this recovery code that the node's host may already have, and would keep.
std::optional<Deed> deed_on_host(const Json& record, const Json& node, const std::string& seed, Random& random) {
  if (auto reported = reported_deed(node, seed)) return reported;
  // A running host that has a deed annotates its Node (steward.cc).
  if (!health::is_unreachable(node) && !json::find(node, {"metadata", "annotations"}).contains(api::estate::kEnabled))
    return std::nullopt;
  if (auto recorded = last_deed_by(record, seed)) return recorded;
  // The datastore may have lost it. Every real deed follows this one, and no release would hand it to a host.
  return Holder::make(random.bytes(seed.size()), json::str(node, {"metadata", "name"}), 0, random).deed;
}

std::string seed_in(const Json& record) { return base64_decode(json::str(record, "seed")).value_or(""); }

// An earlier host that is switched on again must not take the name from its successor.
bool is_outranked(const Json& record, const Json& node, const Deed& shown) {
  if (has_single_deed(record)) return false;  // The report may be out of date after a rollback.
  if (const auto reported = reported_deed(node, seed_in(record)); reported && !shown.follows(*reported)) return true;
  // A running host may have taken the newest deed without reporting it.
  return !health::is_unreachable(node) && Deed::parse(newest_deed(record)).value_or(Deed()).follows(shown);
}

// It changes when another host takes the name, or the node is locked out. 0 if it is unknown.
int64_t password_revision(client::Client& client, const std::string& node) {
  const auto secret = client.get(api::kSecrets, kSwapNamespace, auth::claim_secret(node));
  return secret ? (*secret)->meta().revision : 0;
}

}  // namespace

bool is_server_node(const api::Object& node) {
  return api::find_label(node.meta().labels, "node-role.kubernetes.io/control-plane") != nullptr;
}

Result<std::string> stored_seed(client::Client& client, const std::string& node) {
  const SecretRecord record = TRY(SecretRecord::read(client, api::estate::seed_secret(node), kRecordKey));
  return seed_in(record.value);
}

Result<int64_t> stored_next_epoch(client::Client& client, const api::Object& node, WallTime now) {
  const SecretRecord record = TRY(SecretRecord::read(client, api::estate::seed_secret(node.meta().name), kRecordKey));
  return next_epoch(record.value, reported_deed(node.json(), seed_in(record.value)), now);
}

Result<Json> stored_members(client::Client& client, const std::string& node) {
  const SecretRecord handed = TRY(SecretRecord::read(client, api::estate::holding_secret(node), kHoldingKey));
  return json::object_or_empty(json::find(handed.value, "members"));
}

// Neither a recovery code nor an approval transfers the name of a server. That takes the server token.
Result<SecretRecord> Registrar::record_of(const std::string& node) {
  if (is_dns_subdomain(node)) {
    SecretRecord record = TRY(SecretRecord::read(client_, api::estate::seed_secret(node), kRecordKey));
    if (record.value.contains("seed")) {
      const api::ObjectPtr object = TRY(client_.get(api::kNodes, "", node));
      if (!is_server_node(*object)) return record;
    }
  }
  return Error(Reason::kNotFound,
               "this node cannot be replaced with a join token: it is a server, or `skerry replace enable` was not run "
               "for it. Use the token that `skerry replace token NODE` prints, or for a server `skerry token server`");
}

Status Registrar::enable(const std::vector<std::string>& nodes, const std::string& code, const SiteSettings& settings) {
  Json site;
  std::vector<api::ObjectPtr> objects;
  for (const std::string& name : nodes) {
    objects.push_back(TRY(client_.get(api::kNodes, "", name)));
    site["revision"] = std::max(json::integer(site, "revision"), node_revision(objects.back()->json()));
    Json& member = site["members"][name];
    member["key"] = recovery_key(seed_of(code, name));
    member["port"] =
        json::integer(objects.back()->json(), {"status", "daemonEndpoints", "kubeletEndpoint", "Port"}, 10250);
  }
  if (const size_t count = json::find(site, "members").size(); count < 2 || count > kMostMembers)
    return Error(Reason::kBadRequest, "name 2 to 16 nodes of one LAN that are to store each other's backups");
  site["version"] = 1;
  site["id"] = random_.name_suffix(10);
  site["everyMs"] = settings.every.count();
  site["freezeMs"] = settings.freeze.count();
  site["room"] = settings.room_bytes;
  for (const api::ObjectPtr& node : objects) {
    const std::string &name = node->meta().name, seed = seed_of(code, name);
    SecretRecord record = TRY(SecretRecord::read(client_, api::estate::seed_secret(name), kRecordKey));
    SecretRecord handed = TRY(SecretRecord::read(client_, api::estate::holding_secret(name), kHoldingKey));
    const Deed deed = Deed::parse(newest_deed(record.value)).value_or(Deed());
    Holding holding{site, {}};
    // A host that was disabled gets its deed back, because it or a peer may have missed the change.
    const int64_t disabled_host = json::integer(record.value, "disabledHost");
    record.value.erase("disabledHost");
    const bool is_same_host =
        record.value.contains("seed") || (disabled_host != 0 && disabled_host == password_revision(client_, name));
    if (!is_same_host || !deed.is_by(recovery_key(seed))) {
      std::optional<Deed> kept;
      if (!settings.is_new_code) kept = deed_on_host(record.value, node->json(), seed, random_);
      // A host without a deed has to outrank all that its peers remember.
      holding.set(Holder::make(seed, name, next_epoch(record.value, kept, clock_.now()), random_));
      record_issue(record.value, holding.holder.deed, kept);
    } else if (!record.value.contains("swapped")) {  // else the box before the heir may still be watching this Secret
      holding.set(Holder::of(seed, deed));
    }
    record.value["seed"] = base64_encode(seed);
    handed.value = std::move(holding.value);
    for (SecretRecord* one : {&record, &handed}) {
      one->set_owner(*node);
      TRY(one->write(client_));
    }
  }
  for (const std::string& name : nodes) TRY(annotate_node(client_, name, site["id"], nullptr));
  return {};
}

Status Registrar::disable(const std::string& node) {
  const api::ObjectPtr object = TRY(client_.get(api::kNodes, "", node));
  TRY(annotate_node(client_, node, nullptr, disabling_mark(object->json())));
  SecretRecord record = TRY(SecretRecord::read(client_, api::estate::seed_secret(node), kRecordKey));
  if (record.value.contains("seed")) {
    if (!record.value.contains("swapped")) record.value["disabledHost"] = password_revision(client_, node);
    record.value["replacement"] = last_replacement(record.value);
    for (const char* key : {"seed", "swapped", "asking", "approved"}) record.value.erase(key);
    TRY(record.write(client_));
  }
  const Status removed = client_.remove(api::kSecrets, kSwapNamespace, api::estate::holding_secret(node));
  return removed || removed.error().is(Reason::kNotFound) ? Status() : removed;
}

Result<Json> Registrar::who_asks(const std::string& node) {
  const SecretRecord record = TRY(record_of(node));
  Json asking = Json::array();
  for (const Json& one : json::list_of(record.value, "asking"))
    if (is_within(json::str(one, "time"), clock_.now(), kRequestLasts)) asking.push_back(one);
  return asking;
}

Result<std::string> Registrar::approve(const std::string& node, std::string word) {
  if (word.empty()) {
    const Json asking = TRY(who_asks(node));
    if (asking.size() != 1)
      return Error(Reason::kConflict, std::to_string(asking.size()) + " hosts ask to replace node " + node +
                                          ": add the approval word from the log of the right host");
    word = json::str(asking[0], "word");
  }
  SecretRecord record = TRY(record_of(node));
  const api::ObjectPtr object = TRY(client_.get(api::kNodes, "", node));
  TRY(check_replaceable(client_, *object, {}));
  record.value["approved"] = to_lower(word);
  record.value["approvedAt"] = format_rfc3339(clock_.now());
  TRY(record.write(client_));
  return word;
}

Result<Json> Registrar::hear_request(const Json& question) {
  if (!json::boolean(question, "mayJoin"))
    return Error(Reason::kUnauthorized, "a request for approval needs a join token (--token)");
  const std::string name = json::str(question, "name"), word = word_of(json::str(question, "secret"));
  SecretRecord record = TRY(record_of(name));
  Json answer;
  answer["word"] = word;
  if (json::str(record.value, "approved") == to_lower(word) &&
      is_within(json::str(record.value, "approvedAt"), clock_.now(), kApprovalLasts)) {
    LOG_INFO("estate", "the host at " << json::str(question, "from") << " received the recovery key of node " << name);
    answer["seed"] = record.value["seed"];
    return answer;
  }
  Json asking = TRY(who_asks(name));
  for (const Json& one : asking)
    if (json::str(one, "word") == word) return answer;
  if (asking.size() >= kMostAsking) asking.erase(0);
  Json& request = asking.emplace_back(answer);
  request["from"] = json::str(question, "from");
  request["time"] = format_rfc3339(clock_.now());
  record.value["asking"] = std::move(asking);
  TRY(record.write(client_));
  return answer;
}

Result<Json> Registrar::check_takeover(const Deed& deed) {
  const Error unknown(Reason::kUnauthorized, "the server does not know this node or its recovery code");
  if (!is_dns_subdomain(deed.name)) return unknown;
  const auto node = client_.get(api::kNodes, "", deed.name);
  if (!node && !node.error().is(Reason::kNotFound)) return node.error();
  if (!node) {
    // Anybody can get here, so only a name that is still reserved is worth reading the volumes.
    if (!client_.get(api::kSecrets, kSwapNamespace, auth::claim_secret(deed.name))) return unknown;
    TRY(check_deleted_node_replaceable(client_, deed.name));
    return unknown;  // The key to verify the request was deleted with the Node, so it can only be refused.
  }
  const std::string seed = TRY(stored_seed(client_, deed.name));
  if (seed.empty() || !deed.is_by(recovery_key(seed))) return unknown;
  TRY(check_replaceable(client_, **node, {}));
  const int64_t epoch = TRY(stored_next_epoch(client_, **node, clock_.now()));
  return Json{{"nextEpoch", epoch}};
}

Result<Json> Registrar::answer(const Json& question, const GiveName& give_name) {
  if (!question.contains("statement")) return hear_request(question);
  const Statement shown = TRY(Statement::read(json::str(question, "statement")));
  if (json::str(shown.says, "op") == kCheckOp) return check_takeover(shown.deed);
  const std::string& name = shown.deed.name;
  auto record = record_of(name);
  if (!record && !record.error().is(Reason::kNotFound)) return record.error();
  const std::string password = json::str(shown.says, "password");
  if (!record || !shown.deed.is_by(recovery_key(seed_in(record->value))) || json::str(shown.says, "op") != "take" ||
      password.size() < 16)
    return Error(Reason::kUnauthorized, "the server does not accept this identity claim for the node");
  const api::ObjectPtr node = TRY(client_.get(api::kNodes, "", name));
  // Once for each deed: whom the administrator locks out later stays out.
  if (!is_outranked(record->value, node->json(), shown.deed) && is_new_replacement(record->value, shown.deed)) {
    TRY(give_name(name, password));
    record_replacement(record->value, shown.deed);
    for (const char* key : {"asking", "approved"}) record->value.erase(key);
    record->value["swapped"] = format_rfc3339(clock_.now());
    TRY(record->write(client_));
    LOG_INFO("estate", "node " << name << " was replaced by the host at " << json::str(question, "from"));
  } else if (record_adoption(record->value, shown.deed)) {
    TRY(record->write(client_));
  }
  Json answer;
  // A host gives way to a later deed, so it must not see one that only a new recovery code has made.
  const std::string replacement = last_replacement(record->value);
  answer["deed"] = replacement.empty() ? shown.deed.text() : replacement;
  return answer;
}

}  // namespace skerry::estate
