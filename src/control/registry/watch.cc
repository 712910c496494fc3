// WatchStream: one watch on a collection.
#include <algorithm>

#include "control/registry/registry_impl.h"

namespace skerry::registry {
namespace {

constexpr size_t kMostConverted = 16;  // at once: each may become larger by what its kind has got since
// What one call of next() may do before it lets other watches have the thread. One is a look at a small object with a
// short selector.
constexpr size_t kEffortPerCall = 1000, kSelectorBytesPerEffort = 64, kObjectBytesPerEffort = 1024, kEffortFromLog = 8;
constexpr size_t kLogPage = 16;  // objects before and after each change are in memory at once, and may be large

class Stream final : public WatchStream {
 public:
  Stream(Registry::Impl& registry, Collection& collection, api::ResourcePtr row, WatchFilter filter,
         size_t selector_bytes, std::function<void()> wake)
      : registry_(registry),
        collection_(collection),
        row_(std::move(row)),
        filter_(std::move(filter)),
        in_form_(select_in_form(*row_, filter_.fields)),
        effort_each_(1 + selector_bytes / kSelectorBytesPerEffort),
        wake_(std::move(wake)),
        bell_(filter_, wake_) {
    collection_.bells().add(&bell_);
  }
  ~Stream() override { collection_.bells().remove(&bell_); }

  void start_at(int64_t revision) { cursor_ = revision; }
  // A revision that no server has given out: it is another store's, from before this one was set up anew. Waiting for
  // it would show the client nothing for a long time; it must list.
  void start_nowhere(int64_t revision) {
    cursor_ = revision;
    lost_ = true;
  }
  // Everything there is now comes first, as ADDED; then, if `mark`, the bookmark that says so.
  void start_with_state(bool mark) {
    WatchFilter filter = filter_;
    if (in_form_) filter.fields = {};  // take_initial() looks at them
    auto slice = collection_.slice(filter, "", 0, registry_.applied.load());
    if (!slice.items.empty()) initial_ = registry_.list_snapshots.hold(&collection_, std::move(slice.items), nullptr);
    cursor_ = slice.revision;
    mark_initial_end_ = mark;
  }

  Result<std::vector<api::WatchEvent>> next(size_t max) override {
    if (is_converted(*row_)) max = std::min(max, kMostConverted);
    if (lost_) return too_old(cursor_, registry_.applied);
    if (registry_.times_cut_off != times_cut_off_) return without_majority();
    max = std::min(max, most_at_once());
    std::vector<api::WatchEvent> out;
    for (effort_ = 0; out.empty();) {
      if (effort_ >= kEffortPerCall) {  // nothing so far, and more to look at
        wake_();
        break;
      }
      if (initial_) {
        TRY(take_initial(max, out));
        continue;
      }
      if (mark_initial_end_) {
        mark_initial_end_ = false;
        out.push_back(make_bookmark(true));
        return out;
      }
      bool more = TRY(take_events(max, out));
      while (more && bell_.is_narrow() && out.size() < max && effort_ < kEffortPerCall)
        more = TRY(take_events(max, out));
      if (!more) break;
    }
    TRY(show(out));
    return out;
  }

  std::optional<api::WatchEvent> bookmark() override {
    if (initial_ || mark_initial_end_) return std::nullopt;
    skip_what_does_not_concern();
    return make_bookmark(false);
  }

  void pass_over(std::function<bool(const Event&)> these) override { bell_.pass_over(std::move(these)); }
  std::shared_ptr<const ListSnapshot> initial_objects() const override { return initial_; }

 private:
  // A custom kind may have got fields since the watch began: who is not shown them would write objects back without.
  api::ResourcePtr row_now() const {
    api::ResourcePtr now = row_->custom ? registry_.catalog.find(row_->group, row_->version, row_->plural) : nullptr;
    return now ? now : row_;
  }

  size_t most_at_once() const { return std::max<size_t>(1, kEffortPerCall / effort_each_); }
  void count_effort(const api::Object& object) { effort_ += effort_each_ + object.size() / kObjectBytesPerEffort; }

  Result<bool> wants(const api::ObjectPtr& object) const {
    if (!in_form_) return filter_.matches(*object);
    return filter_.matches(*TRY(registry_.views.show(*row_now(), object)));
  }

  Status take_initial(size_t max, std::vector<api::WatchEvent>& out) {
    const auto batch = TRY(initial_->read(initial_at_, max, kInitialBatchBytes));
    for (const api::ObjectPtr& object : batch) {
      if (effort_ >= kEffortPerCall) break;
      ++initial_at_;
      count_effort(*object);
      if (!in_form_ || TRY(wants(object))) out.push_back({api::EventType::kAdded, object});
    }
    initial_->release_before(initial_at_);
    if (initial_at_ == initial_->size()) initial_.reset();
    return {};
  }

  // False: nothing is there; the bell is armed.
  Result<bool> take_events(size_t max, std::vector<api::WatchEvent>& out) {
    // Read before looking: if nothing is found then, all up to here has been delivered.
    const int64_t applied = skip_what_does_not_concern();
    std::vector<Event> events;
    int64_t dropped = 0;
    switch (collection_.read_events(cursor_, bell_.is_narrow() ? 1 : max, events, dropped, bell_)) {
      case Collection::ReadResult::kNothing:
        cursor_ = std::max(cursor_, applied);
        return false;
      case Collection::ReadResult::kLost:
        return too_old(cursor_, dropped);
      case Collection::ReadResult::kBehind:
        TRY(read_log(dropped, out));
        return true;
      case Collection::ReadResult::kOk:
        break;
    }
    for (const Event& event : events) TRY(deliver(event, out));
    cursor_ = events.back().revision;
    return true;
  }

  // Without this a watcher that was left alone for long would seem to have missed what the ring no longer holds.
  int64_t skip_what_does_not_concern() {
    const int64_t applied = registry_.applied.load();
    cursor_ = std::max(cursor_, collection_.bells().quiet_until(bell_, cursor_, applied));
    return applied;
  }

  // Catches up from the store's log to where the ring begins.
  Status read_log(int64_t until, std::vector<api::WatchEvent>& out) {
    auto changes = TRY(registry_.store.changes_since(cursor_, collection_.prefix(),
                                                     bell_.is_narrow() ? 1 : std::min(kLogPage, most_at_once())));
    bool all = changes.empty();
    for (const store::Change& change : changes) {
      if (change.revision > until) {
        all = true;
        break;
      }
      Event event;
      event.revision = change.revision;
      if (change.value) event.after = object_after(change);
      // Without a selector, all that matters of the previous version is that there was one.
      if (change.previous && event.after && !filter_.selects()) event.before = event.after;
      else if (change.previous) event.before = collection_.decode(change.previous, change.previous_revision);
      if (!change.value && event.before) event.last = with_revision(*event.before, change.revision);
      cursor_ = change.revision;
      effort_ += kEffortFromLog;
      if (event.after || event.last) TRY(deliver(event, out));
    }
    if (all) cursor_ = std::max(cursor_, until);
    return {};
  }

  // The collection's own where it is still current: a cache that has fallen behind must not keep a copy of everything.
  api::ObjectPtr object_after(const store::Change& change) const {
    api::ObjectPtr current = collection_.find(std::string_view(change.key).substr(collection_.prefix().size()));
    if (current && current->meta().revision == change.revision) return current;
    return collection_.decode(change.value, change.revision);
  }

  // An object that moves into or out of the selection is added or deleted for this watcher.
  Status deliver(const Event& event, std::vector<api::WatchEvent>& out) {
    count_effort(event.object());
    const bool is = event.after && TRY(wants(event.after));
    const bool was = event.before && TRY(wants(event.before));
    if (is) out.push_back({was ? api::EventType::kModified : api::EventType::kAdded, event.after});
    else if (was && event.after)
      out.push_back({api::EventType::kDeleted, with_revision(*event.before, event.revision)});
    else if (was) out.push_back({api::EventType::kDeleted, event.last});
    return {};
  }

  // All at once, as whoever converts may be somewhere else.
  Status show(std::vector<api::WatchEvent>& events) const {
    if (!is_converted(*row_)) return {};
    std::vector<api::ObjectPtr> objects;
    for (api::WatchEvent& event : events) objects.push_back(std::move(event.object));
    TRY(registry_.views.show_all(*row_now(), objects));
    for (size_t i = 0; i < events.size(); ++i) events[i].object = std::move(objects[i]);
    return {};
  }

  api::WatchEvent make_bookmark(bool ends_initial) const {
    Json metadata = {{"resourceVersion", std::to_string(cursor_)}, {"creationTimestamp", nullptr}};
    if (ends_initial) metadata["annotations"] = {{"k8s.io/initial-events-end", "true"}};
    return {api::EventType::kBookmark,
            api::Object::from_json(
                {{"apiVersion", row_->api_version()}, {"kind", std::string(row_->kind)}, {"metadata", metadata}})};
  }

  Registry::Impl& registry_;
  Collection& collection_;
  const api::ResourcePtr row_;
  const WatchFilter filter_;
  const bool in_form_;
  const size_t effort_each_;
  const uint64_t times_cut_off_ = registry_.times_cut_off;
  size_t effort_ = 0;  // of this call of next()
  const std::function<void()> wake_;
  Bell bell_;
  int64_t cursor_ = 0;                     // everything up to it is delivered or in initial_
  std::shared_ptr<ListSnapshot> initial_;  // null: all are delivered
  size_t initial_at_ = 0;
  bool mark_initial_end_ = false;
  bool lost_ = false;
};

// Who has seen such a revision has seen a heartbeat that this server never will.
bool was_jumped_over(const Registry::Impl& registry, int64_t revision) {
  return std::ranges::any_of(*registry.jumps.lock(),
                             [&](const auto& jump) { return jump.first < revision && revision < jump.second; });
}

}  // namespace

Result<std::unique_ptr<WatchStream>> Registry::watch(const api::ResourcePtr& row, const api::Request& request,
                                                     std::function<void()> wake) {
  if (!row->stored) return wrong_method();
  const api::Options& o = request.options;
  auto invalid = [](std::string_view field, std::string_view why) {
    Error error(Reason::kInvalid,
                "ListOptions.meta.k8s.io \"\" is invalid: " + std::string(field) + ": Forbidden: " + std::string(why));
    return with_cause(std::move(error), "FieldValueForbidden", "Forbidden: " + std::string(why), std::string(field));
  };
  if (o.send_initial_events && o.resource_version_match != "NotOlderThan")
    return invalid("resourceVersionMatch", "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan");
  if (!o.continue_token.empty()) return invalid("continue", "continue is forbidden for watch");
  int64_t revision = TRY(parse_revision(o.resource_version));
  WatchFilter filter = TRY(impl_->filter_of(*row, request));
  Collection& collection = impl_->collection(stored_row(*row).group_resource());
  if (o.resource_version.empty()) TRY(catch_up());
  const bool reached = TRY(impl_->reaches(revision));
  if (o.send_initial_events && !reached) return too_large(revision, impl_->applied);

  auto stream = std::make_unique<Stream>(*impl_, collection, row, std::move(filter),
                                         o.label_selector.size() + o.field_selector.size(), std::move(wake));
  if (o.send_initial_events) stream->start_with_state(o.allow_bookmarks);
  // A watch has a resourceVersionMatch only beside sendInitialEvents: so that was given as false.
  else if (revision == 0 && !o.resource_version_match.empty()) stream->start_at(impl_->applied);
  else if (revision == 0) stream->start_with_state(false);
  else if (reached && !(collection.has_volatile() && was_jumped_over(*impl_, revision))) stream->start_at(revision);
  else stream->start_nowhere(revision);
  return std::unique_ptr<WatchStream>(std::move(stream));
}

}  // namespace skerry::registry
