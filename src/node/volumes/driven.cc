#include "node/volumes/driven.h"

#include <unistd.h>

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/volume_generation.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/common/node_metrics.h"
#include "node/volumes/fs_group.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

std::string note_of_use(const VolumeUse& use) { return state_keys::kVolumeUses + use.pod_uid + "/" + use.name; }

std::string for_volume(const VolumeUse& use) {
  return " for volume " + in_quotes(json::str(use.volume, {"metadata", "name"}, use.name));
}

bool is_for_one_pod(const VolumeUse& use) {
  return std::ranges::count(json::strings(json::find(use.volume, {"spec", "accessModes"})), "ReadWriteOncePod") > 0;
}

}  // namespace

DrivenVolumes::DrivenVolumes(Parts parts) : parts_(std::move(parts)) {
  for (const auto& [key, text] : parts_.state.list(state_keys::kVolumeUses)) {
    const auto record = json::parse_json(text);
    if (!record) continue;
    VolumeUse use = use_from(*record);
    Entry& entry = entries_[{use.pod_uid, use.name}];
    put(entry, std::move(use));
    entry.noted = true;
    entry.given = json::boolean(*record, "given");
  }
}

void DrivenVolumes::add_driver(const std::string& kind, VolumeDriver& driver, size_t at_once) {
  client::Reconciler& self = *this;
  kinds_[kind] = {&driver, std::make_unique<client::Controller>(kind + "-volumes", self, parts_.work, at_once)};
  kinds_[kind].queue->start();
}

void DrivenVolumes::stop() {
  for (auto& [name, kind] : kinds_) kind.queue->stop();
}

void DrivenVolumes::put(Entry& entry, VolumeUse use) const {
  entry.volume = volume_id(use);
  use.directory = parts_.directory + "/" + entry.volume;
  entry.use = std::make_shared<const VolumeUse>(std::move(use));
}

void DrivenVolumes::enqueue(const Entry& entry) {
  if (const auto kind = kinds_.find(entry.use->kind); kind != kinds_.end()) kind->second.queue->enqueue(entry.volume);
}

Result<std::string> DrivenVolumes::want(VolumeUse use) {
  if (!kinds_.contains(use.kind))
    return Error(Reason::kNotImplemented, "volumes of kind " + use.kind + " are not supported");
  std::lock_guard l(mutex_);
  Entry& entry = entries_[{use.pod_uid, use.name}];
  if (entry.aim == Aim::kTearDown && !std::exchange(entry.unstaging, false))
    return Error(Reason::kServiceUnavailable, "it is being torn down");
  bool news = std::exchange(entry.aim, Aim::kSetUp) != Aim::kSetUp;
  // A pod keeps the volume it began with, should its claim be replaced by force.
  if (!entry.use || (entry.volume == volume_id(use) &&
                     (entry.use->volume != use.volume || entry.use->claim != use.claim || entry.use->pod != use.pod))) {
    put(entry, std::move(use));
    news = true;
  }
  if (news) enqueue(entry);
  return entry.path;
}

Result<std::string> DrivenVolumes::path_of(const std::string& pod_uid, const std::string& name) const {
  std::lock_guard l(mutex_);
  const auto it = entries_.find({pod_uid, name});
  if (it == entries_.end() || it->second.aim != Aim::kSetUp) return Error(Reason::kNotFound, name + " is not set up");
  return it->second.path;
}

bool DrivenVolumes::release(const std::string& pod_uid) {
  std::lock_guard l(mutex_);
  bool done = true;
  for (auto it = entries_.lower_bound({pod_uid, ""}); it != entries_.end() && it->first.first == pod_uid; ++it) {
    done = done && it->second.unstaging;
    if (std::exchange(it->second.aim, Aim::kTearDown) == Aim::kTearDown) continue;
    it->second.retry.reset();
    enqueue(it->second);
  }
  return done;
}

void DrivenVolumes::retain(const std::vector<std::string>& pod_uids) {
  std::lock_guard l(mutex_);
  for (auto& [id, entry] : entries_) {
    if (entry.aim != Aim::kUnknown || std::ranges::count(pod_uids, id.first) > 0) continue;
    entry.aim = Aim::kTearDown;
    enqueue(entry);
  }
}

void DrivenVolumes::try_again(const std::string& pod_uid) {
  std::lock_guard l(mutex_);
  for (auto& [id, entry] : entries_) {
    if (id.first == pod_uid && entry.again_at) entry.again_at = parts_.work.clock().mono();  // a new secret or token
    if (pod_uid.empty() || id.first == pod_uid) enqueue(entry);
  }
}

void DrivenVolumes::fence(const VolumeUse& use) {
  std::vector<std::shared_ptr<const VolumeUse>> withdrawn;
  std::vector<std::string> stopped_pods;
  std::unique_lock l(mutex_);
  for (auto& [id, entry] : entries_) {
    if (entry.use->directory != use.directory) continue;
    entry.fenced = true;
    if (entry.noted) withdrawn.push_back(entry.use);  // An earlier run of the agent may have published it.
    if (!entry.path) continue;
    entry.path = Error(Reason::kGone, "the volume was fenced on this node");
    stopped_pods.push_back(id.first);
    enqueue(entry);
  }
  l.unlock();
  for (const std::string& uid : stopped_pods) parts_.wake(uid);
  for (const auto& other : withdrawn) parts_.kubelet_paths.withdraw(*other);
}

bool DrivenVolumes::take_fenced(const std::string& pod_uid) {
  const std::lock_guard l(mutex_);
  bool fenced = false;
  for (auto it = entries_.lower_bound({pod_uid, ""}); it != entries_.end() && it->first.first == pod_uid; ++it)
    fenced |= std::exchange(it->second.fenced, false);
  return fenced;
}

std::vector<VolumeUse> DrivenVolumes::uses(const std::string& kind) const {
  std::vector<VolumeUse> found;
  std::lock_guard l(mutex_);
  for (const auto& [id, entry] : entries_)
    if (entry.use->kind == kind) found.push_back(*entry.use);
  return found;
}

Result<client::Outcome> DrivenVolumes::reconcile(const client::Key& volume) {
  std::vector<Id> ids;
  {
    std::lock_guard l(mutex_);
    for (const Aim aim : {Aim::kTearDown, Aim::kSetUp})
      for (const auto& [id, entry] : entries_)
        if (entry.volume == volume && entry.aim == aim) ids.push_back(id);
  }
  client::Outcome outcome;
  for (const Id& id : ids) {
    const Status done = advance(id);
    std::lock_guard l(mutex_);
    const auto it = entries_.find(id);
    if (it == entries_.end()) continue;
    Entry& entry = it->second;
    if (done) entry.retry.reset();
    if (done && !entry.again_at) continue;
    const milliseconds delay =
        done ? std::max(milliseconds(1), std::chrono::ceil<milliseconds>(*entry.again_at - parts_.work.clock().mono()))
             : entry.retry.next();
    if (outcome.requeue_after.count() == 0 || delay < outcome.requeue_after) outcome.requeue_after = delay;
  }
  return outcome;
}

Status DrivenVolumes::advance(const Id& id) {
  std::unique_lock l(mutex_);
  const Entry entry = entries_.at(id);
  l.unlock();
  if (entry.aim == Aim::kTearDown) return tear_down(id, entry);
  // try_again() may come before want() has brought the changed claim, and so does not suffice for this condition.
  const bool is_superseded = api::condition_is_true(entry.use->claim, api::volume_generation::kSuperseded);
  if (entry.path && entry.again_at && (is_superseded || *entry.again_at <= parts_.work.clock().mono()))
    TRY(set_up_again(id, entry));
  const Result<std::string> path = entry.path ? entry.path : set_up(id, entry);
  Status done = path ? Status() : path.error();
  // Before a pod starts with it: it may have ended for lack of room. It starts also if this fails.
  if (path && entry.grown_to < capacity_of(*entry.use).value() &&
      (has_to_grow(*entry.use) || kinds_.at(entry.use->kind).driver->is_too_small(*entry.use)))
    done = expand(id, *entry.use);
  if (entry.path) return done;
  l.lock();
  entries_.at(id).path = path;
  l.unlock();
  if (path || path.error().message != entry.path.error().message) parts_.wake(id.first);
  return done;
}

Result<std::string> DrivenVolumes::set_up(const Id& id, const Entry& entry) {
  const VolumeUse& use = *entry.use;
  const bool shared = any_other(id, [&](const Entry& other) {
    return other.given && other.use->pod_uid != use.pod_uid && !is_for_backup(*other.use);
  });
  if (shared && !entry.given && is_for_one_pod(use) && !is_for_backup(use))
    return Error(Reason::kConflict,
                 "volume uses the ReadWriteOncePod access mode and is already in use by another pod");
  if (!entry.noted) note(id, false);
  if (!is_mount_point(use.directory)) TRY(make_directories(use.directory, 0750));
  const Stopwatch stopwatch;
  auto mounted = kinds_.at(use.kind).driver->set_up(use);
  if (parts_.metrics != nullptr && (mounted || !mounted.error().is(Reason::kServiceUnavailable)))
    parts_.metrics->record_volume_operation("volume_mount", use.kind, mounted.has_value(), stopwatch.elapsed_s());
  ReadyVolume ready = TRY(std::move(mounted));
  {
    std::lock_guard l(mutex_);
    entries_.at(id).again_at = ready.again_after.count() > 0
                                   ? std::optional<MonoTime>(parts_.work.clock().mono() + ready.again_after)
                                   : std::nullopt;
  }
  parts_.kubelet_paths.publish(use, ready.path);
  if (entry.given) return std::move(ready.path);
  // Not again under a pod that runs with the same group: a database ends when the mode of its directory changes.
  if (ready.takes_fs_group && use.fs_group && !use.read_only && !use.block && !any_other(id, [&](const Entry& other) {
        return other.given && !other.use->read_only && other.use->fs_group == use.fs_group;
      }))
    TRY(give_to_group(ready.path, static_cast<gid_t>(*use.fs_group),
                      json::str(use.pod, {"spec", "securityContext", "fsGroupChangePolicy"})));
  note(id, true);
  return std::move(ready.path);
}

Status DrivenVolumes::set_up_again(const Id& id, const Entry& entry) {
  const auto path = set_up(id, entry);
  if (path) return {};
  if (path.error().is(Reason::kGone)) {  // Its data is gone, so no further container may start with it.
    parts_.kubelet_paths.withdraw(*entry.use);
    {
      std::lock_guard l(mutex_);
      entries_.at(id).path = path;
    }
    parts_.wake(id.first);
  }
  parts_.events.record(event_subject("Pod", entry.use->pod), "Warning", "FailedMount",
                       "MountVolume.SetUp failed" + for_volume(*entry.use) + " : " + path.error().message);
  return path.error();
}

Status DrivenVolumes::expand(const Id& id, const VolumeUse& use) {
  const int64_t bytes = capacity_of(use).value();
  const Status grown = kinds_.at(use.kind).driver->expand(use, bytes);
  if (!grown && grown.error().is(Reason::kServiceUnavailable)) return grown;
  for (const auto& about : {event_subject("Pod", use.pod), event_subject("PersistentVolumeClaim", use.claim)}) {
    if (grown)
      parts_.events.record(about, "Normal", "FileSystemResizeSuccessful",
                           "MountVolume.NodeExpandVolume succeeded" + for_volume(use));
    else
      parts_.events.record(about, "Warning", "FileSystemResizeFailed",
                           "MountVolume.NodeExpandVolume failed" + for_volume(use) + " : " + grown.error().message);
  }
  if (!grown) return grown;
  parts_.grown(use);
  std::lock_guard l(mutex_);
  entries_.at(id).grown_to = bytes;
  return {};
}

Status DrivenVolumes::tear_down(const Id& id, const Entry& entry) {
  const VolumeUse& use = *entry.use;
  if (entry.noted) {  // else no driver has heard of it
    VolumeDriver& driver = *kinds_.at(use.kind).driver;
    const bool last = !any_other(id, [](const Entry& other) { return other.noted; });
    parts_.kubelet_paths.withdraw(use);
    const Stopwatch stopwatch;
    Status down = entry.unstaging ? Status() : driver.tear_down(use, last);
    if (parts_.metrics != nullptr && !entry.unstaging)
      parts_.metrics->record_volume_operation("volume_unmount", use.kind, down.has_value(), stopwatch.elapsed_s());
    if (!down) {
      if (!down.error().is(Reason::kServiceUnavailable) || entry.retry.failures() > 2)
        parts_.events.record(event_subject("Pod", use.pod), "Warning", "FailedUnMount",
                             "UnmountVolume.TearDown failed" + for_volume(use) + " : " + down.error().message);
      return down;
    }
    if (last && driver.stages()) TRY(unstage(id, entry));
    if (last) ::rmdir(use.directory.c_str());  // never what is in it
    parts_.state.erase(note_of_use(use));
  }
  {
    std::lock_guard l(mutex_);
    Entry& now = entries_.at(id);
    now.noted = false;
    if (now.aim == Aim::kTearDown) entries_.erase(id);  // Otherwise the pod has asked for it again during unstage().
  }
  parts_.wake(id.first);
  return {};
}

// Lets the pod go first. The note stays until this has succeeded, so that the next run of the agent continues.
Status DrivenVolumes::unstage(const Id& id, const Entry& entry) {
  const VolumeUse& use = *entry.use;
  if (!entry.unstaging) {
    note(id, false);
    {
      std::lock_guard l(mutex_);
      Entry& now = entries_.at(id);
      now.unstaging = true;
      now.path = Entry().path;
      now.again_at.reset();
    }
    parts_.wake(id.first);
  }
  const Status done = kinds_.at(use.kind).driver->unstage(use);
  if (done || (done.error().is(Reason::kServiceUnavailable) && entry.retry.failures() <= 2)) return done;
  const std::string message = "UnmountDevice failed" + for_volume(use) + " : " + done.error().message;
  LOG_WARN("agent", message);
  parts_.events.record(event_subject("Pod", use.pod), "Warning", "FailedUnMount", message);
  return done;
}

void DrivenVolumes::note(const Id& id, bool given) {
  std::unique_lock l(mutex_);
  Entry& entry = entries_.at(id);
  entry.noted = true;
  entry.given = given;
  const auto use = entry.use;
  l.unlock();
  Json record = record_of(*use);
  record["given"] = given;
  parts_.state.put(note_of_use(*use), json::dump(record));
  if (!given) parts_.state.flush();  // the other goes with the start of the first container
}

// Among the other uses of its volume.
bool DrivenVolumes::any_other(const Id& id, const std::function<bool(const Entry&)>& holds) const {
  std::lock_guard l(mutex_);
  const std::string& volume = entries_.at(id).volume;
  return std::ranges::any_of(entries_,
                             [&](auto& e) { return e.first != id && e.second.volume == volume && holds(e.second); });
}

}  // namespace skerry::agent
