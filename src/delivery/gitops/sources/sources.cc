#include "delivery/gitops/sources/sources.h"

#include <atomic>
#include <set>

#include "delivery/gitops/sources/remote_cache.h"
#include "delivery/gitops/sources/remote_origin.h"
#include "delivery/gitops/sources/source_access.h"
#include "delivery/gitops/sources/source_keys.h"
#include "delivery/gitops/sources/source_rules.h"
#include "delivery/gitops/sources/source_shelf.h"
#include "delivery/gitops/translate/generated.h"
#include "delivery/source/signatures.h"
#include "kube/api/pod.h"
#include "kube/client/cache.h"
#include "kube/client/events.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/oci/registries.h"

namespace skerry::gitops {

namespace {

constexpr char kNamespaceOfOwnSources[] = "kube-system";
// Fetches at once. Tenants whose servers are slow cannot take the turns of the cluster's own Sources.
constexpr size_t kOwnFetches = 3, kTenantFetches = 4, kFetchesOfOneTenant = 2;
constexpr tree::Bounds kTenantTreeBounds{.files = 20000, .file_bytes = 8 << 20, .bytes = 64 << 20};
constexpr char kCollectTrees[] = "collect";  // a key of the queue that is no Source's
constexpr char kFetchedByHub[] = "hub";      // status.fetchedBy
constexpr seconds kLongestRemoteFetch{120};  // a rendering waits for it

bool is_supplied_source(const Json& object) { return !json::find(object, {"spec", "supplied"}).is_null(); }

bool is_copied_source(const Json& object) {
  return json::str(object, {"spec", "supplied", "by"}).starts_with(kSupplierOfCopy);
}

Result<std::string> namespace_of_secrets(const std::string& own, const Json& spec) {
  std::string ns = json::str(spec, "secretNamespace", own);
  if (ns != own && own != kNamespaceOfOwnSources)
    return Error(Reason::kBadRequest, "secretNamespace is only for Sources of kube-system");
  return ns;
}

bool is_refusal(const Status& status) { return !status && status.error().code == source::kSignatureRefused; }

std::string key_of_source(const Json& object) {
  return api::make_key(json::str(object, {"metadata", "namespace"}), json::str(object, {"metadata", "name"}));
}

std::string owner_of_tree(const Json& object) {
  return is_supplied_source(object) ? "" : json::str(object, {"metadata", "uid"});
}

// When this changes, the origin is asked at once.
std::string occasion_to_fetch(const Json& object) {
  const Json& meta = json::find(object, "metadata");
  return json::str(meta, "uid") + " " + json::dump(json::find(meta, "generation")) + " " +
         json::str(meta, {"annotations", kSyncRequested});
}

// When this changes, what is held must be fetched and verified again.
std::string digest_of_origin(const Json& spec, const source::Secret& keys) {
  std::string all;
  for (const char* kind : {"git", "oci", "archive", "chart"}) all += json::dump(json::find(spec, kind));
  for (const auto& key : keys) all += key.second;
  return tree::digest_of(all);
}

// Does the Source choose its own proxy, or what passes for its registry? Its author may then read the requests.
bool controls_connection(const source::Origin& origin) {
  return origin.plain_http || origin.skip_tls_verify || origin.credentials.contains("proxy") ||
         origin.credentials.contains("ca.crt");
}

// A tenant may pull with the credentials of registries.yaml but must not learn them, either by naming a host of its own
// that matches "*" or by intercepting the connection.
std::shared_ptr<const oci::RegistryOptions> registries_for_tenant(oci::RegistryOptions options, bool may_intercept) {
  if (may_intercept)
    for (auto& [host, config] : options.configs) config.auth = {};
  if (const auto any = options.configs.find("*"); any != options.configs.end()) {
    any->second.auth = {};
    any->second.tls.cert_file = any->second.tls.key_file = "";
  }
  return std::make_shared<const oci::RegistryOptions>(std::move(options));
}

}  // namespace

api::Gvr sources_gvr() { return {"skerry.io", "v1", "sources"}; }

Result<source::Secret> read_secret(client::Client& client, const std::string& ns, const std::string& name) {
  source::Secret secret;
  if (name.empty()) return secret;
  const Json object = TRY(client.get(api::kSecrets, ns, name))->json();
  const Json& data = json::object_or_empty(json::find(object, "data"));
  for (const auto& item : data.items()) secret[item.key()] = base64_decode(json::str(data, item.key())).value_or("");
  return secret;
}

Result<source::Secret> credentials_of_source(client::Client& client, const std::string& own, const Json& spec) {
  const std::string ns = TRY(namespace_of_secrets(own, spec));
  source::Secret credentials = TRY(read_secret(client, ns, json::str(spec, {"secretRef", "name"})));
  source::Secret certificates = TRY(read_secret(client, ns, json::str(spec, {"certSecretRef", "name"})));
  for (const char* key : {"ca.crt", "tls.crt", "tls.key"})
    if (certificates.contains(key)) credentials[key] = certificates[key];
  if (ns != own) credentials.erase("proxy");  // or that namespace would choose what kube-system connects to
  return credentials;
}

class Sources::Impl final : public client::Reconciler {
 public:
  Impl(client::Client& client, Executor& executor, tree::Store& store)
      : client_(client),
        clock_(executor.clock()),
        store_(store),
        shelf_(store, clock_),
        events_(client, executor, "source-controller"),
        controller_("sources", *this, executor, kOwnFetches + kTenantFetches + 1),
        cache_(client, executor, sources_gvr()) {
    cache_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (!after) state_.lock()->just_supplied.erase(before->key());
      controller_.enqueue((after ? after : before)->key());
    });
  }

  void start() {
    for (const std::string& key : shelf_.keys()) controller_.enqueue(key);
    cache_.on_synced([this] { controller_.start(); });
    cache_.start();
  }

  void stop() {
    stopped_ = true;
    handlers_.lock()->clear();
    cache_.stop();
    controller_.stop();
    events_.stop();
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    const api::ObjectPtr object = cache_.get(key);
    if (!object) {
      TRY(key == kCollectTrees ? store_.collect() : forget(key));
      return client::Outcome{};
    }
    const Json value = object->json();
    const Json& spec = json::find(value, "spec");
    if (json::boolean(spec, "suspend") || is_supplied_source(value)) {
      if (!json::boolean(spec, "suspend")) TRY(take_postponed(key));
      const Status supplied = last_supply(value);
      TRY(tell(*object, value, supplied ? check_verified(value) : supplied));
      // Its keys may change, and Secrets are not watched.
      return needs_signature(spec) ? client::Outcome{source_delay(spec, 0)} : client::Outcome{};
    }
    if (const std::optional<Status> pinned = take_from_hub(*object, value)) {
      state_.lock()->progress.erase(key);
      TRY(tell(*object, value, *pinned, kFetchedByHub));
      return client::Outcome{*pinned ? seconds(0) : seconds(10)};
    }
    Progress& progress = state_.lock()->progress[key];
    if (const std::string occasion = occasion_to_fetch(value); occasion != progress.occasion) {
      progress.occasion = occasion;
      progress.due = {};
      progress.failures = 0;
      progress.attempt = {};
    }
    if (clock_.mono() >= progress.due) {
      const auto turn = take_turn(*object);
      if (!turn) return client::Outcome{};
      progress.attempt = fetch(*object, value, progress);
      if (!progress.attempt) collect_after(seconds(progress.attempt.error().is(Reason::kServiceUnavailable) ? 600 : 2));
      if (is_outdated(*object)) return client::Outcome{};
      progress.failures = progress.attempt ? 0 : progress.failures + 1;
      const seconds asked_to_wait(progress.attempt ? 0 : progress.attempt.error().retry_after_s);
      progress.due = clock_.mono() + std::max<milliseconds>(source_delay(spec, progress.failures), asked_to_wait);
    }
    controller_.enqueue_after(key,
                              std::max(milliseconds(1), std::chrono::ceil<milliseconds>(progress.due - clock_.mono())));
    Status attempt = progress.attempt;
    // A key can be removed while the fetch keeps failing. The changed status makes the copies follow.
    if (!attempt && !check_verified(value))
      attempt.error().message += "; the stored files are withheld until they are verified again";
    TRY(tell(*object, value, attempt));
    return client::Outcome{};
  }

  Result<source::Snapshot> current(const std::string& key) {
    const Json object = TRY(get(key));
    auto snapshot = shelf_.load(TRY(note_of(key, object)));
    return snapshot ? snapshot : shelf_.load(TRY(note_of(key, object)));  // it may have been replaced just now
  }

  Status supply(const std::string& key, const source::Snapshot& snapshot) {
    std::lock_guard lock(supplying_);
    const auto object = get(key);
    if (object && !is_supplied_source(*object))
      return Error(Reason::kConflict, "the Source " + key + " has an origin of its own");
    state_.lock()->just_supplied.insert(key);
    const bool suspended = object && json::boolean(*object, {"spec", "suspend"});
    if (!suspended) TRY(shelf_.remove(SourceShelf::postponed(key)));
    Status kept = keep_supplied(key, snapshot, suspended);
    note_supply(key, kept);
    return kept;
  }

  void note_supply(const std::string& key, const Status& outcome) {
    // Only new files end a refusal.
    if (!outcome && !is_refusal(outcome) && shelf_.note(key) && is_refusal(last_supply(get(key).value_or(Json()))))
      return;
    state_.lock()->supplies[key] = outcome;
    controller_.enqueue(key);
  }

  Result<source::Snapshot> fetch_revision(const std::string& key, const std::string& revision) {
    const Json object = TRY(get(key));
    if (is_supplied_source(object)) return Error(Reason::kBadRequest, "the Source " + key + " has no other revisions");
    source::Origin origin = TRY(origin_with_secrets(object));
    select_revision(origin, revision);
    const source::Limits limits = TRY(limits_of(object, origin));
    source::Memo memo;
    if (note_of(key, object)) memo.objects = [&] { return shelf_.git_objects(key); };
    auto fetched = source::fetch(origin, store_, memo, limits);
    collect_after(seconds(600));
    return *TRY(std::move(fetched)).snapshot;
  }

  Result<tree::Tree> fetch_remote(const std::string& key, const render::Remote& remote) {
    Json object = TRY(get(key));
    source::Origin origin = TRY(origin_of_remote(remote));
    if (hub_link.is_loading()) return Error(Reason::kServiceUnavailable, "the site has not read its bundle yet");
    if (const auto pin = hub_link.pinned(key, origin)) return pin->tree;
    const bool is_own = json::str(object, {"metadata", "namespace"}) == kNamespaceOfOwnSources;
    RemoteCache cache(store_, clock_, key, json::str(object, {"metadata", "uid"}),
                      is_own ? tree::Bounds().bytes : kTenantTreeBounds.bytes);
    return cache.get(origin, [&](const source::Memo& memo) -> Result<source::Fetched> {
      TRY(add_remote_credentials(client_, object, origin));
      return fetch_named_origin(object, origin, memo);
    });
  }

  Result<source::Fetched> fetch_named_origin(Json object, const source::Origin& origin, const source::Memo& memo) {
    // Whoever wrote the Source, it is the author of a file who chose this URL.
    object["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    source::Limits limits = TRY(limits_of(object, origin));
    limits.timeout = std::min<milliseconds>(limits.timeout, kLongestRemoteFetch);
    const Absence away;
    auto fetched = source::fetch(origin, store_, memo, limits);
    if (!fetched || fetched->snapshot) collect_after(seconds(600));
    return fetched;
  }

  Status check_verified(const Json& object) {
    const Json& spec = json::find(object, "spec");
    const std::string key = key_of_source(object);
    if (is_copied_source(object)) {
      const Status supplied = last_supply(object);
      return is_refusal(supplied) ? supplied : Status();
    }
    if (!needs_signature(spec)) return {};
    const auto held = note_of(key, object);
    if (!held || is_for_spec(*held, object)) return {};
    if (!spec.contains("git"))
      return source::signature_refusal("its files have not been verified with the current keys and settings");
    if (held->etag == kFetchedByHub && held->told.contains("signer")) return {};
    const Status verified = verify_stored_commit(object, json::str(held->told, "revision"));
    return verified ? verified : source::signature_refusal(verified.error().message);
  }

  bool is_up_to_date(const Json& object) {
    const Json& spec = json::find(object, "spec");
    const std::string key = key_of_source(object);
    const auto held = note_of(key, object);
    if (!held || is_supplied_source(object) || json::boolean(spec, "suspend")) return held && check_verified(object);
    if (const auto pin = pin_of(object))
      return json::str(held->told, "digest") == pin->tree.digest() &&
             json::str(held->told, "revision") == pin->revision;
    const bool is_leaving_hub = json::str(object, {"status", "fetchedBy"}) == kFetchedByHub &&
                                held->etag == kFetchedByHub && !hub_link.holds_back(key, origin_of_source(spec));
    return !is_leaving_hub && is_for_spec(*held, object);
  }

  // A rollback to a bundle without a pin for the Source restores what it had fetched by itself. Otherwise it would
  // resolve its range or branch to the version that is being undone.
  std::optional<source::Snapshot> pin_of(const Json& object) {
    const std::string key = key_of_source(object);
    const source::Origin origin = origin_of_source(json::find(object, "spec"));
    if (auto pin = hub_link.pinned(key, origin)) return pin;
    if (!hub_link.is_rollback() || hub_link.holds_back(key, origin)) return std::nullopt;
    const auto own = note_of(SourceShelf::before_hub(key), object);
    if (!own || !is_for_spec(*own, object)) return std::nullopt;
    auto snapshot = shelf_.load(*own);
    return snapshot ? std::optional(std::move(*snapshot)) : std::nullopt;
  }

  bool rolls_back(const std::string& key) {
    if (hub_link.rolls_back(key)) return true;
    if (!hub_link.is_rollback()) return false;
    const auto object = get(key);
    return object && pin_of(*object);
  }

  void on_change(std::function<void(const std::string&)> handler) { handlers_.lock()->push_back(std::move(handler)); }
  tree::Store& store() { return store_; }

  decltype(source::Limits::registries) registries;  // set before start()
  HubLink hub_link{[this] {
    for (const api::ObjectPtr& object : cache_.all()) controller_.enqueue(object->key());
  }};

 private:
  // Belongs to the reconcile of its key.
  struct Progress {
    std::string occasion;
    MonoTime due{};
    int failures = 0;
    Status attempt;
    std::string origin;                // of that attempt
    std::optional<std::string> etag;   // newer than the note's, and not worth a write
    std::optional<uint64_t> whole_at;  // the store's losses when the tree was last seen whole
  };
  struct State {
    std::map<std::string, Progress> progress;
    std::map<std::string, Status> supplies;
    std::set<std::string> just_supplied;  // their Sources may be yet to come
    std::multiset<std::string> fetching;  // namespaces
    std::vector<std::string> waiting;     // for a turn
  };

  // Not from the cache: the caller's may be ahead of ours.
  Result<Json> get(const std::string& key) {
    const auto name = api::split_key(key);
    return TRY(client_.get(sources_gvr(), name.first, name.second))->json();
  }

  // Never what an earlier Source of that name has left.
  Result<SourceShelf::Note> note_of(const std::string& key, const Json& object) {
    auto note = shelf_.note(key);
    if (note && note->owner != owner_of_tree(object))
      return Error(Reason::kNotFound, "the Source " + key + " has no files yet");
    return note;
  }

  // After a restart, a copy stays refused until its supplier says otherwise.
  Status last_supply(const Json& object) {
    auto state = state_.lock();
    if (const auto known = state->supplies.find(key_of_source(object)); known != state->supplies.end())
      return known->second;
    const Json& ready = api::find_condition(object, "Ready");
    const bool was_refused = is_copied_source(object) && json::str(ready, "reason") == kVerificationFailed;
    return was_refused ? Status(source::signature_refusal(json::str(ready, "message"))) : Status();
  }

  Result<source::Secret> trusted_keys(const Json& object) {
    const Json& spec = json::find(object, "spec");
    const std::string ns = TRY(namespace_of_secrets(json::str(object, {"metadata", "namespace"}), spec));
    return keys_of_source(client_, ns, spec);
  }

  Status verify_stored_commit(const Json& object, const std::string& revision) {
    source::Origin origin = origin_of_source(json::find(object, "spec"));
    origin.keys = TRY(trusted_keys(object));
    return source::verify_stored(origin, revision, store_, shelf_.git_objects(key_of_source(object)));
  }

  bool is_for_spec(const SourceShelf::Note& note, const Json& object) {
    const Json& spec = json::find(object, "spec");
    if (note.origin == digest_of_origin(spec, {})) return true;
    const auto keys = trusted_keys(object);
    return keys && note.origin == digest_of_origin(spec, *keys);
  }

  bool is_outdated(const api::Object& object) const {
    const api::ObjectPtr now = cache_.get(object.key());
    return stopped_ || !now || now->meta().uid != object.meta().uid ||
           now->meta().generation != object.meta().generation;
  }

  // Null: the key is run again when somebody's turn has ended.
  std::shared_ptr<void> take_turn(const api::Object& object) {
    const std::string ns = object.meta().ns;
    auto state = state_.lock();
    const size_t own = state->fetching.count(kNamespaceOfOwnSources);
    if (ns == kNamespaceOfOwnSources
            ? own >= kOwnFetches
            : state->fetching.size() - own >= kTenantFetches || state->fetching.count(ns) >= kFetchesOfOneTenant) {
      if (std::ranges::count(state->waiting, object.key()) == 0) state->waiting.push_back(object.key());
      return nullptr;
    }
    return {this, [place = state->fetching.insert(ns)](Impl* self) {
              auto later = self->state_.lock();
              later->fetching.erase(place);
              for (const std::string& key : std::exchange(later->waiting, {})) self->controller_.enqueue(key);
            }};
  }

  Result<source::Origin> origin_with_secrets(const Json& object) {
    const Json& spec = json::find(object, "spec");
    const std::string own = json::str(object, {"metadata", "namespace"});
    source::Origin origin = origin_of_source(spec);
    origin.credentials = TRY(credentials_of_source(client_, own, spec));
    origin.keys = TRY(trusted_keys(object));
    return origin;
  }

  Result<source::Limits> limits_of(const Json& object, const source::Origin& origin) {
    const std::string ns = json::str(object, {"metadata", "namespace"});
    source::Limits limits;
    TRY(guard_fetch(client_, object, origin, limits));
    if (ns != kNamespaceOfOwnSources) limits.bounds = kTenantTreeBounds;
    const milliseconds asked = source_timeout(json::find(object, "spec"));
    if (ns == kNamespaceOfOwnSources || asked < limits.timeout) limits.timeout = asked;
    limits.registries = registries;
    if (registries && ns != kNamespaceOfOwnSources)
      limits.registries =
          [this, may_intercept = controls_connection(origin)]() -> Result<std::shared_ptr<const oci::RegistryOptions>> {
        return registries_for_tenant(*TRY(registries()), may_intercept);
      };
    limits.cancelled = [this] { return stopped_.load(); };
    return limits;
  }

  Status fetch(const api::Object& object, const Json& value, Progress& progress) {
    const std::string key = object.key();
    const source::Origin origin = TRY(origin_with_secrets(value));
    source::Limits limits = TRY(limits_of(value, origin));
    const auto is_obsolete = [&] { return is_outdated(object) || hub_link.pinned(key, origin).has_value(); };
    limits.cancelled = is_obsolete;
    const std::string asked = digest_of_origin(json::find(value, "spec"), origin.keys);
    const uint64_t losses = store_.losses();
    source::Memo memo;
    if (std::exchange(progress.origin, asked) == asked && !progress.attempt) memo.failure = progress.attempt.error();
    // The hub's copy of a revision may lack files.
    if (const auto held = note_of(key, value);
        held && held->etag != kFetchedByHub && (progress.whole_at == losses || shelf_.is_whole(*held))) {
      progress.whole_at = losses;
      memo.objects = [&] { return shelf_.git_objects(key); };
      if (held->origin == asked) memo.revision = json::str(held->told, "revision");
      memo.etag = progress.etag.value_or(held->etag);
    }
    const Absence away;
    const source::Fetched fetched = TRY(source::fetch(origin, store_, memo, limits));
    if (is_obsolete()) return Error(Reason::kConflict, "the Source changed during the request");
    if (fetched.snapshot) {
      const SourceShelf::Note note{object.meta().uid, asked, fetched.etag};
      TRY(shelf_.put(key, *fetched.snapshot, note, fetched.objects));
      announce(key);
    }
    progress.etag = fetched.etag;
    if (!hub_link.is_rollback() && shelf_.note(SourceShelf::before_hub(key)))
      TRY(shelf_.remove(SourceShelf::before_hub(key)));
    return {};
  }

  Status keep_own_files(const std::string& key, const Json& status, const SourceShelf::Note& held) {
    if (status.contains("fetchedBy") || hub_link.is_rollback() ||
        json::str(status, "digest") != json::str(held.told, "digest") || !shelf_.is_whole(held))
      return {};
    const source::Snapshot files = TRY(shelf_.load(held));
    TRY(shelf_.put(SourceShelf::before_hub(key), files, held));
    return {};
  }

  // Nothing if the Source is to be fetched from its origin.
  std::optional<Status> take_from_hub(const api::Object& object, const Json& value) {
    const std::string key = object.key();
    const Json& spec = json::find(value, "spec");
    const source::Origin origin = origin_of_source(spec);
    const std::string asked = digest_of_origin(spec, {});
    const auto held = note_of(key, value);
    if (const auto pin = pin_of(value)) {
      if (Status kept = held ? keep_own_files(key, json::find(value, "status"), *held) : Status(); !kept) return kept;
      if (held && held->origin == asked && is_up_to_date(value) && shelf_.is_whole(*held)) return Status();
      const auto stored = shelf_.put(key, *pin, {object.meta().uid, asked, kFetchedByHub});
      if (!stored) return Status(stored.error());
      announce(key);
      return Status();
    }
    // Otherwise it would resolve a range again while its bundle is being replaced, or after a restore.
    if (json::str(value, {"status", "fetchedBy"}) != kFetchedByHub || !hub_link.holds_back(key, origin))
      return std::nullopt;
    if (!held) return Status(Error(Reason::kServiceUnavailable, "the hub has not sent its files yet"));
    return held->origin == asked ? std::optional(Status()) : std::nullopt;
  }

  // With supplying_ held.
  Status keep_supplied(const std::string& key, const source::Snapshot& snapshot, bool for_later = false) {
    if (TRY(shelf_.put(for_later ? SourceShelf::postponed(key) : key, snapshot, {}))) announce(key);
    return {};
  }

  Status take_postponed(const std::string& key) {
    std::lock_guard lock(supplying_);
    const auto note = shelf_.note(SourceShelf::postponed(key));
    if (!note || json::boolean(TRY(get(key)), {"spec", "suspend"})) return {};
    const source::Snapshot snapshot = TRY(shelf_.load(*note));
    TRY(keep_supplied(key, snapshot));
    return shelf_.remove(SourceShelf::postponed(key));
  }

  Status forget(const std::string& key) {
    std::lock_guard lock(supplying_);
    {
      auto state = state_.lock();
      state->progress.erase(key);
      if (state->just_supplied.contains(key)) return {};
    }
    if (const auto object = get(key); object || !object.error().is(Reason::kNotFound))
      return object ? Status() : object.error();
    state_.lock()->supplies.erase(key);
    TRY(shelf_.remove(SourceShelf::postponed(key)));
    TRY(shelf_.remove(SourceShelf::before_hub(key)));
    TRY(RemoteCache::remove_all(store_, key));
    TRY(shelf_.remove(key));
    announce(key);
    return {};
  }

  void announce(const std::string& key) {
    collect_after(seconds(2));  // when its readers have let go of the tree before
    auto handlers = handlers_.lock();
    for (const auto& handler : *handlers) handler(key);
  }

  void collect_after(milliseconds delay) { controller_.enqueue_after(kCollectTrees, delay); }

  Status tell(const api::Object& object, Json value, const Status& attempt, const char* fetched_by = nullptr) {
    const auto held = note_of(object.key(), value);
    if (!held && !held.error().is(Reason::kNotFound)) return held.error();
    const Json before = json::find(value, "status");
    Json status = source_status(value, held ? held->told : Json(), attempt, clock_.now());
    if (fetched_by != nullptr) status["fetchedBy"] = fetched_by;
    if (status == before) return {};
    value["status"] = status;
    TRY(client_.update_status(sources_gvr(), object.meta().ns, std::move(value)));

    const Json &ready = status["conditions"][0], &earlier = json::list_of(before, "conditions");
    const std::string message = json::str(ready, "message"), subject = json::str(status, "message");
    const auto about = client::reference_to(sources_gvr(), "Source", object);
    if (json::str(ready, "status") == "False") {
      if (!earlier.empty() && json::str(earlier[0], "message") == message) return {};
      events_.record(about, "Warning", json::str(ready, "reason"), message);
      LOG_WARN("sources", object.key() << ": " << message);
    } else if (held && json::str(before, "revision") != json::str(status, "revision")) {
      events_.record(about, "Normal", "NewRevision", message + (subject.empty() ? "" : ": " + subject));
    } else if (!earlier.empty() && json::str(earlier[0], "status") == "False") {
      events_.record(about, "Normal", json::str(ready, "reason"), message);
    }
    return {};
  }

  client::Client& client_;
  const Clock& clock_;
  tree::Store& store_;
  SourceShelf shelf_;
  std::atomic<bool> stopped_{false};
  Guarded<State> state_;
  Guarded<std::vector<std::function<void(const std::string&)>>> handlers_;
  Mutex supplying_;  // guards the roots of supplied trees
  client::EventRecorder events_;
  client::Controller controller_;
  client::Cache cache_;
};

Sources::Sources(client::Client& client, Executor& executor, tree::Store& store)
    : impl_(std::make_unique<Impl>(client, executor, store)) {}
Sources::~Sources() { stop(); }
void Sources::use_registries(decltype(source::Limits::registries) registries) {
  impl_->registries = std::move(registries);
}
void Sources::start() { impl_->start(); }
void Sources::stop() { impl_->stop(); }
Result<source::Snapshot> Sources::current(const std::string& key) { return impl_->current(key); }
void Sources::on_change(std::function<void(const std::string&)> handler) { impl_->on_change(std::move(handler)); }
Status Sources::supply(const std::string& key, const source::Snapshot& snapshot) {
  return impl_->supply(key, snapshot);
}
void Sources::supply_failed(const std::string& key, const Error& why) { impl_->note_supply(key, why); }
Result<source::Snapshot> Sources::fetch_revision(const std::string& key, const std::string& revision) {
  return impl_->fetch_revision(key, revision);
}
Result<tree::Tree> Sources::fetch_remote(const std::string& key, const render::Remote& remote) {
  return impl_->fetch_remote(key, remote);
}
HubLink& Sources::hub_link() { return impl_->hub_link; }
bool Sources::has_pin(const Json& source) { return impl_->pin_of(source).has_value(); }
bool Sources::rolls_back(const std::string& key) { return impl_->rolls_back(key); }
Status Sources::check_verified(const Json& source) { return impl_->check_verified(source); }
bool Sources::is_up_to_date(const Json& source) { return impl_->is_up_to_date(source); }
Result<source::Fetched> Sources::fetch_origin(const std::string& ns, const source::Origin& origin,
                                              const source::Memo& memo) {
  return impl_->fetch_named_origin({{"metadata", {{"namespace", ns}}}}, origin, memo);
}
tree::Store& Sources::store() { return impl_->store(); }

}  // namespace skerry::gitops
