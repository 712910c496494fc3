#include "ops/migrate/record.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "lib/base/url.h"
#include "lib/os/files.h"

namespace skerry::migrate {
namespace {

constexpr auto kPhaseNames =
    std::to_array<const char*>({"Preparing", "Waiting", "Freezing", "Switching", "Verifying", "Migrated", "RollingBack",
                                "RolledBack", "Finishing", "Finished"});
constexpr auto kRoleNames = std::to_array<const char*>({"first-server", "server", "agent"});

constexpr std::pair<const char*, std::string Record::*> kTextFields[] = {{"message", &Record::message},
                                                                         {"node", &Record::node},
                                                                         {"address", &Record::address},
                                                                         {"firstServer", &Record::first_server},
                                                                         {"k3sDirectory", &Record::k3s_dir},
                                                                         {"k3sService", &Record::k3s_service},
                                                                         {"k3sExecutable", &Record::k3s_executable},
                                                                         {"k3sKubeconfig", &Record::k3s_kubeconfig},
                                                                         {"executable", &Record::executable},
                                                                         {"balancerURL", &Record::balancer_url},
                                                                         {"environment", &Record::environment},
                                                                         {"replicatedData", &Record::replicated_data}};
constexpr std::pair<const char*, bool Record::*> kBoolFields[] = {{"forced", &Record::is_forced},
                                                                  {"rollbackRequested", &Record::is_rollback_requested},
                                                                  {"maySkipHosts", &Record::may_skip_hosts},
                                                                  {"served", &Record::has_served}};
constexpr std::pair<const char*, std::vector<std::string> Record::*> kListFields[] = {
    {"serverURLs", &Record::server_urls},
    {"peerURLs", &Record::peer_urls},
    {"otherNodes", &Record::other_nodes},
    {"containerd", &Record::containerd},
    {"sidecars", &Record::sidecars}};

}  // namespace

const char* phase_name(Phase phase) { return kPhaseNames.at(static_cast<size_t>(phase)); }

app::Layout Record::layout() const {
  return {.data_dir = json::str(settings, "data-dir", "/var/lib/skerry"), .run_dir = "/run/skerry", .instance = ""};
}

std::string Record::api_url(const std::string& host) const {
  return "https://" + url_host(host) + ":" + std::to_string(api_port());
}

std::string record_path(const std::string& name) { return std::string(kRecordDirectory) + "/" + name; }

Result<Record> read_record() {
  const std::string path = record_path("record.json");
  const Json stored = json::parse_json(TRY(os::read_file(path))).value_or(Json());
  const auto* phase = std::ranges::find(kPhaseNames, json::str(stored, "phase"));
  const auto* role = std::ranges::find(kRoleNames, json::str(stored, "role"));
  if (phase == kPhaseNames.end() || role == kRoleNames.end()) return internal_error(path + " is corrupt");
  Record record{
      .phase = static_cast<Phase>(phase - kPhaseNames.begin()),
      .role = static_cast<Role>(role - kRoleNames.begin()),
      .timeout_s = json::integer(stored, "timeoutSeconds"),
      .verifications = json::integer(stored, "verifications"),
      .settings = json::find(stored, "settings"),
      .storage = {json::str(stored, "storageFrom"), json::str(stored, "storageTo"),
                  json::boolean(stored, "storageRenames")},
  };
  for (const auto& [name, field] : kTextFields) record.*field = json::str(stored, name);
  for (const auto& [name, field] : kBoolFields) record.*field = json::boolean(stored, name);
  for (const auto& [name, field] : kListFields) record.*field = json::strings(json::find(stored, name));
  return record;
}

Status write_record(const Record& record) {
  Json stored = json::object_of(
      "phase", phase_name(record.phase), "role", kRoleNames.at(static_cast<size_t>(record.role)), "timeoutSeconds",
      record.timeout_s, "verifications", record.verifications, "settings", record.settings, "storageFrom",
      record.storage.from, "storageTo", record.storage.to, "storageRenames", record.storage.renames);
  for (const auto& [name, field] : kTextFields) stored[name] = record.*field;
  for (const auto& [name, field] : kBoolFields) stored[name] = record.*field;
  for (const auto& [name, field] : kListFields) stored[name] = record.*field;
  TRY(sync_file_systems(record));
  return os::write_file_atomic(record_path("record.json"), json::dump(stored), 0600);
}

Status sync_file_systems(const Record& record) {
  // A failing disk that only Skerry uses must not keep k3s from returning.
  const bool returns = record.phase == Phase::kRollingBack || record.phase == Phase::kRolledBack;
  for (const std::string& path :
       {std::string("/etc"), record.k3s_dir, returns ? "" : record.layout().data_dir, record.kubelet_dir()})
    if (const os::Fd directory(::open(path.c_str(), O_RDONLY | O_CLOEXEC)); directory && ::syncfs(directory.get()) != 0)
      return errno_error("writing the file system of " + path, errno);
  return {};
}

}  // namespace skerry::migrate
