#include "node/runtime/raw_program.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"

namespace skerry::runtime {
namespace {

constexpr const char* kRawLauncherCommand = "raw-launcher";

Status make_mount_point(const std::string& source, const std::string& target) {
  struct stat st {};
  if (stat(target.c_str(), &st) == 0) return {};
  if (stat(source.c_str(), &st) == 0 && S_ISDIR(st.st_mode)) return os::make_dirs(target);
  TRY(os::make_dirs(clean_path(target + "/..")));
  const os::Fd file(open(target.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  return file ? Status() : errno_error("create " + target, errno);
}

Status remount_read_only(const std::string& target) {
  struct statvfs fs {};
  if (statvfs(target.c_str(), &fs) != 0) return errno_error("statvfs " + target, errno);
  static_assert(unsigned{ST_NOSUID | ST_NODEV | ST_NOEXEC} == unsigned{MS_NOSUID | MS_NODEV | MS_NOEXEC});
  const unsigned long kept = fs.f_flag & (ST_NOSUID | ST_NODEV | ST_NOEXEC);
  return os::mount_at("", target, "", MS_REMOUNT | MS_BIND | MS_RDONLY | kept, "");
}

Status mount_raw_volumes(const Json& volumes) {
  if (volumes.empty()) return {};
  if (unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
    return errno_error("copy the node's mount namespace", errno);
  // All are opened first, because one volume may hide the directory in which another lies.
  std::vector<os::Fd> sources;
  for (const Json& volume : volumes) {
    const std::string source = json::str(volume, "source");
    if (!os::exists(source)) TRY(os::make_dirs(source));
    if (!sources.emplace_back(open(source.c_str(), O_PATH | O_CLOEXEC))) return errno_error("open " + source, errno);
  }
  for (size_t i = 0; i < sources.size(); ++i) {
    const std::string source = "/proc/self/fd/" + std::to_string(sources[i].get());
    const std::string target = json::str(volumes[i], "target");
    TRY(make_mount_point(source, target));
    TRY(os::bind_mount(source, target, /*recursive=*/true));
    if (json::boolean(volumes[i], "readOnly")) TRY(remount_read_only(target));
  }
  return {};
}

Status become_user(const Json& user) {
  const auto uid = static_cast<uid_t>(json::integer(user, "uid"));
  const auto gid = static_cast<gid_t>(json::integer(user, "gid"));
  std::vector<gid_t> groups;
  for (const Json& group : json::list_of(user, "additionalGids"))
    if (group.is_number_unsigned()) groups.push_back(group.get<gid_t>());
  // The program must be able to open /dev/stdout.
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (struct stat st{}; fstat(stream, &st) == 0 && (S_ISFIFO(st.st_mode) || isatty(stream) != 0))
      (void)!fchown(stream, uid, st.st_gid);
  if (setgroups(groups.size(), groups.data()) != 0 || setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0)
    return errno_error("become user " + std::to_string(uid), errno);
  return {};
}

Status enter_node(std::string_view text) {
  const Json plan = TRY(json::parse_json(text));
  const os::Fd root(open("/", O_PATH | O_CLOEXEC));
  const os::Fd node(open(json::str(plan, "namespace").c_str(), O_RDONLY | O_CLOEXEC));
  if (!node || setns(node.get(), CLONE_NEWNS) != 0) return errno_error("enter the node's mount namespace", errno);
  TRY(mount_raw_volumes(json::list_of(plan, "volumes")));
  unlinkat(root.get(), kRawLauncherMarker + 1, 0);
  const std::string cwd = json::str(plan, "cwd");
  if (chdir(cwd.c_str()) != 0) return errno_error("enter the working directory " + cwd, errno);
  return become_user(json::find(plan, "user"));
}

}  // namespace

Json raw_launcher_process(const Json& process, const std::vector<Mount>& volumes, pid_t host_pid) {
  Json plan = {{"namespace", "/proc/" + std::to_string(host_pid) + "/ns/mnt"},
               {"cwd", json::find(process, "cwd")},
               {"user", json::find(process, "user")}};
  for (const Mount& volume : volumes)
    plan["volumes"].push_back({{"source", volume.host_path},
                               {"target", volume.container_path},
                               {"readOnly", volume.read_only || volume.recursive_read_only}});
  Json launcher = process;
  launcher["cwd"] = "/";
  launcher["user"] = {{"uid", 0}, {"gid", 0}};
  launcher["args"] = {kOwnExecutablePath, kRawLauncherCommand, json::dump(plan)};
  for (const Json& argument : json::list_of(process, "args")) launcher["args"].push_back(argument);
  return launcher;
}

bool is_raw_launcher(int argc, char** argv) { return argc > 3 && strcmp(argv[1], kRawLauncherCommand) == 0; }

int raw_launcher_main(char** argv) {
  Status entered = enter_node(argv[2]);
  if (entered) {
    execvp(argv[3], argv + 3);
    entered = errno_error(std::string("execute ") + argv[3], errno);
  }
  (void)os::write_all(STDERR_FILENO, "skerry: " + entered.error().message + "\n");
  return 126;
}

}  // namespace skerry::runtime
