// LocalRuntime: checkpoints, by the machine's criu and tar. The archive has what tools for checkpoints look for:
// checkpoint/ (criu's images), config.dump, spec.dump, rootfs-diff.tar.
#include <sys/stat.h>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "node/runtime/local_runtime_impl.h"

namespace skerry::runtime {
namespace {

// What belongs to the pod or the machine is no part of it.
Result<std::vector<std::string>> criu_command(pid_t pid, const Json& spec, const std::string& images) {
  const std::string process = "/proc/" + std::to_string(pid);
  std::vector<std::string> argv = {"criu",
                                   "dump",
                                   "--tree=" + std::to_string(pid),
                                   "--images-dir=" + images,
                                   "--leave-running",
                                   "--tcp-established",
                                   "--ext-unix-sk",
                                   "--file-locks",
                                   "--manage-cgroups=ignore",
                                   "-v1"};
  // Since 3.18. Older ones stop the pod's packets meanwhile, by iptables.
  if (const char* skip = "--network-lock=skip"; os::run_tool({"criu", skip, "--version"}, seconds(10)))
    argv.push_back(skip);
  if (struct stat st{}; stat((process + "/ns/net").c_str(), &st) == 0)
    argv.push_back("--external=net[" + std::to_string(st.st_ino) + "]:extRootNetNS");
  std::set<std::string> bound;
  for (auto& mount : json::list_of(spec, "mounts"))
    if (json::str(mount, "type") == "bind") bound.insert(json::str(mount, "destination"));
  for (auto& mount : os::parse_mountinfo(TRY(os::read_file(process + "/mountinfo")))) {
    const std::string& path = mount.mount_point;
    if (path == "/" || mount.type == "proc" || (mount.root == "/" && !bound.contains(path))) continue;
    if (path.find_first_of("[]:") != std::string::npos)
      return Error(Reason::kInvalid, "cannot pass to criu the mount at " + in_quotes(path));
    argv.push_back("--external=mnt[" + path + "]:" + path);
  }
  return argv;
}

}  // namespace

Status LocalRuntime::checkpoint_container(const std::string& id, const std::string& archive, milliseconds timeout) {
  const ContainerInfo info = TRY(container(id));
  if (info.state != ContainerState::kRunning) return Error(Reason::kConflict, "the container is not running");
  const std::unique_lock turn(checkpoint_turn_, std::try_to_lock);
  if (!turn) return Error(Reason::kConflict, "another checkpoint is being taken on this node");
  const std::string scratch = container_data(id) + "/checkpoint", contents = scratch + "/contents";
  const std::string partial = archive + ".partial";  // The archive may be on another disk than the container.
  const auto take = [&]() -> Status {
    TRY(os::remove_tree(scratch));
    TRY(os::make_dirs(contents + "/checkpoint", 0700));
    const std::string spec = TRY(os::read_file(bundle(id) + "/config.json"));
    Json parsed = TRY(json::parse_json(spec));
    TRY(replace_cached_filter_by_profile(parsed));
    TRY(os::run_tool(TRY(criu_command(info.pid, parsed, contents + "/checkpoint")), timeout));
    const Json about = {{"id", id},
                        {"name", info.config.name},
                        {"rootfsImageName", info.config.image_name},
                        {"rootfsImageRef", info.image_id},
                        {"createdTime", format_rfc3339(info.created_at)},
                        {"checkpointedTime", format_rfc3339(clock_.now())}};
    TRY(os::write_file_atomic(contents + "/config.dump", json::dump(about), 0600, os::Durability::kProcess));
    TRY(os::write_file_atomic(contents + "/spec.dump", json::dump(parsed), 0600, os::Durability::kProcess));
    TRY(os::run_tool(
        {"tar", "--sparse", "-cf", contents + "/rootfs-diff.tar", "-C", container_data(id) + "/upper", "."}, timeout));
    TRY(os::write_file_atomic(partial, "", 0600, os::Durability::kProcess));  // memory holds secrets
    TRY(os::run_tool(
        {"tar", "-cf", partial, "-C", contents, "checkpoint", "config.dump", "spec.dump", "rootfs-diff.tar"}, timeout));
    return os::rename_file(partial, archive);
  };
  Status taken = take();
  (void)os::remove_file(partial);
  (void)os::remove_tree(scratch);
  return taken;
}

}  // namespace skerry::runtime
