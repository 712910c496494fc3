#include "ops/migrate/read_host.h"

#include <filesystem>

#include "lib/os/files.h"

namespace skerry::migrate {
namespace {

// A path that cannot be examined is recorded, so that it is not taken for a missing one.
bool is_present(const std::string& path, HostFacts& host) {
  std::error_code error;
  const bool present = std::filesystem::exists(path, error);
  if (error) host.unread[path] = error.message();
  return present;
}

bool expect_file(const std::string& path, HostFacts& host) {
  if (is_present(path, host)) return true;
  if (!host.unread.contains(path)) host.missing_files.push_back(path);
  return false;
}

void read_ca(const std::string& stem, HostFacts& host) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  const std::string path = stem + ".crt";
  expect_file(stem + ".key", host);
  if (!expect_file(path, host)) return;
  const auto pem = os::read_file(path);
  if (!pem) host.unread[path] = pem.error().message;
  else if (pem->find(kBegin) == std::string::npos) host.unread[path] = "The file has no certificate.";
  else if (pem->find(kBegin) != pem->rfind(kBegin)) host.ca_bundles.push_back(path);
}

// Large directories are often links to another disk.
Result<uint64_t> size_behind_links(const std::string& path) {
  std::error_code error;
  const std::filesystem::path target = std::filesystem::canonical(path, error);
  if (error) return errno_error(path, error.value());
  TRY(os::list_directory(target.string()));
  return os::tree_size(target.string());
}

void read_server_directory(const std::string& server, HostFacts& host) {
  for (const char* ca : {"/tls/server-ca", "/tls/client-ca", "/tls/request-header-ca"}) read_ca(server + ca, host);
  for (const char* file : {"/tls/service.key", "/token", "/cred/passwd"}) expect_file(server + file, host);
  if (is_present(server + "/db/etcd/member/wal", host)) {
    host.datastore = Datastore::kEmbeddedEtcd;
    host.datastore_bytes = size_behind_links(server + "/db/etcd");
  } else if (host.settings.has_external_datastore) {
    host.datastore = Datastore::kExternal;
  } else if (expect_file(server + "/db/state.db", host)) {
    host.datastore = Datastore::kSqlite;
    host.datastore_bytes = size_behind_links(server + "/db");
  }
}

}  // namespace

HostFacts read_host(const HostSettings& settings) {
  HostFacts host{.settings = settings, .image_bytes = uint64_t{0}, .datastore_bytes = uint64_t{0}};
  if (const auto names = os::list_directory(settings.k3s_dir); !names)
    return {.settings = settings, .error = names.error().message};
  if (settings.is_server) read_server_directory(settings.k3s_dir + "/server", host);
  if (settings.has_node) {
    for (const char* file : {"/agent/client-kubelet.crt", "/agent/client-kubelet.key", "/agent/server-ca.crt"})
      expect_file(settings.k3s_dir + file, host);
    host.image_bytes = size_behind_links(settings.k3s_dir + "/agent/containerd");
  }
  const std::string containerd = settings.k3s_dir + "/agent/etc/containerd/";
  for (const std::string& path : {std::string("/etc/rancher/k3s/registries.yaml"), containerd + "config.toml.tmpl",
                                  containerd + "config-v3.toml.tmpl"})
    if (is_present(path, host)) host.unread[path] = "This command does not examine the file.";
  host.disk = disk_of_nearest_directory(settings.skerry_dir);
  return host;
}

}  // namespace skerry::migrate
