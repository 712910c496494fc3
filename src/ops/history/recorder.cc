#include "ops/history/recorder.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/sources.h"
#include "ops/history/usage.h"

namespace skerry::history {
namespace {

constexpr size_t kMostPendingLogs = 64;
constexpr milliseconds kFlushDelay{200};
constexpr seconds kFirstSampleDelay{20};
// By then the pod's status shows whether the container runs again, and so which of its logs is wanted.
constexpr seconds kLogDelay{1};
constexpr int kLogAttempts = 3;
// More lines than are kept, so that the filter sees the beginning of a private key whose end is kept.
constexpr char kLogQuery[] = "?tailLines=100";

}  // namespace

Recorder::Recorder(RecorderOptions options, Parts parts)
    : options_(std::move(options)),
      parts_(std::move(parts)),
      journal_(options_.journal, parts_.clock),
      writer_(journal_, parts_.catalog, std::bind_front(&Recorder::revision_of, this)),
      executor_(2, parts_.clock, "history") {
  parts_.registry.listen_to_changes(std::bind_front(&Recorder::enqueue, this));
  take_snapshot();
  executor_.post([this] { flush(); });
  executor_.post_after(kFirstSampleDelay, [this] { sample(); });
}

Recorder::~Recorder() {
  parts_.registry.listen_to_changes(nullptr);
  stopping_ = true;
  executor_.stop();
  const std::unique_lock lock(mutex_);
  flush_locked();
  journal_.stop();
}

void Recorder::enqueue(const std::string& resource, const registry::Event& event, const std::string& user) {
  if (!is_recorded(resource)) return;
  auto inbox = inbox_.lock();
  pause_.note_change(event.at, (event.after ? 1 : 0) - (event.before ? 1 : 0));
  inbox->bytes += event.bytes();
  if (!inbox->overflowed_at && inbox->bytes > options_.max_queue_bytes) inbox->overflowed_at = event.at;
  if (!inbox->overflowed_at) inbox->changes.push_back({resource, event.before, event.after, user, event.at});
  if (!std::exchange(inbox->is_scheduled, true)) executor_.post_after(kFlushDelay, [this] { flush(); });
}

void Recorder::take_snapshot() {
  const auto still = parts_.registry.hold_still();
  Inbox fresh;
  fresh.snapshot = Snapshot{parts_.registry.all_objects(), parts_.clock.mono()};
  int64_t count = 0;
  for (const auto& [resource, objects] : fresh.snapshot->objects)
    if (is_recorded(resource)) count += std::ssize(objects);
  auto inbox = inbox_.lock();
  *inbox = std::move(fresh);
  pause_.set_object_count(count);
}

void Recorder::flush() {
  const std::unique_lock lock(mutex_);
  if (!waits_for_calm()) return flush_locked();
  journal_.maintain();
  executor_.cancel(maintenance_);
  maintenance_ = executor_.post_after(OverloadPause::kCalmPeriod, [this] { flush(); });
}

bool Recorder::waits_for_calm() {
  auto inbox = inbox_.lock();
  if (!inbox->overflowed_at || !pause_.lasts(*inbox->overflowed_at, parts_.clock.mono())) return false;
  inbox->snapshot.reset();
  inbox->changes = {};
  return true;
}

void Recorder::flush_locked() {
  const bool has_resumed = journal_.resume();
  if (has_resumed && !inbox_.lock()->snapshot) take_snapshot();
  const Inbox inbox = std::exchange(*inbox_.lock(), {});
  if (journal_.is_recording()) {
    if (inbox.snapshot) writer_.write_snapshot(*inbox.snapshot, stopping_);
    for (PendingLog& pending : writer_.write_changes(inbox.changes, stopping_)) {
      if (pending_logs_ >= kMostPendingLogs) break;
      ++pending_logs_;
      executor_.post_after(kLogDelay, [this, pending = std::move(pending)] { fetch_log(pending, kLogAttempts); });
    }
    if (inbox.overflowed_at) journal_.record_overload();
    if (inbox.overflowed_at || writer_.needs_snapshot()) {
      take_snapshot();
      executor_.post([this] { flush(); });
    }
  }
  schedule_maintenance();
}

void Recorder::schedule_maintenance() {
  const MonoTime due = journal_.maintain();
  executor_.cancel(maintenance_);
  maintenance_ = executor_.post_after(due - parts_.clock.mono(), [this] { flush(); });
}

Status Recorder::read(const std::function<Status(Store&, const Journal&)>& body) {
  const std::unique_lock lock(mutex_);
  flush_locked();
  Status done = journal_.read([&](Store& store) { return body(store, journal_); });
  schedule_maintenance();
  return done;
}

void Recorder::sample() {
  executor_.post_after(std::chrono::microseconds(kSamplePeriod), [this] { sample(); });
  if (waits_for_calm()) return;  // A record would end the gap too early.
  const Json usage = options_.sampled_node ? measure_usage(*parts_.client, *options_.sampled_node) : Json::object();
  const std::unique_lock lock(mutex_);
  flush_locked();
  journal_.write([&](Store& store) {
    return store.append(journal_.next_stamp(parts_.clock.mono()), RecordType::kSample, {}, "sample", usage);
  });
  schedule_maintenance();
}

void Recorder::fetch_log(const PendingLog& pending, int attempts) {
  const api::Meta& meta = pending.pod->meta();
  const auto current = [&] {
    const api::ObjectPtr pod = parts_.registry.find(api::kPods, meta.ns, meta.name);
    return pod && pod->meta().uid == meta.uid ? pod->json() : Json();
  };
  const Json pod = current();
  const std::optional<bool> is_previous = is_previous_log(pod, pending.exit);
  if (is_previous && !withholds_logs(pod)) {
    const std::string path = "/containerLogs/" + meta.ns + "/" + meta.name + "/" + pending.exit.container + kLogQuery +
                             (*is_previous ? "&previous=true" : "");
    const api::NodeAnswer log = parts_.nodes.ask_nodes({{json::str(pod, {"spec", "nodeName"}), path}}).front();
    if (log && log->is_string() && is_previous_log(current(), pending.exit) == is_previous) {
      const std::unique_lock lock(mutex_);
      flush_locked();  // A Secret may have changed.
      writer_.write_log(pending, log->get_ref<const std::string&>());
      schedule_maintenance();
    } else if (attempts > 1) {
      executor_.post_after(kLogDelay, [this, pending, attempts] { fetch_log(pending, attempts - 1); });
      return;
    }
  }
  --pending_logs_;
}

// The Application's own status names the revision only after it has been applied.
std::string Recorder::revision_of(const std::string& application) const {
  const auto [ns, name] = api::split_key(application);
  const api::ObjectPtr found = parts_.registry.find(gitops::applications_gvr(), ns, name);
  if (!found) return "";
  const Json object = found->json();
  const api::ObjectPtr source = parts_.registry.find(gitops::sources_gvr(), ns, json::str(object, {"spec", "source"}));
  return json::str(source ? source->json() : object, {"status", "revision"});
}

}  // namespace skerry::history
