#include "node/volumes/nfs.h"

#include "kube/api/validate_names.h"
#include "lib/base/strings.h"
#include "lib/os/tools.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {
constexpr std::chrono::seconds kNfsPatience{20};
}  // namespace

Result<std::vector<std::string>> nfs_mount_command(const VolumeUse& use) {
  std::string server = json::str(use.source, "server");
  const std::string path = json::str(use.source, "path");
  if (server.starts_with('[') && server.ends_with(']')) server = server.substr(1, server.size() - 2);
  if (!api::is_ip(server) && !is_dns_subdomain(to_lower(server.substr(0, server.size() - server.ends_with('.')))))
    return Error(Reason::kInvalid, in_quotes(server) + " is neither a name nor an address");
  if (!path.starts_with('/')) return Error(Reason::kInvalid, in_quotes(path) + " is not an absolute path");
  if (use.block) return Error(Reason::kInvalid, "NFS has no block volumes");
  if (server.find(':') != std::string::npos) server = "[" + server + "]";
  std::vector<std::string> options = use.mount_options;
  if (json::boolean(use.source, "readOnly")) options.emplace_back("ro");
  // One try, and not in the background, where it would succeed with nothing mounted.
  options.emplace_back("fg,retry=0");
  return std::vector<std::string>{"mount.nfs", server + ":" + path, use.directory, "-o", join(options, ",")};
}

Result<ReadyVolume> NfsVolumes::set_up(const VolumeUse& use) {
  if (!is_mount_point(use.directory)) {
    const std::vector<std::string> command = TRY(nfs_mount_command(use));
    if (!os::has_tool(command[0]))
      return Error(Reason::kNotFound, "this node has no mount.nfs: install nfs-common or nfs-utils");
    TRY(os::run_tool(command, kNfsPatience));
  }
  return ReadyVolume{use.directory, false};
}

Status NfsVolumes::tear_down(const VolumeUse& use, bool last) { return last ? unmount(use.directory) : Status(); }

}  // namespace skerry::agent
