#include "ops/migrate/host_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "kube/layout/kubelet_marker.h"
#include "lib/base/strings.h"
#include "lib/os/durable.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"
#include "lib/os/set_aside.h"
#include "lib/os/tools.h"
#include "ops/migrate/progress.h"

namespace skerry::migrate {
namespace {

namespace fs = std::filesystem;

constexpr auto kPackagedManifests =
    std::to_array<std::string_view>({"ccm.yaml", "coredns.yaml", "local-storage.yaml", "metrics-server",
                                     "rolebindings.yaml", "runtimes.yaml", "traefik.yaml"});
// By directory. The keys of a root CA, snapshots and users' directories may be beside them.
constexpr std::pair<const char*, const char*> kGeneratedFiles[] = {
    {"/data", "current previous .lock"},
    {"/agent", "containerd client-kubelet.key client-kube-proxy.key client-k3s-controller.key serving-kubelet.key"},
    {"/server", "token node-token agent-token"},
    {"/server/db", "state.db state.db-wal state.db-shm etcd"},
    {"/server/cred", "passwd ipsec.psk"},
    {"/server/tls",
     "client-ca.key server-ca.key request-header-ca.key service.key service.current.key client-admin.key "
     "client-supervisor.key client-auth-proxy.key client-controller.key client-scheduler.key client-kube-apiserver.key "
     "client-kubelet.key client-kube-proxy.key client-k3s-controller.key client-k3s-cloud-controller.key "
     "serving-kube-apiserver.key serving-kubelet.key dynamic-cert.json etcd"}};
constexpr size_t kDigestLength = 64;
constexpr char kEmptyDirPlugin[] = "/volumes/kubernetes.io~empty-dir";

bool is_link(const std::string& path) {
  std::error_code error;
  return fs::is_symlink(path, error);
}

std::string mount_point_of(const std::string& path) {
  const std::string real = os::real_path(path) + "/";
  std::string longest;
  for (const os::MountEntry& mount : os::list_mounts().value_or(std::vector<os::MountEntry>()))
    if (real.starts_with(mount.mount_point + "/") && mount.mount_point.size() > longest.size())
      longest = mount.mount_point;
  return longest;
}

Status copy_private_file(const std::string& from, const std::string& to) {
  TRY(os::make_dirs(fs::path(to).parent_path(), 0700));
  return os::write_file_atomic(to, TRY(os::read_file(from)), 0600);
}

Status copy_entries(const std::string& from, const std::string& to, std::span<const std::string_view> except = {}) {
  for (const std::string& name : TRY(os::list_if_present(from))) {
    if (std::ranges::count(except, name) > 0) continue;
    TRY(os::make_dirs(to, 0700));
    TRY(os::run_tool({"cp", "-a", from + "/" + name, to + "/"}));
  }
  return {};
}

Result<std::string> token_secret_in(const std::string& path) {
  const std::string text = TRY(os::read_file(path));
  return TRY(auth::JoinToken::parse(text)).secret;
}

Status copy_cluster_keys(const Record& record) {
  const std::string from = record.k3s_dir + "/server", to = record.layout().server_dir();
  for (const std::string ca : {"/tls/server-ca", "/tls/client-ca", "/tls/request-header-ca"})
    for (const char* suffix : {".key", ".crt"}) TRY(copy_private_file(from + ca + suffix, to + ca + suffix));
  TRY(copy_private_file(from + "/tls/service.key", to + "/tls/service.key"));
  const std::string servers = TRY(token_secret_in(from + "/token"));
  const std::string agents =
      TRY(os::is_present(from + "/agent-token")) ? TRY(token_secret_in(from + "/agent-token")) : servers;
  if (agents != servers || json::boolean(record.settings, "cluster-init"))
    TRY(auth::write_secret_file(to + "/server-token", servers + "\n"));
  return auth::write_secret_file(record.layout().token_file(), agents + "\n");
}

// If both exist, a copy between file systems was complete, and only the removal of the source is left.
Status move_tree(const std::string& from, const std::string& to) {
  const std::string partial = to + "..partial", moved = from + "..moved";
  const bool has_source = TRY(os::is_present(from));
  if (has_source && !TRY(os::is_present(to))) {
    TRY(os::make_dirs(fs::path(to).parent_path(), 0750));
    if (::rename(from.c_str(), to.c_str()) == 0) return {};
    if (errno != EXDEV) return errno_error("moving " + from, errno);
    TRY(os::remove_tree(partial));
    const Status copied = os::run_tool({"cp", "-a", from, partial}, std::chrono::hours(2));
    if (!copied) (void)os::remove_tree(partial);
    TRY(copied);
    if (const os::Fd directory(::open(partial.c_str(), O_RDONLY | O_CLOEXEC)); ::syncfs(directory.get()) != 0)
      return errno_error("writing " + partial, errno);
    TRY(os::rename_file(partial, to));
    TRY(os::sync_folder_of(to));
  }
  TRY(os::remove_tree(moved));
  if (has_source) TRY(os::rename_file(from, moved));
  return os::remove_tree(moved);
}

// Names with two dots belong to an interrupted move_tree(). No volume has one.
Status move_volumes_in(const std::string& from, const std::string& to) {
  for (const std::string& name : TRY(os::list_if_present(from)))
    if (name.find("..") == std::string::npos) TRY(move_tree(from + "/" + name, to + "/" + name));
  return {};
}

// The kubelet's pod directories wait here. CSI drivers need the usual name for Skerry's pods.
std::string kept_kubelet_pods(const Record& record) { return record.kubelet_dir() + "/pods.k3s"; }

Status move_storage_back(const StorageMove& move) {
  if (is_link(move.from)) TRY(os::remove_file(move.from));
  if (TRY(os::is_present(move.from))) {
    log_progress("Warning: k3s uses the volumes in " + move.from + ", but those that Skerry has used are in " +
                 move.to);
    return {};
  }
  if (::rename(move.to.c_str(), move.from.c_str()) == 0) return {};
  if (errno != EXDEV && errno != EBUSY) return errno_error("moving " + move.to, errno);
  if (::symlink(move.to.c_str(), move.from.c_str()) != 0) return errno_error("linking " + move.from, errno);
  log_progress("The volumes are on another disk, so they stay in " + move.to + ", and " + move.from + " links to it");
  return {};
}

}  // namespace

StorageMove plan_storage_move(const std::string& k3s_dir, const std::string& skerry_dir) {
  const std::string from = k3s_dir + "/storage";
  if (!os::exists(from)) return {};
  const std::string beside = fs::path(os::real_path(k3s_dir)).parent_path() / "skerry-storage";
  if (!is_link(from) && !os::is_mount_point(from))
    for (const std::string& to : {skerry_dir + "/storage", beside})
      if (!os::exists(to) && mount_point_of(to) == mount_point_of(from)) return {from, to, true};
  return {from, os::real_path(from)};
}

Status copy_k3s_files(const Record& record) {
  const app::Layout layout = record.layout();
  TRY(os::make_dirs(layout.data_dir, 0700));
  if (record.role == Role::kFirstServer) TRY(copy_cluster_keys(record));
  if (record.role != Role::kAgent) {
    TRY(copy_entries(record.k3s_dir + "/server/manifests", layout.server_dir() + "/manifests", kPackagedManifests));
    TRY(copy_entries(record.k3s_dir + "/server/static", layout.server_dir() + "/static"));
  }
  if (const std::string registries = "/etc/rancher/k3s/registries.yaml"; TRY(os::is_present(registries)))
    TRY(copy_private_file(registries, kRegistriesFile));
  if (record.node.empty()) return {};
  TRY(copy_entries(record.k3s_dir + "/agent/pod-manifests", layout.agent_dir() + "/pod-manifests"));
  return copy_private_file("/etc/rancher/node/password", layout.node_password_file());
}

Status move_volumes_to_skerry(const Record& record) {
  const StorageMove& move = record.storage;
  if (move.renames && !is_link(move.from)) {
    if (TRY(os::is_present(move.from))) TRY(os::rename_file(move.from, move.to));
    // Pods and volumes that name the former path keep working.
    if (::symlink(move.to.c_str(), move.from.c_str()) != 0) return errno_error("linking " + move.from, errno);
    log_progress("The volumes are now in " + move.to + ". Change any backup script that reads " + move.from);
  }
  const std::string kept = kept_kubelet_pods(record);
  if (const std::string pods = record.kubelet_dir() + "/pods"; TRY(os::is_present(pods)) && !TRY(os::is_present(kept)))
    TRY(os::rename_file(pods, kept));
  for (const std::string& uid : TRY(os::list_if_present(kept)))
    TRY(move_volumes_in(kept + "/" + uid + kEmptyDirPlugin, record.layout().agent_dir() + "/pods/" + uid + "/volumes"));
  TRY(os::make_dirs(record.layout().agent_dir(), 0700));
  TRY(os::write_file_atomic(record.layout().agent_dir() + app::kNoKubeletVolumesMarker, "", 0600));
  return sync_file_systems(record);
}

Status move_volumes_to_k3s(const Record& record) {
  if (const std::string kept = kept_kubelet_pods(record), pods = record.kubelet_dir() + "/pods";
      TRY(os::is_present(kept))) {
    for (const std::string& uid : TRY(os::list_if_present(kept)))
      if (const Status moved = move_volumes_in(record.layout().agent_dir() + "/pods/" + uid + "/volumes",
                                               kept + "/" + uid + kEmptyDirPlugin);
          !moved)
        log_progress("Warning: an emptyDir stays in " + record.layout().agent_dir() + "-old/pods/" + uid + ": " +
                     moved.error().message);
    if (::rmdir(pods.c_str()) != 0) TRY(os::set_aside(pods));
    TRY(os::rename_file(kept, pods));
  }
  if (record.storage.renames && TRY(os::is_present(record.storage.to))) TRY(move_storage_back(record.storage));
  return sync_file_systems(record);
}

Status set_aside_skerry_state(const Record& record) {
  TRY(os::set_aside(record.layout().server_dir()));
  TRY(os::set_aside(kRegistriesFile));
  return os::set_aside(record.layout().agent_dir());
}

Status remove_k3s_data(const Record& record, const std::string& config_file) {
  std::string settings = json::dump(record.settings) + TRY(os::read_if_present(config_file));
  for (const std::string& name : TRY(os::list_if_present(config_file + ".d")))
    if (name.ends_with(".yaml") || name.ends_with(".yml"))
      settings += TRY(os::read_if_present(config_file + ".d/" + name));
  for (const auto& [directory, names] : kGeneratedFiles) {
    // The links there lead to CNI plugins.
    if (directory == std::string_view("/data") && settings.find(record.k3s_dir + "/data") != std::string::npos)
      continue;
    for (const std::string& name : TRY(os::list_if_present(record.k3s_dir + directory))) {
      const std::string path = record.k3s_dir + directory + "/" + name;
      const bool is_release =
          directory == std::string_view("/data") && name.size() == kDigestLength && os::exists(path + "/bin");
      if ((!is_release && std::ranges::count(split(names, ' '), name) == 0) || settings.find(path) != std::string::npos)
        continue;
      if (const Status removed = os::remove_tree(path); !removed) log_progress("Warning: " + removed.error().message);
    }
  }
  TRY(os::remove_tree(kept_kubelet_pods(record)));
  TRY(os::remove_file(record.kubelet_dir() + "/cpu_manager_state"));
  if (record.role == Role::kAgent || record.k3s_kubeconfig == record.kubeconfig()) return {};
  // Nobody would renew its certificate.
  TRY(os::remove_file(record.k3s_kubeconfig));
  if (::symlink(record.kubeconfig().c_str(), record.k3s_kubeconfig.c_str()) != 0)
    log_progress("Warning: " + errno_error("linking " + record.k3s_kubeconfig, errno).message);
  return {};
}

}  // namespace skerry::migrate
