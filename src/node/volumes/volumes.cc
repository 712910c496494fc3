#include "node/volumes/volumes.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/quantity.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/links.h"
#include "node/common/files.h"
#include "node/common/node_metrics.h"
#include "node/common/qos.h"
#include "node/sync/pod_certificates.h"
#include "node/volumes/driven.h"
#include "node/volumes/payloads.h"
#include "node/volumes/uses.h"

namespace skerry::agent {

struct Volumes::Context {
  const Json& pod;
  const PodFacts& facts;
  const Lookup& lookup;
  std::string ns, uid;
  std::optional<int64_t> fs_group;
  std::optional<int64_t> fs_user;  // the one uid that all containers run as
  MountedVolumes out;
};

namespace {

std::optional<int64_t> optional_integer(const Json& j, std::initializer_list<std::string_view> keys) {
  const Json& v = json::find(j, keys);
  return v.is_number_integer() ? std::optional(v.get<int64_t>()) : std::nullopt;
}

std::optional<int64_t> common_user(const Json& pod) {
  std::optional<int64_t> user;
  auto fallback = optional_integer(pod, {"spec", "securityContext", "runAsUser"});
  for (const char* list : {"initContainers", "containers"})
    for (auto& c : json::array_or_empty(json::find(pod, {"spec", list}))) {
      auto mine = optional_integer(c, {"securityContext", "runAsUser"});
      if (!mine) mine = fallback;
      if (!mine || (user && *user != *mine)) return std::nullopt;
      user = mine;
    }
  return user;
}

mode_t default_mode_of(const Json& source) {
  const Json& m = json::find(source, "defaultMode");
  return m.is_number_integer() ? static_cast<mode_t>(m.get<int64_t>() & 0777) : 0644;
}

Status mount_tmpfs(const std::string& path, const std::string& options, mode_t mode) {
  // A tmpfs has a device number of its own. Reading the mount table instead takes longer with every pod.
  struct stat own {};
  struct stat parent {};
  if (::stat(path.c_str(), &own) == 0 && ::stat((path + "/..").c_str(), &parent) == 0 && own.st_dev != parent.st_dev)
    return {};
  TRY(make_directories(path, 0700));
  if (::mount("tmpfs", path.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, options.c_str()) != 0)
    return errno_error("mount tmpfs on " + path, errno);
  ::chmod(path.c_str(), mode);
  return {};
}

Status own_directory(const std::string& path, mode_t mode, std::optional<int64_t> gid) {
  if (gid) {
    if (::chown(path.c_str(), static_cast<uid_t>(-1), static_cast<gid_t>(*gid)) != 0)
      return errno_error("chown " + path, errno);
    mode |= 02770;
  }
  if (::chmod(path.c_str(), mode) != 0) return errno_error("chmod " + path, errno);
  return {};
}

int open_beneath(int root, const std::string& path, uint64_t flags) {
  open_how how{};
  how.flags = flags | O_CLOEXEC;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS;
  return static_cast<int>(::syscall(SYS_openat2, root, path.c_str(), &how, sizeof how));
}

// Creates the directories of `path` that are missing, each looked up beneath `root`, with the owner's mode of the
// volume.
Status create_beneath(int root, const std::string& path) {
  struct stat base {};
  if (::fstat(root, &base) != 0) return errno_error("stat of the volume", errno);
  std::string done;
  for (auto part : split(path, '/')) {
    if (part.empty() || part == ".") continue;
    if (part == "..") return Error(Reason::kInvalid, "subPath must not contain '..'");
    std::string next = done.empty() ? std::string(part) : done + "/" + std::string(part);
    os::Fd here(open_beneath(root, next, O_PATH));
    if (here.get() < 0) {
      if (errno != ENOENT) return errno_error("open " + next + " below the volume", errno);
      os::Fd parent(done.empty() ? ::dup(root) : open_beneath(root, done, O_PATH | O_DIRECTORY));
      if (parent.get() < 0) return errno_error("open " + done + " below the volume", errno);
      std::string name(part);
      if (::mkdirat(parent.get(), name.c_str(), base.st_mode & 0777) != 0 && errno != EEXIST)
        return errno_error("mkdir " + next, errno);
      os::Fd made(open_beneath(root, next, O_RDONLY | O_DIRECTORY | O_NOFOLLOW));
      if (made.get() >= 0) {
        if (::fchown(made.get(), base.st_uid, base.st_gid) != 0) LOG_DEBUG("agent", "chown of a subPath failed");
        ::fchmod(made.get(), base.st_mode & 07777);
      }
    }
    done = std::move(next);
  }
  return {};
}

// The kernel refuses every absolute link, and every link that passes outside the volume, even if it leads back in. So
// those are resolved here. The result is still opened beneath the volume, in case a link changes meanwhile.
std::string resolve_sub_path(int root, const std::string& volume_path, const std::string& sub_path) {
  if (const os::Fd direct(open_beneath(root, sub_path, O_PATH)); direct || errno != EXDEV) return sub_path;
  std::string base = os::real_path(volume_path);
  if (base != "/") base += '/';
  const std::string resolved = os::real_path(base + sub_path) + "/.";
  return resolved.starts_with(base) ? clean_path(resolved.substr(base.size())) : sub_path;
}

// Empty unless the node writes the files of the volume.
std::string_view file_kind_of(const Json& volume) {
  for (const std::string_view kind : {"configMap", "secret", "downwardAPI", "projected"})
    if (json::find(volume, kind).is_object()) return kind;
  return {};
}

}  // namespace

Volumes::Volumes(std::string pods_directory, Tokens& tokens, const Clock& clock, DrivenVolumes* driven,
                 NodeMetrics* metrics, KubeletPaths kubelet_paths)
    : pods_directory_(std::move(pods_directory)),
      tokens_(tokens),
      clock_(clock),
      driven_(driven),
      metrics_(metrics),
      kubelet_paths_(std::move(kubelet_paths)) {}

void Volumes::project_from(PodCertificates& certificates, const Mirror& mirror) {
  certificates_ = &certificates;
  mirror_ = &mirror;
}

Result<MountedVolumes> Volumes::set_up(const Json& pod, const PodFacts& facts, const Lookup& lookup) {
  Context context{.pod = pod,
                  .facts = facts,
                  .lookup = lookup,
                  .ns = json::str(pod, {"metadata", "namespace"}),
                  .uid = json::str(pod, {"metadata", "uid"}),
                  .fs_group = optional_integer(pod, {"spec", "securityContext", "fsGroup"}),
                  .fs_user = common_user(pod),
                  .out = {}};
  TRY(make_directories(pods_directory_, 0750));
  TRY(make_directories(pod_directory(context.uid), 0750));
  std::optional<Error> unknown, failed;
  for (auto& volume : json::array_or_empty(json::find(pod, {"spec", "volumes"}))) {
    const std::string name = json::str(volume, "name");
    // The tokens and certificates of a running pod have to be renewed although another of its volumes fails.
    if (failed && file_kind_of(volume).empty()) continue;
    const Stopwatch stopwatch;
    auto path = set_up_one(context, volume);
    if (metrics_ != nullptr) metrics_->record_inline_volume(volume, path, stopwatch.elapsed_s());
    if (path) {
      for (const char* kind : {"emptyDir", "configMap", "secret", "downwardAPI", "projected"})
        if (volume.contains(kind)) kubelet_paths_.publish(context.uid, kind, name, *path);
      context.out.paths[name] = std::move(*path);
      continue;
    }
    Error e = path.error();
    e.message = "MountVolume.SetUp failed for volume \"" + name + "\" : " + e.message;
    std::optional<Error>& first = e.is(Reason::kServiceUnavailable) ? unknown : failed;
    if (!first) first = std::move(e);  // the others ask for what they need meanwhile
  }
  if (failed) return *failed;
  if (unknown) return *unknown;
  return std::move(context.out);
}

Result<std::string> Volumes::set_up_one(Context& context, const Json& volume) {
  const std::string name = json::str(volume, "name");
  if (name.empty() || name.find('/') != std::string::npos || name.starts_with("."))
    return Error(Reason::kInvalid, "invalid volume name");
  if (volume.contains("image")) return std::string();  // the runtime mounts it for each container
  if (const Json& s = json::find(volume, "hostPath"); s.is_object()) return add_host_path(context, name, s);
  if (!file_kind_of(volume).empty()) return set_up_files(context, name, volume);
  for (auto& [kind, source] : volume.items())
    if (kind != "name" && kind != "emptyDir" && !source.is_null()) return set_up_persistent(context, volume);
  return set_up_empty_dir(context, name, json::find(volume, "emptyDir"));
}

std::string Volumes::add_host_path(Context& context, const std::string& name, const Json& source) {
  context.out.host_paths[name] = {json::str(source, "path"), json::str(source, "type")};
  return json::str(source, "path");
}

Result<std::string> Volumes::set_up_persistent(Context& context, const Json& volume) {
  VolumeUse use = TRY(use_of(context.pod, volume, context.lookup));
  if (use.read_only) context.out.read_only.insert(use.name);
  if (use.kind == "hostPath") return add_host_path(context, use.name, use.source);
  if (!driven_) return Error(Reason::kNotImplemented, "volumes of kind " + use.kind + " are not supported");
  return driven_->want(std::move(use));
}

bool Volumes::take_fenced(const std::string& pod_uid) { return driven_ != nullptr && driven_->take_fenced(pod_uid); }

Status Volumes::add_projected(Context& context, const Json& projected, Payload& out) {
  const mode_t mode = default_mode_of(projected);
  const auto add_credential = [&](const std::string& path, std::string data) {
    const bool own = context.fs_group || context.fs_user;
    if (!path.empty()) out[path] = {std::move(data), own ? static_cast<mode_t>(0600) : mode, context.fs_user};
  };
  for (auto& source : json::array_or_empty(json::find(projected, "sources"))) {
    if (const Json& s = json::find(source, "configMap"); s.is_object()) {
      TRY(add_object_files(context.ns, s, false, mode, context.lookup, out));
    } else if (const Json& s = json::find(source, "secret"); s.is_object()) {
      TRY(add_object_files(context.ns, s, true, mode, context.lookup, out));
    } else if (const Json& s = json::find(source, "downwardAPI"); s.is_object()) {
      TRY(add_downward_files(context.pod, s, mode, context.facts, out));
    } else if (const Json& s = json::find(source, "serviceAccountToken"); s.is_object()) {
      add_credential(json::str(s, "path"), TRY(tokens_.get(token_request(context.pod, s))));
    } else if (const Json& s = json::find(source, "clusterTrustBundle"); s.is_object() && mirror_ != nullptr) {
      const std::vector<api::ObjectPtr> bundles = TRY(mirror_->trust_bundles());
      add_credential(json::str(s, "path"), TRY(select_trust_anchors(s, bundles)));
    } else if (const Json& s = json::find(source, "podCertificate"); s.is_object() && certificates_ != nullptr) {
      const PodCredential credential = TRY(certificates_->get(context.pod, s));
      add_credential(json::str(s, "credentialBundlePath"), credential.key_pem + credential.chain_pem);
      add_credential(json::str(s, "keyPath"), credential.key_pem);
      add_credential(json::str(s, "certificateChainPath"), credential.chain_pem);
    } else {
      std::string kind = source.is_object() && !source.empty() ? source.begin().key() : "none";
      return Error(Reason::kNotImplemented, "projected sources of kind " + kind + " are not supported yet");
    }
  }
  return {};
}

// The path in the pod's directory stays valid, because earlier versions use it.
std::string Volumes::place_for_tmpfs(const std::string& pod_uid, const std::string& name) const {
  std::string path = pod_directory(pod_uid) + "/" + name;
  if (::access(path.c_str(), F_OK) == 0) return path;
  ::unlink(path.c_str());
  if (const std::string target = kubelet_paths_.tmpfs_directory(pod_uid, name); !target.empty())
    (void)!::symlink(target.c_str(), path.c_str());
  return path;
}

Result<std::string> Volumes::set_up_files(Context& context, const std::string& name, const Json& volume) {
  const std::string_view kind = file_kind_of(volume);
  const Json& source = json::find(volume, kind);
  const mode_t mode = default_mode_of(source);
  Payload payload;
  if (kind == "projected") TRY(add_projected(context, source, payload));
  else if (kind == "downwardAPI") TRY(add_downward_files(context.pod, source, mode, context.facts, payload));
  else TRY(add_object_files(context.ns, source, kind == "secret", mode, context.lookup, payload));
  const std::string memory = place_for_tmpfs(context.uid, "memory");
  TRY(mount_tmpfs(memory, "mode=0755", 0755));
  const std::string path = memory + "/" + name;
  TRY(make_directories(path, 0755));
  TRY(own_directory(path, context.fs_group ? 0755 : 0777, context.fs_group));
  TRY(write_payload(path, std::move(payload), context.fs_group, clock_.now()));
  return path;
}

Result<std::string> Volumes::set_up_empty_dir(Context& context, const std::string& name, const Json& source) {
  const std::string medium = json::str(source, "medium");
  if (medium == "Memory") {
    std::string options = "mode=1777";  // the default of tmpfs, which kubelet keeps
    int64_t limit = api::Quantity::from_json(json::find(source, "sizeLimit")).value();
    if (const int64_t of_pod = pod_resources(context.pod).memory_limit_bytes.value_or(0); of_pod > 0)
      limit = limit == 0 ? of_pod : std::min(limit, of_pod);
    if (limit > 0) options += ",size=" + std::to_string(limit);
    const std::string path = place_for_tmpfs(context.uid, "tmpfs") + "/" + name;
    TRY(mount_tmpfs(path, options, 01777));
    // Only a new one: the pod may have changed the mode since.
    if (struct stat st{}; context.fs_group && ::stat(path.c_str(), &st) == 0 && (st.st_mode & 07777) == 01777)
      TRY(own_directory(path, 01777, context.fs_group));
    return path;
  }
  if (!medium.empty())
    return Error(Reason::kNotImplemented, "emptyDir with medium " + medium + " is not supported yet");
  const std::string path = pod_directory(context.uid) + "/volumes/" + name;
  if (exists(path)) return path;
  TRY(make_directories(pod_directory(context.uid) + "/volumes", 0755));
  const std::string fresh = path + "..new";  // no volume is named so: renamed when its mode and owner are right
  TRY(make_directories(fresh, 0777));
  TRY(own_directory(fresh, 0777, context.fs_group));
  if (::rename(fresh.c_str(), path.c_str()) != 0) return errno_error("rename to " + path, errno);
  return path;
}

bool Volumes::release(const std::string& pod_uid) {
  // They would keep the volumes' file systems mounted. Removing them also detaches them in other mount namespaces.
  if (const std::string sub_paths = pod_directory(pod_uid) + "/subpaths"; exists(sub_paths) && unmount_below(sub_paths))
    (void)remove_tree(sub_paths);
  return !driven_ || driven_->release(pod_uid);
}

Status Volumes::clear_empty_dirs(const std::string& uid) {
  kubelet_paths_.withdraw_own(uid);
  Status result;
  for (const char* medium : {"/volumes", "/tmpfs"}) {
    Status cleared = unmount_below(pod_directory(uid) + medium);
    if (cleared) cleared = remove_tree(pod_directory(uid) + medium);
    if (!cleared) result = cleared;
  }
  return result;
}

Status Volumes::tear_down(const std::string& pod_uid) {
  if (pod_uid.empty() || pod_uid.find('/') != std::string::npos || pod_uid.starts_with("."))
    return internal_error("bad pod uid");
  const std::string directory = pod_directory(pod_uid);
  tokens_.forget_pod(pod_uid);
  kubelet_paths_.withdraw_own(pod_uid);
  release(pod_uid);
  if (!exists(directory)) return {};
  TRY(unmount_below(directory));
  return remove_tree(directory);
}

void Volumes::retain(const std::vector<std::string>& pod_uids) {
  for (auto& uid : list_directory(pods_directory_)) {
    if (std::find(pod_uids.begin(), pod_uids.end(), uid) != pod_uids.end()) continue;
    if (Status s = tear_down(uid); !s)
      LOG_WARN("agent", "cannot clean up the volumes of pod " << uid << ": " << s.error().message);
  }
  kubelet_paths_.retain(pod_uids);
  tokens_.retain(pod_uids);
  if (driven_) driven_->retain(pod_uids);
}

Result<std::string> Volumes::bind_sub_path(const std::string& pod_uid, const std::string& container, size_t index,
                                           const std::string& volume_path, const std::string& sub_path,
                                           os::BindPropagation propagation) {
  os::Fd root(::open(volume_path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (root.get() < 0) return errno_error("open " + volume_path, errno);
  const std::string resolved = resolve_sub_path(root.get(), volume_path, sub_path);
  os::Fd target(open_beneath(root.get(), resolved, O_PATH));
  if (target.get() < 0 && errno == ENOENT) {
    if (const std::string path = clean_path(volume_path + "/" + resolved);
        is_udev_directory(volume_path) && is_device_path(path))
      return Error(Reason::kInvalid, "the device " + path + " does not exist");
    TRY(create_beneath(root.get(), resolved));
    target = os::Fd(open_beneath(root.get(), resolved, O_PATH));
  }
  if (target.get() < 0)
    return Error(Reason::kInvalid,
                 "failed to prepare subPath for volumeMount: " + sub_path + ": " + errno_error("open", errno).message);
  struct stat st {};
  if (::fstat(target.get(), &st) != 0) return errno_error("stat of " + sub_path, errno);
  const std::string place = pod_directory(pod_uid) + "/subpaths/" + container + "/" + std::to_string(index);
  TRY(make_directories(pod_directory(pod_uid) + "/subpaths/" + container, 0750));
  TRY(unmount_below(place));
  TRY(remove_tree(place));
  if (S_ISDIR(st.st_mode)) TRY(make_directories(place, 0755));
  else TRY(write_file_atomic(place, "", 0644));
  const std::string from = "/proc/self/fd/" + std::to_string(target.get());
  TRY(os::bind_mount(from, place, /*recursive=*/true, propagation));
  return place;
}

}  // namespace skerry::agent
