// The settings of a server that concern its datastore, its snapshots and the other servers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "kube/auth/token_source.h"
#include "lib/archive/stream.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "store/snapshots/keeper.h"

namespace skerry::app {

// The settings on which all servers must agree, by name and in canonical form, as servers send them to each other.
using SharedSettings = std::map<std::string, std::string>;
// The key in SharedSettings that lists the ranges which a server leaves to the cluster's choice.
inline constexpr char kUnsetRanges[] = "unset-ranges";

// The datastore-* settings of an external etcd.
struct EtcdOptions {
  struct Setting {
    std::string value;
    bool given = false;  // a default does not override the value that an earlier start has stored
  };
  std::string endpoints;  // comma-separated URLs; empty if not configured
  Setting prefix, user, password, compaction;
  Setting ca_file, cert_file, key_file;
};

// The functions read files and validate settings when they are called, so a mistake fails only what depends on it.
struct SnapshotOptions {
  std::string directory;  // empty for the default
  // The first encrypts the keys in a snapshot. A restore also tries the second, which a hub sets to the same value.
  std::string passphrase, bucket_passphrase;
  // Returns the schedule and the retention.
  std::function<Result<backup::SnapshotSettings>()> settings;
  // Returns null if S3 is not configured.
  std::function<Result<std::unique_ptr<backup::Bucket>>(const Clock&)> open_bucket;
  // Opens a snapshot file, and decrypts it if it was copied from a bucket.
  std::function<Result<archive::Source>(const std::string& path)> open_file;
};

// Unless a comment says otherwise, a field holds the setting of the same name.
struct ClusterOptions {
  std::string server;  // the URL of a server to join, or empty
  auth::TokenSource token, agent_token;
  bool cluster_init = false;
  bool cluster_reset = false;
  std::string cluster_reset_restore_path;

  std::string advertise_address;
  std::string bind_address;
  bool bind_address_given = false;  // false if bind_address is the default
  uint16_t https_listen_port = 0;
  uint16_t peer_port = 0;

  int64_t store_limit_bytes = 0;  // 0 for a quarter of the memory
  bool accept_data_loss = false;
  bool secrets_encryption = false;
  std::string encryption_provider_config;
  EtcdOptions etcd;
  SnapshotOptions snapshots;

  bool is_hub = false;   // this server is the hub of a fleet
  bool is_site = false;  // this server connects to a hub
  std::string site_name;

  // These depend on the host and on files that change while a server starts, for example when it joins.
  std::function<std::string()> node_name;
  std::function<Result<SharedSettings>()> shared_settings;
  // Fails if this host cannot join a cluster whose kChosenRangesFile contains `chosen`.
  std::function<Status(const std::string& chosen)> check_ranges_to_join;
};

}  // namespace skerry::app
