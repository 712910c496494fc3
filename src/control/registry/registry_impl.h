// Registry::Impl: what the files of this folder share. registry.cc: life, applying; commit.cc; read.cc: get, list;
// watch.cc; create.cc, update.cc, remove.cc: writes; ownership.cc: managedFields; subresource.cc, eviction.cc:
// subresources.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/registry/claims.h"
#include "control/registry/collection.h"
#include "control/registry/convert.h"
#include "control/registry/encoding.h"
#include "control/registry/event_expiry.h"
#include "control/registry/list_snapshot.h"
#include "control/registry/messages.h"
#include "control/registry/quotas.h"
#include "control/registry/registry.h"
#include "control/registry/service_allocator.h"
#include "control/registry/strategy.h"
#include "control/registry/views.h"
#include "kube/api/decode.h"
#include "lib/base/guarded.h"
#include "lib/base/thread.h"

namespace skerry::registry {

// How often a write is tried while others are faster.
inline constexpr int kMaxAttempts = 100;

// One request on its way.
struct Call {
  const api::ResourcePtr& row_ptr;
  const api::Resource& row;     // what the request addresses
  const api::Resource& stored;  // the row that keeps the objects
  Collection& collection;
  api::Request& request;
  const Hooks& hooks;
  api::FieldValidation validation = api::FieldValidation::kWarn;
  std::vector<std::string> warnings;  // not told yet
  std::string managed = {};    // metadata.managedFields, encoded: of the object until now, then of what comes of it
  bool created = false;        // by a request that would have changed it
  api::ObjectPtr before = {};  // what this attempt changes or deletes
  api::ObjectPtr managed_from = {};  // these two are for managed_before()
  std::string managed_text = {};

  std::string key() const { return api::make_key(request.ns, request.name); }
  // The metadata.managedFields of `before`, until that changes.
  std::string_view managed_before() {
    if (std::exchange(managed_from, before) != before) managed_text = before ? before->managed_fields() : "";
    return managed_text;
  }
  api::ManagedTexts managed_texts() { return {managed_before(), &managed}; }
  void tell_warnings() {
    if (hooks.warn) hooks.warn(warnings);
    warnings.clear();
  }
};

// A write as the store's listener gets it back.
struct Write {
  Collection* collection = nullptr;
  std::string key;
  bool deletes = false;
  Encoded after;
  api::ObjectPtr result;        // what was made of it; for a deletion the last state
  std::optional<Json> value{};  // of `after`, for observers
};
struct Writes {
  std::vector<Write> writes;
  std::string user{};  // whose request they serve
};

// Given where a put is the last step of a request, so that it can become a DecidedWrite.
struct Deferral {
  enum class Reply { kObject, kCreatedObject, kCreatedStatus };
  const Call* call = nullptr;
  Reply reply = Reply::kObject;
  bool insists_on_name = false;  // It is a create that fails if the name is taken.
};

struct PutMode {
  bool is_volatile = false, deletes = false, keeps_going = false;  // as in store::Transaction
  Deferral deferral{};
};

// Names the user whose request this thread executes, for the writes that it commits. Admission may nest requests.
// In a simulation all threads are one, so writes have no user there.
struct ExecutingUser {
  explicit ExecutingUser(const std::string& user) : name(user), outer(current) {
    if (!skerry::detail::simulator) current = this;
  }
  ~ExecutingUser() { current = outer; }

  static inline thread_local const ExecutingUser* current = nullptr;
  const std::string& name;
  const ExecutingUser* const outer;
};

struct Registry::Impl {
  Impl(store::Store& s, const api::Catalog& c, const Clock& k, Random& r, Options o)
      : store(s), catalog(c), clock(k), random(r), options(std::move(o)) {}

  store::Store& store;
  const api::Catalog& catalog;
  const Clock& clock;
  Random& random;
  const Options options;
  Views views{random};
  ListSnapshots list_snapshots;
  Mutex reading_log;  // held by a list while it has a page of the store's log in memory
  Claims claims;
  Quotas quotas{[this](const std::string& collection, std::string_view ns) { return objects_in(collection, ns); },
                clock};
  IpAddresses ip_addresses{[this](std::string_view address) {
                             const Collection* c = find_collection(IpAddresses::kCollection);
                             return c != nullptr ? c->find(address) : nullptr;
                           },
                           claims, clock, random};
  const std::vector<const Companion*> companions{&quotas, &ip_addresses, &claims};
  std::unique_ptr<ServiceAllocator> services;
  Awaited<int64_t> applied{0};
  Mutex applying;       // held by the store's listener
  bool loaded = false;  // guarded by it

  std::atomic<bool> cut_off{false};
  std::atomic<uint64_t> times_cut_off{0};  // a watch ends when it is another number than at its beginning
  // Revisions between the two of each may be those of heartbeats that were lost with a leader. The latest few.
  Guarded<std::deque<std::pair<int64_t, int64_t>>> jumps;

  // Lists as of a revision below this are told to have expired, whatever memory and store still know: as long as in
  // Kubernetes, and without a write for it. Moved by tick(), which alone uses the other.
  std::atomic<int64_t> forgotten{0};
  std::deque<std::pair<MonoTime, int64_t>> past;  // the revision at some times, the oldest first

  // Collections are made on demand and never removed.
  mutable SharedMutex collections_mutex;
  std::map<std::string, std::unique_ptr<Collection>, std::less<>> collections GUARDED_BY(collections_mutex);
  Collection& collection(const std::string& name);
  Collection* find_collection(std::string_view name) const;
  std::vector<Collection*> all_collections() const;
  Selectable selectable_of(std::string_view name) const;
  std::vector<api::ObjectPtr> objects_in(std::string_view collection, std::string_view ns) const;

  Registry::ChangeListener change_listener;  // guarded by `applying`
  Mutex observers_mutex;
  std::map<const Collection*, std::vector<std::pair<Moment, Observer>>> observers GUARDED_BY(observers_mutex);
  void tell(const Collection& c, Moment moment, const Event& event, const Json* value);
  Guarded<EventExpiry> event_expiry;
  // These two are for the first load, and then for tick().
  int64_t deleted_events_until = 0;                 // a revision
  std::vector<store::Operation> unreadable_events;  // their deletions

  // registry.cc
  // At first, and after changes were missed (store::Reload).
  Status load();
  Status each_value(std::string_view prefix, const std::function<Status(const store::Value&)>& take) const;
  Status load_objects();
  Status load_differences();
  // Null for an event that cannot be read, an Error for anything else.
  Result<api::ObjectPtr> read_object(const Collection& c, const store::Value& value) const;
  Result<std::vector<store::Operation>> claims_to_mend();
  // Null: it is no object of ours.
  std::optional<Write> write_of(const store::Operation& operation, int64_t revision);
  void on_commit(int64_t revision, const store::Transaction& transaction);
  void note_event_expiry(const api::Object& event, MonoTime due);
  void delete_expired_events();
  std::string now() const { return format_rfc3339(clock.now()); }

  // commit.cc
  // What the companions add to a write.
  Status add_companions(store::Transaction& t, const ObjectWrite& write) const;
  // Of one object: `t` has its operation, `after` is null if it is deleted. Null if it was deferred.
  Result<api::ObjectPtr> commit(store::Transaction t, Write write, Json* after, const Deferral& deferral = {});
  // `object` is without its metadata.managedFields, which are `managed`.
  Result<api::ObjectPtr> commit_put(Collection& c, const std::string& key, int64_t expected, Json& object,
                                    std::string_view managed, const PutMode& mode = {});
  Result<api::ObjectPtr> commit_delete(Collection& c, const std::string& key, int64_t expected);
  void defer(store::Transaction t, std::shared_ptr<Writes> writes, const Deferral& deferral);

  // read.cc
  // Waits until memory has `revision`, which someone may have heard of a moment earlier, from a watch here or from
  // another server. False: it lies in the future.
  Result<bool> reaches(int64_t revision) const;
  Result<api::Response> get(Call& call);
  Result<api::Response> list(Call& call);
  // The objects that a list or deletecollection is about, as they are stored.
  Result<api::List> select(Call& call);
  // Shows the items in the row's form, or hands a large list to the caller's delivery.
  Result<api::Response> list_response(Call& call, api::List list);
  Result<WatchFilter> filter_of(const api::Resource& row, const api::Request& request) const;
  Result<Collection::Slice> slice_at(const Collection& c, int64_t at, const WatchFilter& filter, std::string_view after,
                                     size_t limit);

  // create.cc
  Result<api::Response> create(Call& call);
  Result<api::Response> create_object(Call& call, Json object);
  // The hooks, where there are any.
  Status mutate(Call& call, api::Verb operation, Json& object, const Json* old) const;
  Status validate(Call& call, api::Verb operation, const Json* object, const Json* old) const;
  // `object` as it would be stored; the hook sees it in the row's form, as it does `old`.
  Status validate_stored(Call& call, api::Verb operation, const Json& object, const Json* old) const;

  // update.cc. `change` makes the new object from the current one; both in the row's form. It runs again if someone
  // else was faster, unless its result names a resourceVersion.
  using Change = std::function<Result<Json>(const Json& current)>;
  Result<api::Response> update(Call& call);
  Result<api::Response> patch(Call& call);
  Result<Json> patched(const Call& call, const api::Schema& schema, Json current) const;
  struct ModifyMode {
    bool admit_whole = true;  // admission is asked about the object; else the change has done it
    bool creates = false;     // a missing object is created from change(null)
    bool may_defer = false;   // The object is the response. If it is deferred, the result is null.
  };
  Result<api::ObjectPtr> modify(Call& call, const Change& change, ModifyMode mode);
  Result<api::Response> modify_response(Call& call, const Change& change, ModifyMode mode);

  // ownership.cc. Who owns which fields, as metadata.managedFields tells it, encoded.
  // Of a new object, decoded and with its defaults. `sent`: from take_managed().
  std::string managed_of_new(const Call& call, const Json& object, const Json& sent) const;
  // After a write that is no apply. `before` and `after` in the row's form; `had`: of the object until now.
  std::string managed_after(const Call& call, const Json& before, const Json& after, const Json& sent,
                            std::string_view had) const;
  // Server-side apply of `config`, from applied_config(), to `current` (null: there is none). Who owns what then goes
  // into call.managed.
  Result<Json> apply_config(Call& call, const Json& config, const Json& current) const;

  // remove.cc
  struct Removal {
    api::ObjectPtr object;  // the last or the current state
    bool gone = false;
  };
  Result<api::Response> remove(Call& call);
  Result<Removal> remove_object(Call& call, const std::string& key);
  Result<api::Response> remove_collection(Call& call);

  // subresource.cc, eviction.cc
  Result<api::Response> subresource(Call& call);
  Result<api::Response> scale(Call& call);
  Result<api::Response> bind_pod(Call& call);
  Result<api::Response> evict(Call& call);
  Result<bool> charge_budgets(const api::Object& pod_object, const Json& pod, bool dry_run);
  Status disrupt(Call& call, api::Request deletion);
};

// Do they name what another version of the kind may have elsewhere? Then an object is shown first, and asked after.
bool select_in_form(const api::Resource& row, const api::FieldSelector& fields);

// Invalid for a fieldManager that is too long or cannot be printed, or that is missing where one is needed.
Status check_manager(const api::Request& request);
// What the request applies, checked: of the kind and version it is for, and with nothing that does not fit.
Result<Json> applied_config(const Call& call);
// The request is for the object itself, whose status can be written only by a subresource.
bool leaves_status(const Call& call);
// Of owners that are named twice in the same words, one stays; the client is warned.
void drop_repeated_owners(Call& call, Json& object);
// Some kinds are replaced only by who says which revision he has seen.
Status check_revision_given(const Call& call, const Json& wanted);
// Decodes what a patch has made of an object. If that fails, the patch is invalid.
Status decode_patched(Call& call, Json& object);

// The object's metadata.resourceVersion as a number; 0: not given. BadRequest if it is no number.
Result<int64_t> given_revision(const Json& object);
api::Response object_response(api::ObjectPtr object, int code = 200);
api::Response created_status_response();
// "" and "0" are no condition.
Result<int64_t> parse_revision(std::string_view text);

}  // namespace skerry::registry
