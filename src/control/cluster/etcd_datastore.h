// A server whose store is in an etcd (src/store/etcd): its settings, and the keys that its servers share there.
//
// The settings with which it last opened it are kept in a file. So it stays with its etcd whatever flags it is started
// with, unless they name another, and commands find that without them.
//
// <prefix>/keys has what shared_files.h hands to a joiner, sealed by the servers' token: with that token alone another
// server joins, and each takes the keys of Secrets from there at its start.
#pragma once

#include <memory>
#include <string>

#include "control/cluster/datastore.h"
#include "control/cluster/sealed_files.h"
#include "lib/json/json.h"
#include "store/etcd/keyspace.h"

namespace skerry::app {

inline std::string etcd_settings_file(const Layout& layout) { return layout.server_dir() + "/etcd.json"; }
inline std::string etcd_mark_path(const Layout& layout) { return layout.server_dir() + "/etcd"; }

// An object with the settings datastore-..., by name.
Result<Json> given_etcd_settings(const ClusterOptions& options, const std::string& endpoints);
Result<Json> kept_etcd_settings(const Layout& layout);
Result<Json> etcd_settings(const ClusterOptions& options, const Layout& layout);  // given, else kept
Status keep_etcd_settings(const Layout& layout, const Json& settings);
Result<std::unique_ptr<etcd::Keyspace>> reach_etcd(const Json& settings);

Status prepare_etcd(const DatastoreParts& parts);
Result<std::unique_ptr<store::Store>> open_etcd(const DatastoreParts& parts, const store::Cipher* cipher,
                                                int64_t limit_bytes);
// Adopts the encryption keys that another server has changed meanwhile. This server must not be serving.
Status load_keys_from_etcd(etcd::Keyspace& keys, const ClusterOptions& options, const Layout& layout);
// Once this server has all the cluster's files.
Status share_keys_in_etcd(const ClusterOptions& options, const Layout& layout);
// Before the keys of Secrets become `text`. Conflict while another server runs, which could not read with them.
Status change_keys_in_etcd(const ClusterOptions& options, const Layout& layout, const std::string& text);

// In place of store::save_snapshot(). Conflict if this server has outdated encryption keys.
Status save_from_etcd(const ClusterOptions& options, const Layout& layout, const std::string& to, const Files& files);

// The steps of a restore. No server may run. Loading keeps what it replaces as "<state_file>-old", and leaves the store
// closed to all servers until it is opened. Each step can be repeated.
Status check_etcd_can_be_loaded(const ClusterOptions& options, const Layout& layout);
Status load_into_etcd(const ClusterOptions& options, const Layout& layout, const std::string& snapshot, int64_t seen,
                      const std::string& name);
Status open_loaded_etcd(const ClusterOptions& options, const Layout& layout);

}  // namespace skerry::app
