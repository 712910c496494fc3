#include "node/images/signature_gate.h"

#include <algorithm>
#include <utility>

#include "kube/api/signature_policies.h"
#include "node/images/image_volumes.h"
#include "node/images/signature_search.h"
#include "node/sync/mirror_store.h"
#include "node/sync/urgent.h"

namespace skerry::agent {
namespace {

namespace signing = api::signature_policies;

constexpr char kSignatureFailure[] = "SignatureValidationFailed";  // The kubelet has the same reason.
constexpr seconds kSignatureRecheck{10};                           // An import can bring a signature at any time.
constexpr seconds kIdleSearchLifetime{600};
constexpr Backoff kPrefetchBackoff{seconds(10), seconds(3600)};
constexpr int kPrefetchesPerDay = 24;

Images::Answer waiting_answer(std::string reason, std::string message, milliseconds retry_after) {
  Images::Answer answer;
  answer.state = Images::Answer::State::kFailed;
  answer.reason = std::move(reason);
  answer.message = std::move(message);
  answer.retry_after = retry_after;
  return answer;
}

// Fails if the node does not know one of the Secrets yet.
Result<std::vector<runtime::RegistryAuth>> pod_registry_auths(const Mirror& mirror, const Json& pod,
                                                              const std::string& reference) {
  std::vector<runtime::RegistryAuth> auths;
  for (const Json& entry : json::list_of(json::find(pod, "spec"), "imagePullSecrets")) {
    const std::string name = json::str(entry, "name");
    if (name.empty()) continue;
    const auto secret = mirror.lookup({api::kSecrets, json::str(pod, {"metadata", "namespace"}), name});
    if (!secret && secret.error().is(Reason::kServiceUnavailable)) return secret.error();
    if (!secret) continue;
    for (runtime::RegistryAuth& auth : registry_auths(reference, (*secret)->json())) {
      auth.owner = (*secret)->key();
      auths.push_back(std::move(auth));
    }
  }
  return auths;
}

bool is_signed_by_all_keys(const SignaturePolicies& policies, const runtime::ImageSignatures& image) {
  for (const oci::SignaturePolicy& policy : policies)
    for (const oci::SigningKey& key : policy.keys())
      if (!oci::verify_signatures(image.signatures, image.digests(), {key})) return false;
  return true;
}

}  // namespace

SignatureGate::SignatureGate(Parts parts)
    : parts_(std::move(parts)), registries_(parts_.registries_file, parts_.registries) {
  // Static pods start before the mirror has loaded its Services.
  const std::string key = api::make_key(signing::kMarkerNamespace, signing::kMarkerName);
  if (const auto stored = parts_.store.get(api::kServices.group_resource(), key).value_or(nullptr))
    set_marker(json::parse_json(*stored).value_or(Json::object()));
  parts_.mirror.source(api::kServices).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!signing::is_marker(after ? *after : *before)) return;
    const uint64_t generation = set_marker(after ? after->json() : Json());
    parts_.mirror.sync_soon();
    wake_waiters();
    parts_.pulls.post([this, generation] { prefetch(generation, kPrefetchBackoff, 0); });
  });
}

uint64_t SignatureGate::set_marker(const Json& marker) {
  auto next = std::make_shared<Policies>();
  if (!marker.is_null()) next->list = policies_in_marker(marker);
  next->revision = signing::annotated_revision(marker);
  auto state = state_.lock();
  next->generation = state->policies->generation + 1;
  state->policies = next;
  return next->generation;
}

void SignatureGate::wake_waiters() {
  const auto waiters = std::exchange(state_.lock()->waiters, {});
  for (const auto& [uid, wake] : waiters) wake();
}

SignaturePolicies SignatureGate::applying(const std::string& reference, const runtime::ImageInfo& image) {
  const auto all = policies();
  if (all->list.empty()) return {};
  const auto registries = registries_.current();
  return policies_for(all->list, reference, image, registries ? **registries : parts_.registries);
}

Status SignatureGate::verify(const std::string& reference, const runtime::ImageInfo& image) {
  const SignaturePolicies required = applying(reference, image);
  if (required.empty()) return {};
  return check_signatures(required, reference, runtime::load_signatures(parts_.supply.store(), image.id));
}

Status SignatureGate::verify_stored(const std::string& reference) {
  const std::optional<runtime::ImageInfo> image = parts_.supply.store().find(reference);
  return image ? verify(reference, *image) : Status();
}

Images::Answer SignatureGate::check(const Request& request) {
  // A container that has run has had its revision. If the server's is lower now, the marker was deleted there.
  const bool is_current = request.is_restart && parts_.mirror.fresh(api::kServices);
  if (!is_current && policies()->revision < signing::annotated_revision(request.pod))
    return waiting_answer("ContainerCreating", "the node has not received the ImageSignaturePolicies yet", seconds(1));
  if (const Status verified = verify(json::str(request.user, "image"), request.image); !verified)
    return refuse(request, verified.error());
  Images::Answer answer;
  answer.state = Images::Answer::State::kReady;
  return answer;
}

Images::Answer SignatureGate::refuse(const Request& request, const Error& refusal) {
  const std::string uid = json::str(request.pod, {"metadata", "uid"});
  SearchKey key{.reference = json::str(request.user, "image"), .urgent = is_urgent(request.pod)};
  key.may_pull = pull_policy(request.user) != "Never" && is_name_of(key.reference, request.image);
  const auto auths = pod_registry_auths(parts_.mirror, request.pod, key.reference);
  if (!auths) return waiting_answer("ContainerCreating", auths.error().message, kSignatureRecheck);
  for (const runtime::RegistryAuth& auth : *auths) key.owners.insert(auth.owner);

  const MonoTime now = parts_.pulls.clock().mono();
  Images::Answer answer;
  bool starts = false, reports = false;
  {
    auto state = state_.lock();
    std::erase_if(state->searches, [&](const auto& one) {
      return !one.second.is_running && now > one.second.due + kIdleSearchLifetime;
    });
    state->waiters[uid] = request.wake;
    Search& search = state->searches[key];
    if (!search.is_running && search.generation != state->policies->generation) {
      search = Search();
      search.generation = state->policies->generation;
    }
    starts = !search.is_running && now >= search.due;
    search.is_running = search.is_running || starts;
    if (search.has_failed) {
      const milliseconds left =
          search.is_running ? kSignatureRecheck : std::chrono::ceil<milliseconds>(search.due - now);
      answer = waiting_answer(kSignatureFailure, refusal.message + search.error,
                              std::min<milliseconds>(left, kSignatureRecheck));
      reports = search.reported.insert(uid).second;
    }
  }
  if (starts) parts_.pulls.post([this, key, auths = *auths] { search(key, auths); });
  if (reports) record_refusal(request.pod, answer.message);
  return answer;
}

void SignatureGate::search(const SearchKey& key, const std::vector<runtime::RegistryAuth>& auths) {
  Status fetched = fetch(key.reference, auths);
  // The tag may have moved to a signed image. With IfNotPresent, the refused one would otherwise stay forever.
  if (fetched && key.may_pull && !verify_stored(key.reference)) {
    const auto digests = [&] {
      const auto image = parts_.supply.store().find(key.reference);
      return image ? runtime::load_signatures(parts_.supply.store(), image->id).digests() : std::set<std::string>();
    };
    const std::set<std::string> before = digests();
    const auto pulled = key.urgent ? parts_.runtime.pull_image(key.reference, auths)
                                   : parts_.runtime.pull_image_if_allowed(key.reference, auths);
    if (pulled && digests() != before) fetched = fetch(key.reference, auths);
  }
  if (verify_stored(key.reference)) {
    state_.lock()->searches.erase(key);
  } else {
    auto state = state_.lock();
    Search& search = state->searches[key];
    search.is_running = false;
    search.has_failed = true;
    search.due = parts_.pulls.clock().mono() + search.backoff.next();
    search.error = fetched ? "" : "; cannot fetch signatures: " + fetched.error().message;
    search.reported.clear();
  }
  wake_waiters();
}

Status SignatureGate::fetch(const std::string& reference, const std::vector<runtime::RegistryAuth>& auths,
                            bool for_all_keys) {
  const std::optional<runtime::ImageInfo> image = parts_.supply.store().find(reference);
  if (!image) return {};
  const SignaturePolicies required = applying(reference, *image);
  if (required.empty()) return {};
  for_all_keys = for_all_keys && verify(reference, *image);
  supply::Supply::SignatureSearch search(parts_.supply, *image, [&](const runtime::ImageSignatures& signatures) {
    return for_all_keys ? is_signed_by_all_keys(required, signatures)
                        : check_signatures(required, reference, signatures).has_value();
  });
  const auto registries = registries_.current();
  const runtime::RegistryOptions* options = registries ? registries->get() : nullptr;
  // The pod's credentials are for the registry that it has named.
  if (is_name_of(reference, *image)) TRY(search.run(reference, options, auths));
  else TRY(search.run(image->repo_digests.empty() ? "" : image->repo_digests[0], options, {}));
  return registries ? Status() : Status(registries.error());
}

void SignatureGate::prefetch(uint64_t generation, Backoff backoff, int round) {
  if (const auto current = policies(); current->generation != generation || current->list.empty()) return;
  // A policy may have keys that never sign a given image, so this is limited to one round a day.
  const bool for_all_keys = round % kPrefetchesPerDay == 0;
  int next_round = round + 1;
  std::set<SearchKey> searched;
  for (const api::ObjectPtr& object : parts_.mirror.source(api::kPods).all()) {
    const Json pod = object->json();
    if (json::str(pod, {"status", "phase"}) != "Running") continue;
    for (const Json& user : image_users(pod)) {
      SearchKey key{.reference = json::str(user, "image")};
      const auto auths = pod_registry_auths(parts_.mirror, pod, key.reference);
      if (!auths) continue;
      for (const runtime::RegistryAuth& auth : *auths) key.owners.insert(auth.owner);
      if (searched.insert(key).second && !fetch(key.reference, *auths, for_all_keys) && for_all_keys)
        next_round = round;
      if (const Status verified = verify_stored(key.reference); !verified)
        record_refusal(pod, verified.error().message + ". Running containers continue, but cannot restart");
    }
  }
  // The images directory is how users prepare a node for pods that start offline.
  for (const runtime::ImageInfo& image : parts_.supply.store().list())
    if (image.pinned && !image.repo_digests.empty()) (void)fetch(image.id, {}, for_all_keys);
  const milliseconds delay = backoff.next();
  parts_.pulls.post_after(delay,
                          [this, generation, backoff, next_round] { prefetch(generation, backoff, next_round); });
}

void SignatureGate::record_refusal(const Json& pod, const std::string& message) {
  parts_.events.record(client::reference_to(api::kPods, "Pod", *api::Object::from_json(pod)), "Warning",
                       kSignatureFailure, message);
}

}  // namespace skerry::agent
