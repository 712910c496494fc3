#include "kube/client/events.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"

namespace skerry::client {
namespace {

constexpr const char* kAllEvents = "events";
constexpr int kMostTries = 5;  // of one on which the server fails

// Once or several times with the same: the server has the event as it is given, or says why not.
Status write_event(Client& client, const std::string& ns, const std::string& name, const Json& event, bool repeat) {
  const auto count = [&]() -> Status {
    (void)TRY(client.patch(
        api::kEvents, ns, name, api::PatchType::kMerge,
        {{"count", event["count"]}, {"message", event["message"]}, {"lastTimestamp", event["lastTimestamp"]}}));
    return {};
  };
  if (repeat)
    if (Status patched = count(); patched || !patched.error().is(Reason::kNotFound)) return patched;
  auto created = client.create(api::kEvents, ns, event);
  if (created) return {};
  // It came, and the answer did not.
  return created.error().is(Reason::kAlreadyExists) ? count() : created.error();
}

}  // namespace

ObjectReference reference_to(const api::Gvr& gvr, std::string_view kind, const api::Object& object) {
  ObjectReference r;
  r.api_version = gvr.api_version();
  r.kind = kind;
  r.ns = object.meta().ns;
  r.name = object.meta().name;
  r.uid = object.meta().uid;
  if (object.meta().revision > 0) r.resource_version = std::to_string(object.meta().revision);
  return r;
}

EventRecorder::EventRecorder(Client& client, Executor& executor, std::string component, std::string host, Keeper keeper)
    : client_(client),
      clock_(executor.clock()),
      keeper_(std::move(keeper)),
      controller_(kAllEvents, *this, executor),
      correlator_(std::move(component), std::move(host)) {
  std::multimap<std::string, Entry> by_time;
  for (std::string& text : keeper_.load ? keeper_.load() : std::vector<std::string>()) {
    auto event = json::parse_json(text);
    if (!event) continue;
    const Bytes bytes = make_bytes(std::move(text));
    by_time.emplace(json::str(*event, "lastTimestamp"), Entry{.ns = json::str(*event, {"metadata", "namespace"}),
                                                              .name = json::str(*event, {"metadata", "name"}),
                                                              .reason = json::str(*event, "reason"),
                                                              .event = bytes,
                                                              .repeat = false,
                                                              .saved = bytes});
  }
  for (auto& [time, entry] : by_time) add(std::move(entry));
  on_return_.emplace(client_, [this] { controller_.enqueue(kAllEvents); });
  if (!waiting_.empty()) controller_.enqueue(kAllEvents);
  controller_.start();
}

EventRecorder::~EventRecorder() { stop(); }

void EventRecorder::stop() {
  on_return_.reset();
  controller_.stop();
  std::lock_guard l(mutex_);
  save_all();
}

void EventRecorder::record(const ObjectReference& about, std::string_view type, std::string_view reason,
                           std::string_view message, std::chrono::milliseconds ago) {
  {
    std::lock_guard l(mutex_);
    auto write = correlator_.decide(about, type, reason, message, clock_.now() - ago, clock_.mono());
    if (!write) return;
    Entry entry{.ns = std::move(write->ns),
                .name = std::move(write->name),
                .reason = std::string(reason),
                .event = make_bytes(json::dump(write->event)),
                .repeat = write->repeat,
                .saved = nullptr};
    // A repeat of what still waits replaces it.
    if (const Place same = entry.repeat ? find(entry) : waiting_.end(); same != waiting_.end()) {
      entry.repeat = same->repeat;
      entry.saved = same->saved;
      bytes_ += entry.event->size() - same->event->size();
      *same = std::move(entry);
    } else {
      add(std::move(entry));
    }
  }
  controller_.enqueue(kAllEvents);
}

// These, and all below, with mutex_ held.
EventRecorder::Place EventRecorder::find(const Entry& entry) {
  // What was sent is at the front, and what is repeated is usually near the end.
  const auto is_same = [&](const Entry& e) { return e.name == entry.name && e.ns == entry.ns; };
  if (!waiting_.empty() && is_same(waiting_.front())) return waiting_.begin();
  const auto found = std::find_if(waiting_.rbegin(), waiting_.rend(), is_same);
  return found == waiting_.rend() ? waiting_.end() : std::prev(found.base());
}

void EventRecorder::add(Entry entry) {
  bytes_ += entry.event->size();
  ++reasons_[entry.reason];
  waiting_.push_back(std::move(entry));
  while (waiting_.size() > kMostEvents || bytes_ > kMostBytes) make_room();
}

void EventRecorder::remove(Place place) {
  if (place->saved) keeper_.save(place->ns + "/" + place->name, std::nullopt);
  bytes_ -= place->event->size();
  if (const auto reason = reasons_.find(place->reason); --reason->second == 0) reasons_.erase(reason);
  waiting_.erase(place);
}

void EventRecorder::make_room() {
  const auto most =
      std::max_element(reasons_.begin(), reasons_.end(), [](auto& a, auto& b) { return a.second < b.second; });
  remove(std::find_if(waiting_.begin(), waiting_.end(), [&](auto& e) { return e.reason == most->first; }));
  ++dropped_;
}

void EventRecorder::save_all() {
  if (!keeper_.save) return;
  for (auto& e : waiting_)
    if (std::exchange(e.saved, e.event) != e.event) keeper_.save(e.ns + "/" + e.name, *e.event);
}

Result<Outcome> EventRecorder::reconcile(const Key&) {
  Entry e;
  {
    std::lock_guard l(mutex_);
    if (waiting_.empty()) return Outcome{};
    e = waiting_.front();
  }
  const Status sent = write_event(client_, e.ns, e.name, TRY(json::parse_json(*e.event)), e.repeat);
  std::lock_guard l(mutex_);
  if (!sent && try_later(sent.error()) &&
      !(sent.error().is(Reason::kInternalError) && retry_.failures() >= kMostTries)) {
    save_all();
    return Outcome{.requeue_after = retry_.next()};
  }
  retry_.reset();
  // A namespace that is going away takes no more events; nothing to say about that.
  if (!sent) LOG_DEBUG("events", "event " << e.ns << "/" << e.name << " was not written: " << sent.error().message);
  if (dropped_ > 0 && (waiting_.size() <= 1 || dropped_ >= kMostEvents))
    LOG_WARN("events", std::exchange(dropped_, 0)
                           << " events were dropped because they arrived faster than the server accepted them");
  // It may have been repeated meanwhile, or dropped.
  const Place now = find(e);
  if (now != waiting_.end() && now->event != e.event) now->repeat = true;
  else if (now != waiting_.end()) remove(now);
  if (!waiting_.empty()) controller_.enqueue(kAllEvents);
  return Outcome{};
}

}  // namespace skerry::client
