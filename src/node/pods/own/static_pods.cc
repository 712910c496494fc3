#include "node/pods/own/static_pods.h"

#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "kube/auth/pod_references.h"
#include "lib/base/log.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "node/pods/own/static_manifest.h"

namespace skerry::agent {
namespace {

constexpr size_t kLongestManifest = 1 << 20;
constexpr client::Outcome kMirrorPodLater{seconds(2)}, kMirrorPodRefused{seconds(60)};

bool is_picture(const api::ObjectPtr& pod) {
  return pod && api::annotations_in(*pod).contains(auth::kMirrorPodAnnotation) && auth::is_mirror_pod(pod->json());
}

}  // namespace

StaticPods::StaticPods(OwnParts parts, Complain complain)
    : parts_(parts), complain_(std::move(complain)), controller_("static-pods", *this, parts.uplink_work) {
  if (!parts.options.static_pod_dir.empty()) changes_ = os::Fd(inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
}

void StaticPods::start() {
  for (auto& [key, text] : parts_.state.list(state_keys::kStaticPods)) {
    const Json note = json::parse_json(text).value_or(Json());
    Json pod = json::find(note, "pod");
    if (!pod.is_object()) continue;
    // Refused, or ended by the node: nobody else would make another.
    if (!json::str(pod, {"status", "reason"}).empty()) pod.erase("status");
    std::lock_guard l(mutex_);
    File& file = files_[json::str(note, "file")];
    file.pod = api::Object::from_json(pod);
    run(json::str(note, "file"), file.pod);
  }
  read_directory();
  controller_.start();
}

void StaticPods::read_directory() {
  const std::string& directory = parts_.options.static_pod_dir;
  if (directory.empty()) return;
  std::lock_guard l(mutex_);
  alignas(inotify_event) char events[4096];
  while (::read(changes_.get(), events, sizeof events) > 0) continue;
  // Each time: it may be another directory by now.
  inotify_add_watch(changes_.get(), directory.c_str(), IN_CLOSE_WRITE | IN_MOVE | IN_DELETE | IN_ONLYDIR);
  const auto listed = os::list_directory(directory);
  if (!listed && os::is_present(directory).value_or(true)) return;
  const auto names = listed.value_or(std::vector<std::string>());
  std::erase_if(files_, [&](auto& file) { return !std::binary_search(names.begin(), names.end(), file.first); });
  for (auto& name : names)
    if (!name.starts_with('.')) read_file_of_pod(name);
  settle();
}

void StaticPods::read_file_of_pod(const std::string& name) {
  const std::string path = parts_.options.static_pod_dir + "/" + name;
  if (struct stat st{}; ::stat(path.c_str(), &st) != 0 || !S_ISREG(st.st_mode)) return;
  const auto text = os::read_file(path, kLongestManifest);
  if (text && text->empty()) return;  // about to be written
  File& file = files_[name];
  const std::string seen = text ? uid_from(*text) : text.error().message;
  if (std::exchange(file.seen, seen) == seen) return;
  const Result<Json> pod = text ? static_pod_of(*text, parts_.options.node_name) : Result<Json>(text.error());
  if (!pod) return complain_(path + ": " + pod.error().message);
  file.pod = api::Object::from_json(*pod);
  for (auto& [other_name, other] : files_)
    if (other_name != name && other.pod && other.pod->key() == file.pod->key())
      complain_(path + ": " + other_name + " names the same pod; " + std::min(name, other_name) + " counts");
}

void StaticPods::settle() {
  std::map<std::string, std::string> wanted;  // key -> uid
  for (auto& [name, file] : files_) {
    if (!file.pod || !wanted.emplace(file.pod->key(), file.pod->meta().uid).second) continue;
    if (running_.contains(file.pod->key())) continue;
    save({name, file.pod});
    run(name, file.pod);
  }
  for (auto& [key, running] : running_) {
    const std::string& uid = running.pod->meta().uid;
    if (wanted[key] != uid && !std::exchange(running.ending, true)) parts_.pods.end_own(running.pod);
  }
}

void StaticPods::run(const std::string& file, const api::ObjectPtr& pod) {
  running_[pod->key()] = {file, pod};
  parts_.pods.run_own(pod, [this, key = pod->key()](Bytes status) { heard(key, std::move(status)); });
  controller_.enqueue(pod->key());
}

void StaticPods::save(const Running& running) {
  Json pod = running.pod->json();
  if (running.status) pod["status"] = json::parse_json(*running.status).value_or(Json());
  parts_.state.put(state_keys::kStaticPods + running.pod->key(), json::dump({{"file", running.file}, {"pod", pod}}));
}

void StaticPods::heard(const std::string& key, Bytes status) {
  std::lock_guard l(mutex_);
  Running& running = running_.at(key);
  if (status && running.status && *status == *running.status) return;
  if (status) {
    running.status = std::move(status);
    save(running);
  } else {
    running_.erase(key);
    parts_.state.erase(state_keys::kStaticPods + key);
    settle();
  }
  controller_.enqueue(key);
}

bool StaticPods::takes(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const bool was = is_picture(before), is = is_picture(after);
  if (was && (!after || after->meta().uid != before->meta().uid)) parts_.outbox.forget(before->meta().uid);
  if (was || is) controller_.enqueue((is ? after : before)->key());
  return is;
}

Result<client::Outcome> StaticPods::reconcile(const client::Key& key) {
  Running running;
  {
    std::lock_guard l(mutex_);
    if (auto it = running_.find(key); it != running_.end()) running = it->second;
  }
  const api::ObjectPtr picture = parts_.mirror.source(api::kPods).get(key);
  if (!is_picture(picture)) return running.pod ? create_mirror_pod(*running.pod) : client::Outcome{};
  const api::Meta& meta = picture->meta();
  const Json shown = picture->json();
  // No pod of the API comes back from its end.
  const bool revived = api::is_pod_terminal(shown) && running.status &&
                       !is_terminal_status(json::parse_json(*running.status).value_or(Json()));
  if (!running.pod || meta.deleting || revived || mirrored_uid(shown) != running.pod->meta().uid)
    parts_.outbox.put_deletion(meta.ns, meta.name, meta.uid);
  else if (running.status) parts_.outbox.put_status(meta.ns, meta.name, meta.uid, running.status);
  return client::Outcome{};
}

Result<client::Outcome> StaticPods::create_mirror_pod(const api::Object& pod) {
  const api::ObjectPtr node = parts_.mirror.source(api::kNodes).get(parts_.options.node_name);
  if (!node || !parts_.mirror.fresh(api::kPods)) return kMirrorPodLater;
  const auto made = parts_.uplink.create(api::kPods, pod.meta().ns, mirror_pod_of(pod.json(), node->meta().uid));
  if (made || client::try_later(made.error())) return kMirrorPodLater;  // the mirror may never see it come and go
  if (!made.error().is(Reason::kAlreadyExists))
    LOG_WARN("agent", "static pod " << pod.key() << " runs, but the API does not show it: " << made.error().message);
  return kMirrorPodRefused;
}

}  // namespace skerry::agent
