#include "net/cni/attachments.h"

#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <mutex>
#include <set>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/netns.h"
#include "lib/os/sysinfo.h"
#include "net/podnet/links.h"

namespace skerry::cni {
namespace {

constexpr const char* kNamespaceDirectory = "/run/netns/";

std::string published_prefix(const std::string& instance) { return "cni-skerry" + instance + "-"; }

std::string key_of(const PodInterface& interface) {
  return interface.name == "eth0" ? interface.pod_uid : interface.pod_uid + "_" + interface.name;
}

bool is_namespace(const std::string& path) {
  struct statfs file_system {};
  return ::statfs(path.c_str(), &file_system) == 0 && file_system.f_type == NSFS_MAGIC;
}

// `ip netns` makes the directory a shared mount too. If that happened later, it would cover the namespaces in it.
Status share_namespace_directory() {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  TRY(os::make_dirs(kNamespaceDirectory));
  const auto share = [] { return os::mount_at("", kNamespaceDirectory, "", MS_SHARED | MS_REC, ""); };
  if (share()) return {};
  TRY(os::bind_mount(kNamespaceDirectory, kNamespaceDirectory, /*recursive=*/true, os::BindPropagation::kBothWays));
  return share();
}

Status publish_namespace(const std::string& netns_path, const std::string& path) {
  if (is_namespace(path)) return {};
  TRY(share_namespace_directory());
  return os::pin_network_namespace(path, netns_path);
}

}  // namespace

Result<Json> Attachments::attach(const PodInterface& interface, const std::string& netns_path,
                                 const std::function<Result<Json>()>& plan) const {
  struct stat file {};
  if (::stat(netns_path.c_str(), &file) != 0) return errno_error(netns_path, errno);
  const std::string netns = os::boot_id() + " " + netns_path + " " + std::to_string(file.st_ino);
  if (const Json earlier = read_record(interface); json::str(earlier, "netns") == netns) {
    if (!earlier.contains("binDirs")) (void)write_record(interface, earlier);
    TRY(publish_namespace(netns_path, published_path(interface)));
    if (const Json& result = json::find(earlier, "result"); !result.is_null() && !has_vanished(interface))
      return result;
  }
  // A DEL that keeps failing, as with a configuration that has been corrected since, must not block the pod for good.
  if (const Status detached = detach(interface); !detached) LOG_WARN("network", detached.error().message);
  Json record = TRY(plan());
  record["netns"] = netns;
  Result<Json> result = connect(interface, netns_path, std::move(record));
  if (!result) (void)detach(interface);
  return result;
}

Result<Json> Attachments::connect(const PodInterface& interface, const std::string& netns_path, Json record) const {
  TRY(os::make_dirs(directory_, 0700));
  TRY(write_record(interface, record));
  TRY(publish_namespace(netns_path, published_path(interface)));
  Json result = TRY(add(call_of(interface, record)));
  record["result"] = result;
  if (auto inside = network::Links::open(netns_path); inside && interface.name != "eth0")
    if (const auto link = inside->find(interface.name)) record["index"] = link->index;
  TRY(write_record(interface, record));
  return result;
}

Status Attachments::detach(const PodInterface& interface) const {
  return detach(interface, read_record(interface), kPluginTimeout);
}

Status Attachments::detach(const PodInterface& interface, const Json& record, std::chrono::milliseconds timeout) const {
  Call call = call_of(interface, record);
  call.timeout = timeout;
  const Status removed = remove(call, json::find(record, "result"));
  TRY(os::unpin_namespace(published_path(interface)));
  return removed ? os::remove_file(record_path(interface)) : removed;
}

Status Attachments::detach_all() const {
  constexpr seconds kTimeout{5};
  const SystemClock clock;
  std::set<std::string> hanging;  // The names of networks.
  Status result;
  for (const PodInterface& interface : all()) {
    Json record = read_record(interface);
    const std::string network = json::str(record, {"list", "name"});
    if (hanging.contains(network)) continue;
    // If this is interrupted, the pod keeps running, and attach() must not take it for connected.
    Status done;
    if (record.is_object() && record.erase("netns") > 0 && !write_record(interface, record))
      done = os::remove_file(record_path(interface));  // This also works on a full disk.
    const MonoTime began = clock.mono();
    if (done) done = detach(interface, record, kTimeout);
    if (done) continue;
    if (clock.mono() - began >= kTimeout) hanging.insert(network);
    result = std::move(done);
  }
  return result;
}

bool Attachments::has_vanished(const PodInterface& interface) const {
  const int64_t index = json::integer(read_record(interface), "index");  // The pod may rename it.
  auto inside = network::Links::open(published_path(interface));
  if (index == 0 || !inside) return false;
  const std::vector<network::LinkInfo> links = inside->all();
  return !links.empty() && std::ranges::count(links, index, &network::LinkInfo::index) == 0;
}

std::vector<PodInterface> Attachments::all() const {
  std::vector<PodInterface> interfaces;
  for (const std::string& key : os::list_directory(directory_).value_or(std::vector<std::string>())) {
    const size_t separator = key.find('_');
    interfaces.push_back(
        {key.substr(0, separator), separator == std::string::npos ? "eth0" : key.substr(separator + 1)});
  }
  return interfaces;
}

std::string Attachments::record_path(const PodInterface& interface) const {
  return directory_ + "/" + key_of(interface);
}

std::string Attachments::published_path(const PodInterface& interface) const {
  return kNamespaceDirectory + published_prefix(instance_) + key_of(interface);
}

Json Attachments::read_record(const PodInterface& interface) const {
  return json::parse_json(os::read_file(record_path(interface)).value_or("")).value_or(Json());
}

Status Attachments::write_record(const PodInterface& interface, Json record) const {
  if (!record.contains("binDirs")) record["binDirs"] = bin_dirs_;  // `skerry killall` does not know the setting.
  return os::write_file_atomic(record_path(interface), json::dump(record), 0600);
}

Call Attachments::call_of(const PodInterface& interface, const Json& record) const {
  const std::string netns = published_path(interface);
  std::vector<std::string> bin_dirs = json::strings(json::find(record, "binDirs"));
  for (const std::string& directory : bin_dirs_)
    if (std::ranges::count(bin_dirs, directory) == 0) bin_dirs.push_back(directory);
  return {.bin_dirs = std::move(bin_dirs),
          .container = interface.pod_uid,
          .netns = is_namespace(netns) ? netns : "",
          .args = json::str(record, "args"),
          .list = json::find(record, "list"),
          .offers = json::find(record, "offers"),
          .interface = interface.name};
}

std::string pod_arguments(const std::string& ns, const std::string& name, const std::string& uid) {
  return "IgnoreUnknown=1;K8S_POD_NAMESPACE=" + ns + ";K8S_POD_NAME=" + name + ";K8S_POD_INFRA_CONTAINER_ID=" + uid +
         ";K8S_POD_UID=" + uid;
}

Status unpublish_namespaces(const std::string& instance) {
  for (const std::string& name : os::list_directory(kNamespaceDirectory).value_or(std::vector<std::string>()))
    if (name.starts_with(published_prefix(instance))) TRY(os::unpin_namespace(kNamespaceDirectory + name));
  return {};
}

}  // namespace skerry::cni
