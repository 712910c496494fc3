#include "node/sync/pod_certificates.h"

#include <algorithm>

#include "kube/api/pod_certificates.h"
#include "kube/auth/certificates.h"
#include "kube/auth/pem.h"
#include "kube/auth/pod_keys.h"
#include "lib/base/strings.h"
#include "node/sync/tokens.h"

namespace skerry::agent {
namespace {

using api::pod_certificates::kRequests;

// Certificates share the key space of tokens. Releases without certificates thus delete the keys along with their pods.
constexpr std::string_view kCertificateInfix = "/certificate-";
constexpr const char* kRequestWatchKey = "watch";
// This limits the requests of a node whose clock is far ahead.
constexpr std::chrono::minutes kLeastCertificateUse{5};
// The watch normally reports the answer long before.
constexpr std::chrono::minutes kRequestPollPeriod{5};

std::chrono::nanoseconds wall_offset_of(const Clock& clock) {
  return clock.now().time_since_epoch() - clock.mono().time_since_epoch();
}

Json certificate_spec(const TokenRequest& pod, const Json& projection) {
  Json spec = json::object_of("signerName", json::str(projection, "signerName"), "podName", pod.pod_name, "podUID",
                              pod.pod_uid, "serviceAccountName", pod.service_account);
  if (const int64_t lifetime_s = json::integer(projection, "maxExpirationSeconds"); lifetime_s > 0)
    spec["maxExpirationSeconds"] = lifetime_s;
  if (const Json& annotations = json::find(projection, "userAnnotations"); !annotations.empty())
    spec["unverifiedUserAnnotations"] = annotations;
  spec["keyType"] = json::str(projection, "keyType");  // create_request() replaces it with the key.
  return spec;
}

}  // namespace

PodCertificates::PodCertificates(Parts parts)
    : parts_(std::move(parts)),
      clock_(parts_.uplink_work.clock()),
      controller_("pod-certificates", *this, parts_.uplink_work, 2),
      wall_ahead_(wall_offset_of(clock_)) {
  for (const auto& [key, text] : parts_.state.list(state_keys::kTokens)) {
    if (key.find(kCertificateInfix) == std::string::npos) continue;
    const Json note = json::parse_json(text).value_or(Json());
    entries_[key.substr(std::string_view(state_keys::kTokens).size())].credential = {json::str(note, "key"),
                                                                                     json::str(note, "chain")};
  }
}

PodCertificates::~PodCertificates() { stop(); }

void PodCertificates::start() {
  on_return_.emplace(parts_.uplink, [this] { enqueue_for_request(""); });
  controller_.start();
}

void PodCertificates::stop() {
  on_return_.reset();
  controller_.stop();
  watch_.reset();
}

client::Key PodCertificates::key(const Json& pod, const Json& projection) {
  const TokenRequest owner = token_request(pod, Json());
  const Json spec = certificate_spec(owner, projection);
  return owner.pod_uid + std::string(kCertificateInfix) + auth::sha256_hex(json::dump(spec)).substr(0, 32);
}

Result<PodCredential> PodCertificates::get(const Json& pod, const Json& projection) {
  const client::Key wanted = key(pod, projection);
  const MutexLock lock(mutex_);
  Entry& entry = entries_[wanted];
  if (entry.spec.is_null()) {
    const TokenRequest owner = token_request(pod, Json());
    entry.ns = owner.ns;
    entry.spec = certificate_spec(owner, projection);
    controller_.enqueue(wanted);
  }
  if (!entry.credential.chain_pem.empty()) return entry.credential;
  const std::string prefix = "no certificate from signer " + json::str(projection, "signerName") + ": ";
  if (entry.failure)
    return Error(client::try_later(*entry.failure) ? Reason::kServiceUnavailable : entry.failure->reason,
                 prefix + entry.failure->message);
  return Error(Reason::kServiceUnavailable,
               prefix + "waiting for the answer to the PodCertificateRequest, which needs that signer to be running");
}

Result<client::Outcome> PodCertificates::reconcile(const client::Key& key) {
  if (key == kRequestWatchKey) {
    update_watch();
    return client::Outcome{};
  }
  Entry before;
  {
    const MutexLock lock(mutex_);
    const auto it = entries_.find(key);
    if (it == entries_.end() || it->second.spec.is_null()) return client::Outcome{};
    if (const auto left = it->second.due - clock_.mono(); left.count() > 0)
      return client::Outcome{std::chrono::ceil<milliseconds>(left)};
    before = it->second;
  }
  Attempt attempt = before.attempt;
  const Result<Json> issued = advance(before, attempt);

  MutexLock lock(mutex_);
  const auto it = entries_.find(key);
  if (it == entries_.end()) return client::Outcome{};  // The pod has ended meanwhile.
  Entry& entry = it->second;
  entry.attempt = attempt;
  milliseconds wait = kRequestPollPeriod;
  if (!issued) {
    wait = note_failure(entry, issued.error());
  } else if (!issued->is_null()) {
    accept(key, entry, *issued);
    wait = std::max(milliseconds(1), std::chrono::ceil<milliseconds>(entry.due - clock_.mono()));
  } else if (before.attempt.request_name.empty()) {
    controller_.enqueue(key);  // The watch may have reported the answer before the request's name was recorded.
  }
  if (entry.attempt.request_name != before.attempt.request_name) controller_.enqueue(kRequestWatchKey);
  const bool has_news = issued ? !issued->is_null()
                               : entry.credential.chain_pem.empty() &&
                                     (!before.failure || before.failure->message != issued.error().message);
  lock.unlock();
  if (has_news) parts_.changed(json::str(before.spec, "podUID"));
  return client::Outcome{wait};
}

Result<Json> PodCertificates::advance(const Entry& entry, Attempt& attempt) {
  if (attempt.request_name.empty()) {
    TRY(create_request(entry, attempt));
    return Json();
  }
  const auto object = parts_.uplink.get(kRequests, entry.ns, attempt.request_name);
  if (!object && client::try_later(object.error())) return object.error();
  if (!object) {
    attempt.request_name.clear();
    return Error(Reason::kNotFound, "the PodCertificateRequest was deleted before the node had an answer");
  }
  Json request = (*object)->json();
  const Json& decision = api::pod_certificates::decision_of(request);
  if (decision.is_null()) return Json();
  const std::string type = json::str(decision, "type");
  if (type == "Issued") return request;
  attempt.request_name.clear();
  return Error(Reason::kForbidden, "the PodCertificateRequest has the condition " + type + " (" +
                                       json::str(decision, "reason") + "): " + json::str(decision, "message"));
}

Status PodCertificates::create_request(const Entry& entry, Attempt& attempt) {
  Json spec = entry.spec;
  const api::ObjectPtr node = parts_.mirror.source(api::kNodes).get(parts_.node_name);
  if (!node) return Error(Reason::kServiceUnavailable, "the node is not registered yet");
  spec["nodeName"] = parts_.node_name;
  spec["nodeUID"] = node->meta().uid;
  spec["serviceAccountUID"] =
      TRY(parts_.uplink.get(api::kServiceAccounts, entry.ns, json::str(spec, "serviceAccountName")))->meta().uid;
  if (attempt.key_pem.empty()) attempt.key_pem = TRY(auth::make_pod_key(json::str(spec, "keyType")));
  spec.erase("keyType");
  spec["stubPKCS10Request"] = base64_encode(TRY(auth::make_stub_request(attempt.key_pem)));

  Json request = json::object_of("apiVersion", kRequests.api_version(), "kind", "PodCertificateRequest", "spec", spec);
  request["metadata"]["generateName"] = "req-";
  request["metadata"]["ownerReferences"].push_back(
      json::object_of("apiVersion", "v1", "kind", "Pod", "name", spec["podName"], "uid", spec["podUID"]));
  attempt.requested = clock_.mono();
  attempt.request_name = TRY(parts_.uplink.create(kRequests, entry.ns, std::move(request)))->meta().name;
  return {};
}

void PodCertificates::accept(const client::Key& key, Entry& entry, const Json& request) {
  entry.credential = {entry.attempt.key_pem, ""};
  for (const auth::PemBlock& block : auth::pem_blocks(json::str(request, {"status", "certificateChain"})))
    entry.credential.chain_pem += block.pem;
  parts_.state.put(state_keys::kTokens + key,
                   json::dump(json::object_of("key", entry.credential.key_pem, "chain", entry.credential.chain_pem)));
  parts_.state.sync_soon();

  const WallTime created = parse_rfc3339(json::str(request, {"metadata", "creationTimestamp"})).value_or(WallTime());
  const WallTime refresh = parse_rfc3339(json::str(request, {"status", "beginRefreshAt"})).value_or(created);
  const MonoTime now = clock_.mono();
  // If this machine's clock is ahead, it may be the server's that is wrong, and pods would soon see an expired date.
  const MonoTime due = std::min(entry.attempt.requested + (refresh - created), now + (refresh - clock_.now()));
  // It counts from the request, because an answer that was read late may already have expired.
  entry.due = std::max(due, entry.attempt.requested + kLeastCertificateUse);
  entry.attempt = {};
  entry.failure.reset();
  entry.retry.reset();
}

// Returns the time until the next try. The server's return shortens it, unless the request was refused.
milliseconds PodCertificates::note_failure(Entry& entry, const Error& error) {
  entry.failure = error;
  const milliseconds wait = entry.retry.next();
  if (client::try_later(error)) return std::min<milliseconds>(wait, seconds(10));
  const client::ObjectReference pod{
      "v1", "Pod", entry.ns, json::str(entry.spec, "podName"), json::str(entry.spec, "podUID"), "", ""};
  parts_.events.record(pod, "Warning", "FailedPodCertificate",
                       "No new certificate from signer " + json::str(entry.spec, "signerName") + ": " + error.message);
  entry.due = clock_.mono() + wait;
  return wait;
}

void PodCertificates::update_watch() {
  MutexLock lock(mutex_);
  const bool is_needed =
      std::ranges::any_of(entries_, [](const auto& entry) { return !entry.second.attempt.request_name.empty(); });
  lock.unlock();
  if (!is_needed) watch_.reset();
  if (!is_needed || watch_) return;
  watch_ = std::make_unique<client::Cache>(
      parts_.uplink, parts_.uplink_work, kRequests,
      client::CacheOptions{.ns = "", .label_selector = "", .field_selector = "spec.nodeName=" + parts_.node_name});
  watch_->add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    enqueue_for_request((after ? after : before)->meta().name);
  });
  watch_->start();
}

void PodCertificates::enqueue_for_request(const std::string& name) {
  const MutexLock lock(mutex_);
  for (const auto& [key, entry] : entries_)
    if (name.empty() || entry.attempt.request_name == name) controller_.enqueue(key);
}

void PodCertificates::check_clock() {
  const MutexLock lock(mutex_);
  const auto ahead = wall_offset_of(clock_);
  if (std::chrono::abs(ahead - std::exchange(wall_ahead_, ahead)) <= std::chrono::minutes(1)) return;
  for (auto& [key, entry] : entries_) {
    entry.due = {};
    controller_.enqueue(key);
  }
}

void PodCertificates::forget_pod(const std::string& pod_uid) {
  const MutexLock lock(mutex_);
  for (auto it = entries_.lower_bound(pod_uid + "/"); it != entries_.end() && it->first.starts_with(pod_uid + "/");) {
    parts_.state.erase(state_keys::kTokens + it->first);
    controller_.cancel_timer(it->first);
    controller_.enqueue(kRequestWatchKey);
    it = entries_.erase(it);
  }
}

}  // namespace skerry::agent
