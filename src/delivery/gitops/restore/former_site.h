// FormerSite: which Applications the replaced machine had, whatever their namespaces. Every backup has this list,
// because a hook in any namespace can reach the restored data over the network.
#pragma once

#include <map>
#include <set>
#include <string>

#include "kube/client/client.h"

namespace skerry::gitops {

struct FormerSite {
  // By "namespace/name": the namespaces of its install hooks and Jobs.
  std::map<std::string, std::set<std::string>> applications{};
  std::set<std::string> namespaces{};  // Their backups have been read.
  std::set<std::string> unrecorded{};  // Their backups are from an earlier version, so `applications` is incomplete.

  // The data of a ConfigMap, with a key for each entry, so that concurrent restores can add theirs.
  static FormerSite from_json(const Json& data);
  Json to_json() const;
  // `contents` is the backup.json of `ns`.
  static FormerSite in_backup(const std::string& ns, const Json& contents);

  // Empty unless this cluster has begun to restore another one's backup. Nothing in it expires.
  static Result<FormerSite> read(client::Client& client);
  Status add_to_stored(client::Client& client) const;
  Status remove_from_stored(client::Client& client) const;
};

}  // namespace skerry::gitops
