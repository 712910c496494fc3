#include "control/registry/registry.h"

#include <algorithm>
#include <set>

#include "control/registry/registry_impl.h"
#include "control/registry/stored_form.h"
#include "kube/api/custom_kind.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::registry {
namespace {

constexpr std::string_view kRoot = "/registry/";
constexpr size_t kJumpsKept = 256;

// "/registry/pods/default/x" -> {"pods", "default/x"}
std::pair<std::string_view, std::string_view> split_store_key(std::string_view key) {
  if (!key.starts_with(kRoot)) return {};
  key.remove_prefix(kRoot.size());
  size_t slash = key.find('/');
  if (slash == std::string_view::npos) return {};
  return {key.substr(0, slash), key.substr(slash + 1)};
}

// A read that says how old its answer may be. Everything else decides by what is in memory, and a write may end there:
// "not found", "already exists", "nothing to change".
bool may_be_behind(const api::Request& request) {
  return (request.verb == api::Verb::kGet || request.verb == api::Verb::kList) &&
         !(request.options.resource_version.empty() && request.options.continue_token.empty());
}

bool has_volatile(std::string_view name) { return name == "nodes" || name == "leases.coordination.k8s.io"; }

}  // namespace

Result<std::unique_ptr<Registry>> Registry::open(store::Store& store, const api::Catalog& catalog, const Clock& clock,
                                                 Random& random, Options options) {
  auto impl = std::make_unique<Impl>(store, catalog, clock, random, std::move(options));
  const auto service_cidrs = [i = impl.get()] { return i->objects_in("servicecidrs.networking.k8s.io", ""); };
  impl->services = TRY(ServiceAllocator::make(impl->options.service_cidr, impl->options.node_port_first,
                                              impl->options.node_port_last, impl->options.kept_ips,
                                              {impl->claims, impl->ip_addresses, service_cidrs}));
  TRY(store.follow([i = impl.get()](int64_t revision, const store::Transaction& t) { i->on_commit(revision, t); },
                   [i = impl.get()] { return i->load(); }));
  return std::unique_ptr<Registry>(new Registry(std::move(impl)));
}

Registry::Registry(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Registry::~Registry() { impl_->store.set_listener(nullptr); }

Collection& Registry::Impl::collection(const std::string& name) {
  if (Collection* found = find_collection(name)) return *found;
  const WriterLock lock(collections_mutex);
  auto& slot = collections[name];
  if (!slot) {
    slot = std::make_unique<Collection>(name, selectable_of(name), options.hub, has_volatile(name));
    slot->start_at(applied);  // it was empty until now
  }
  return *slot;
}

// Custom rows come and go; selectors on their objects look into the objects.
Selectable Registry::Impl::selectable_of(std::string_view name) const {
  const size_t dot = name.find('.');
  auto row = catalog.find_any_version(dot == std::string_view::npos ? "" : name.substr(dot + 1), name.substr(0, dot));
  return row && !row->custom ? stored_row(*row).selectable_fields : Selectable();
}

Collection* Registry::Impl::find_collection(std::string_view name) const {
  const ReaderLock lock(collections_mutex);
  auto it = collections.find(name);
  return it == collections.end() ? nullptr : it->second.get();
}

std::vector<Collection*> Registry::Impl::all_collections() const {
  std::vector<Collection*> all;
  const ReaderLock lock(collections_mutex);
  for (auto& [name, c] : collections) all.push_back(c.get());
  return all;
}

std::vector<api::ObjectPtr> Registry::Impl::objects_in(std::string_view name, std::string_view ns) const {
  const Collection* c = find_collection(name);
  return c && c->size() > 0 ? c->slice({std::string(ns), ""}, "", 0, 0).items : std::vector<api::ObjectPtr>();
}

// Without an object, what belongs to it would be deleted. Nothing belongs to an event.
Result<api::ObjectPtr> Registry::Impl::read_object(const Collection& c, const store::Value& value) const {
  api::ObjectPtr object = value.value ? c.decode(value.value, value.revision) : nullptr;
  if (object) return object;
  const std::string what = "the store is damaged: " + value.key + " cannot be read";
  if (c.name() != "events") return internal_error(what);
  LOG_ERROR("registry", what << ". Skipping it, because it is only an event");
  return object;
}

Status Registry::Impl::each_value(std::string_view prefix,
                                  const std::function<Status(const store::Value&)>& take) const {
  constexpr size_t kPage = 1000;
  for (std::string after;;) {
    const store::Page page = TRY(store.read(prefix, after, kPage));
    for (const store::Value& value : page.values) TRY(take(value));
    if (!page.more) return {};
    after = page.values.back().key;
  }
}

Status Registry::Impl::load() {
  std::lock_guard still(applying);
  Claims fresh;
  TRY(each_value(Claims::kPrefix, [&](const store::Value& value) {
    fresh.follow(value.key, value.value);
    return Status();
  }));
  claims.take_over(fresh);
  TRY(loaded ? load_differences() : load_objects());
  loaded = true;
  applied.store(store.revision());
  return {};
}

Status Registry::Impl::load_objects() {
  TRY(each_value(kRoot, [&](const store::Value& value) -> Status {
    auto [name, key] = split_store_key(value.key);
    if (name.empty()) return internal_error("the store has the unknown key " + value.key);
    Collection& c = collection(std::string(name));
    api::ObjectPtr object = TRY(read_object(c, value));
    if (!object) {
      unreadable_events.push_back({store::Operation::Kind::kDelete, value.key, nullptr, value.revision});
      return {};
    }
    if (name == "events") note_event_expiry(*object, clock.mono() + options.event_ttl);
    c.load(std::string(key), *object);
    return {};
  }));
  for (Collection* c : all_collections()) c->start_at(store.revision());
  return {};
}

// Observers hear the differences. Watchers must not, as they are promised every step: they go on from the store's log
// where that reaches back, as after a start, and else expire.
Status Registry::Impl::load_differences() {
  const int64_t revision = store.revision();
  const MonoTime mono = clock.mono();
  std::map<const Collection*, std::vector<Event>> differences;
  std::set<const api::Object*> still_there;
  TRY(each_value(kRoot, [&](const store::Value& value) -> Status {
    auto [name, key] = split_store_key(value.key);
    if (name.empty()) return {};
    Collection& c = collection(std::string(name));
    const api::ObjectPtr known = c.find(key);
    still_there.insert(known.get());
    if (known && known->meta().revision == value.revision) return {};
    const api::ObjectPtr read = TRY(read_object(c, value));
    if (!read) return {};
    const api::ObjectPtr now = c.pack(read->meta(), *read->bytes());
    Event event = c.change(revision, std::string(key), now, false, mono);
    if (known && known->meta().uid != now->meta().uid) {  // another one of that name
      differences[&c].push_back(c.change(revision, std::string(key), nullptr, false, mono));
      event.before = nullptr;
    }
    differences[&c].push_back(std::move(event));
    return {};
  }));
  for (Collection* c : all_collections()) {
    std::vector<Event>& events = differences[c];
    for (const api::ObjectPtr& object : objects_in(c->name(), ""))
      if (!still_there.contains(object.get()))
        events.push_back(c->change(revision, object->key(), nullptr, false, mono));
    for (const Event& event : events) tell(*c, Moment::kFirst, event, nullptr);
    c->leap(applied, revision, events);
    for (const Event& event : events) {
      if (c->name() == "events" && event.after) note_event_expiry(*event.after, mono + options.event_ttl);
      tell(*c, Moment::kAfter, event, nullptr);
      if (change_listener) change_listener(c->name(), event, "");
    }
  }
  return {};
}

// Objects and claims are of one revision, so concurrent writes do not look like differences.
Result<std::vector<store::Operation>> Registry::Impl::claims_to_mend() {
  TRY(store.barrier());
  TRY(reaches(store.revision()));
  std::unique_lock still(applying);
  const int64_t at = applied.load();
  const std::vector<api::ObjectPtr> nodes = objects_in("nodes", ""), all_services = objects_in("services", "");
  store::Transaction all;
  for (const api::ObjectPtr& object : all_services) {  // of before there were IPAddresses
    const Json service = object->json();
    TRY(ip_addresses.add_to(all, {"services", object->key(), &service, nullptr}));
  }
  still.unlock();
  std::vector<store::Value> there;
  for (bool more = true; more;) {
    store::Page page = TRY(store.read(Claims::kPrefix, there.empty() ? "" : there.back().key, 1000, at));
    there.insert(there.end(), page.values.begin(), page.values.end());
    more = page.more;
  }
  std::map<std::string, std::string> wanted;
  for (const auto& [name, objects] : {std::pair{"nodes", &nodes}, {"services", &all_services}})
    for (const api::ObjectPtr& object : *objects)
      for (const std::string& claim : Claims::made_by(name, object->json()))
        wanted.emplace(claim, Claims::owner(name, object->key()));
  const std::vector<store::Operation> differences = Claims::differences(there, wanted);
  all.operations.insert(all.operations.begin(), differences.begin(), differences.end());
  std::set<std::string> keys;  // two such Services may have one address
  std::erase_if(all.operations, [&](const store::Operation& op) { return !keys.insert(op.key).second; });
  return all.operations;
}

Status Registry::mend_claims() {
  constexpr int kRounds = 10;
  for (int round = 1;; ++round) {
    Result<std::vector<store::Operation>> found = impl_->claims_to_mend();
    if (!found && found.error().is(Reason::kExpired) && round < kRounds) continue;
    std::vector<store::Operation> missing = TRY(std::move(found));
    if (missing.empty()) return {};
    for (size_t i = 0; i < missing.size(); i += store::Transaction::kBatch) {
      store::Transaction t;
      for (size_t j = i; j < std::min(missing.size(), i + store::Transaction::kBatch); ++j)
        t.operations.push_back(std::move(missing[j]));
      t.deletes = true;  // also in a full store
      auto done = impl_->store.commit(std::move(t));
      // Conflict: somebody writes one of these objects now. The next round sees what came of it.
      if (!done && (!done.error().is(Reason::kConflict) || round == kRounds)) return done.error();
    }
  }
}

std::optional<Write> Registry::Impl::write_of(const store::Operation& operation, int64_t revision) {
  auto [name, key] = split_store_key(operation.key);
  if (name.empty()) return std::nullopt;
  Write write{
      &collection(std::string(name)), std::string(key), operation.kind == store::Operation::Kind::kDelete, {}, {}};
  if (write.deletes) return write;
  const Bytes bytes = from_stored_form(name, operation.value);
  auto object = load_object(bytes, revision, write.collection->selectable());
  if (!object) return std::nullopt;
  write.after = {object->meta(), bytes, revision_offset(*bytes)};
  return write;
}

// The store's applying thread. Order here is order in memory.
void Registry::Impl::on_commit(int64_t revision, const store::Transaction& transaction) {
  std::lock_guard still(applying);
  if (transaction.operations.empty()) {
    auto known = jumps.lock();
    if (known->size() == kJumpsKept) known->pop_front();
    known->emplace_back(applied.load(), revision);
  }
  auto given = std::const_pointer_cast<Writes>(std::static_pointer_cast<const Writes>(transaction.context));
  Writes derived;
  if (!given)  // not ours: written past the registry, or by another server
    for (const store::Operation& op : transaction.operations)
      if (auto write = write_of(op, revision)) derived.writes.push_back(std::move(*write));
  for (const store::Operation& op : transaction.operations) claims.follow(op.key, op.value);
  const MonoTime mono = clock.mono();
  // All that one transaction does to a collection becomes visible at once, as a watcher's cursor is a revision. So its
  // writes to one collection stand together, and none is to the same object as another.
  std::vector<Write>& writes = (given ? *given : derived).writes;
  for (size_t i = 0; i < writes.size();) {
    Collection& c = *writes[i].collection;
    std::vector<Event> events;
    std::vector<const Json*> values;
    for (; i < writes.size() && writes[i].collection == &c; ++i) {
      Write& write = writes[i];
      api::ObjectPtr after = write.deletes ? nullptr : c.make(write.after, revision);
      Event event = c.change(revision, write.key, std::move(after), transaction.is_volatile, mono);
      write.result = event.after ? event.after : event.last;
      if (!write.result) continue;  // deleted what was not there
      values.push_back(write.value ? &*write.value : nullptr);
      tell(c, Moment::kFirst, event, values.back());
      events.push_back(std::move(event));
    }
    c.apply(revision, events);
    for (size_t k = 0; k < events.size(); ++k) {
      const Event& event = events[k];
      if (c.name() == "events" && event.after) note_event_expiry(*event.after, mono + options.event_ttl);
      tell(c, Moment::kAfter, event, values[k]);
      if (change_listener) change_listener(c.name(), event, (given ? *given : derived).user);
    }
  }
  applied.store(revision);
}

void Registry::Impl::tell(const Collection& c, Moment moment, const Event& event, const Json* value) {
  if (moment == Moment::kAfter && event.before) list_snapshots.note_replaced(&c, event.before);
  if (!c.is_observed()) return;
  const MutexLock lock(observers_mutex);
  const api::ParsedObject after(event.after, value);
  for (const auto& [when, observer] : observers.at(&c))
    if (when == moment) observer(event, after);
}

void Registry::Impl::note_event_expiry(const api::Object& event, MonoTime due) {
  event_expiry.lock()->note(event.meta().revision, due);
}

Result<api::Response> Registry::execute(const api::ResourcePtr& row, api::Request request, const Hooks& hooks) {
  if (!row->stored) return wrong_method();
  if (!hooks.caught_up && !may_be_behind(request)) TRY(catch_up());
  const ExecutingUser executing(request.user.name);
  const api::Resource& stored = stored_row(*row);
  Call call{row, *row, stored, impl_->collection(stored.group_resource()), request, hooks, {}, {}};
  call.validation = TRY(api::parse_field_validation(request.options.field_validation));
  call.warnings = std::move(request.body_warnings);
  const bool writes =
      request.verb == api::Verb::kCreate || request.verb == api::Verb::kUpdate || request.verb == api::Verb::kPatch;
  if (writes) TRY(check_manager(request));
  Result<api::Response> answer = [&]() -> Result<api::Response> {
    if (!request.subresource.empty()) return impl_->subresource(call);
    switch (request.verb) {
      case api::Verb::kGet:
        return impl_->get(call);
      case api::Verb::kList:
        return impl_->list(call);
      case api::Verb::kCreate:
        return impl_->create(call);
      case api::Verb::kUpdate:
        return impl_->update(call);
      case api::Verb::kPatch:
        return impl_->patch(call);
      case api::Verb::kDelete:
        return impl_->remove(call);
      case api::Verb::kDeleteCollection:
        return impl_->remove_collection(call);
      case api::Verb::kWatch:
      case api::Verb::kOther:
        break;
    }
    return Error(Reason::kMethodNotAllowed, "watch is not answered here");
  }();
  call.tell_warnings();
  return answer;
}

Status Registry::catch_up() const {
  if (impl_->cut_off && impl_->store.out_of_touch_since()) return without_majority();
  const Status current = impl_->store.barrier();
  return current ? current : without_majority(current.error().message);
}

void Registry::note_majority(bool reached) {
  impl_->cut_off = !reached;
  if (reached) return;
  ++impl_->times_cut_off;
  for (Collection* c : impl_->all_collections()) c->bells().ring_all(impl_->applied);
}

Result<std::vector<api::ObjectPtr>> Registry::show_some(const api::Resource& row,
                                                        std::span<const api::ObjectPtr> stored,
                                                        size_t max_bytes) const {
  return impl_->views.show_some(row, stored, max_bytes);
}

void Registry::limit_retained_bytes(size_t bytes) { impl_->list_snapshots.set_limit(bytes); }

bool Registry::cut_off() const { return impl_->cut_off; }

bool Registry::leads() const { return impl_->store.role() == store::Role::kLeads; }

std::unique_lock<Mutex> Registry::hold_still() { return std::unique_lock(impl_->applying); }

api::ObjectPtr Registry::find(const api::Gvr& gvr, std::string_view ns, std::string_view name) const {
  Collection* c = impl_->find_collection(gvr.group_resource());
  return c ? c->find(api::make_key(ns, name)) : nullptr;
}

std::vector<api::ObjectPtr> Registry::objects(const api::Gvr& gvr, std::string_view ns) const {
  return impl_->objects_in(gvr.group_resource(), ns);
}

Result<api::ObjectPtr> Registry::show(const api::Resource& row, api::ObjectPtr stored) const {
  return impl_->views.show(row, std::move(stored));
}

void Registry::convert_by(CallWebhook call) { impl_->views.convert_by(std::move(call)); }

Result<Json> Registry::convert(const Json& object, const api::Resource& from, const api::Resource& to) const {
  Json converted = TRY(impl_->views.convert(from, to, object));
  if (to.custom && from.api_version() != to.api_version()) api::bring_into_form(to, converted, /*defaults=*/false);
  return converted;
}

size_t Registry::count(const api::Gvr& gvr) const {
  Collection* c = impl_->find_collection(gvr.group_resource());
  return c ? c->size() : 0;
}

int64_t Registry::revision() const { return impl_->applied.load(); }

void Registry::listen_to_changes(ChangeListener listener) {
  const auto still = hold_still();
  impl_->change_listener = std::move(listener);
}

std::map<std::string, std::vector<api::ObjectPtr>> Registry::all_objects() const {
  std::map<std::string, std::vector<api::ObjectPtr>> all;
  for (const Collection* c : impl_->all_collections()) all[c->name()] = impl_->objects_in(c->name(), "");
  return all;
}

void Registry::observe(const api::Gvr& gvr, Moment moment, Observer observer) {
  Collection& c = impl_->collection(gvr.group_resource());
  const MutexLock lock(impl_->observers_mutex);
  impl_->observers[&c].emplace_back(moment, std::move(observer));
  c.note_observed();
}

void Registry::tick() {
  const MonoTime mono = impl_->clock.mono();
  for (Collection* c : impl_->all_collections()) c->expire_events(mono);
  const MonoTime since = mono - impl_->options.hub.max_age;
  auto& past = impl_->past;
  past.emplace_back(mono, impl_->applied.load());
  while (past.size() > 1 && past[1].first <= since) past.pop_front();
  if (past.front().first <= since) impl_->forgotten = past.front().second;

  impl_->delete_expired_events();
}

// Each deletion is a condition on the revision that has expired, so a renewed event stays. After a conflict or on a
// full disk, those that are left get another try at the next tick.
void Registry::Impl::delete_expired_events() {
  const int64_t expired = event_expiry.lock()->expired_revision(clock.mono());
  if (store.role() != store::Role::kLeads) return;  // Another server deletes them.
  const auto commit_deletions = [this](std::span<const store::Operation> deletions) {
    store::Transaction t;
    t.operations.assign(deletions.begin(), deletions.end());
    t.deletes = true;
    return store.commit(std::move(t));
  };
  std::erase_if(unreadable_events, [&](const store::Operation& deletion) {
    const auto done = commit_deletions({&deletion, 1});
    return done || done.error().is(Reason::kConflict);
  });
  if (expired <= deleted_events_until) return;
  const Collection& events = collection("events");
  std::vector<store::Operation> batch;
  bool is_complete = true;
  // Returns whether it makes sense to go on.
  const auto flush = [&] {
    if (batch.empty()) return true;
    const auto done = commit_deletions(std::exchange(batch, {}));
    is_complete &= done.has_value();
    return done || done.error().is(Reason::kConflict);
  };
  for (const api::ObjectPtr& event : objects_in("events", "")) {
    if (event->meta().revision > expired) continue;
    batch.push_back({store::Operation::Kind::kDelete, events.store_key(event->key()), nullptr, event->meta().revision});
    if (batch.size() == store::Transaction::kBatch && !flush()) return;
  }
  if (flush() && is_complete) deleted_events_until = expired;
}

api::Response object_response(api::ObjectPtr object, int code) {
  api::Response response;
  response.code = code;
  response.object = std::move(object);
  return response;
}

api::Response created_status_response() {
  static const api::ObjectPtr status = api::Object::from_json(api::success_status_json({}));
  return object_response(status, 201);
}

Result<int64_t> parse_revision(std::string_view text) {
  if (text.empty()) return int64_t{0};
  auto number = parse_int(text);
  if (!number || *number < 0) return bad_request("invalid resource version \"" + std::string(text) + "\"");
  return *number;
}

Result<int64_t> given_revision(const Json& object) {
  return parse_revision(json::str(object, {"metadata", "resourceVersion"}));
}

}  // namespace skerry::registry
