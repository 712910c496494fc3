// What was read about the k3s installation on this host.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "lib/base/disk_info.h"
#include "lib/json/json.h"

namespace skerry::migrate {

// k3s's settings after their translation, which app/config owns.
struct HostSettings {
  std::string k3s_dir{}, skerry_dir{};  // the data directories
  std::string node_name{};              // It is empty if the host runs no node, or if the name is not known.
  bool is_server = false, has_node = true;
  bool has_external_datastore = false;
  std::vector<std::string> sources{};             // the files that were read
  std::vector<std::string> ignored{}, refused{};  // messages
  std::map<std::string, std::string> unread{};    // why, by path
  Json translated{};                              // all settings under Skerry's names, which include secrets
};

enum class Datastore { kNone, kSqlite, kEmbeddedEtcd, kExternal };

struct HostFacts {
  HostSettings settings{};
  std::string error{};  // If it is set, the data directory was not read.
  Datastore datastore = Datastore::kNone;
  std::vector<std::string> missing_files{};
  std::vector<std::string> ca_bundles{};        // the CA files with more than one certificate
  std::map<std::string, std::string> unread{};  // why, by path
  Result<uint64_t> image_bytes = Error(), datastore_bytes = Error();
  Result<DiskInfo> disk = Error();  // of Skerry's data directory
};

}  // namespace skerry::migrate
