#include "node/replication/copy_host.h"

#include <fcntl.h>
#include <sys/mount.h>

#include <cerrno>

#include "lib/base/strings.h"
#include "lib/os/mounts.h"
#include "node/replication/control.h"
#include "node/replication/pod_killer.h"

namespace skerry::replication {
namespace {

bool is_single_name(std::string_view name) { return name.find_first_of(std::string_view("/\0", 2)) == name.npos; }

Result<std::string> checked_device(const std::string& devices, std::string_view path) {
  if (path.starts_with(devices + "/") && path.ends_with(kDeviceSuffix) &&
      is_single_name(path.substr(devices.size() + 1)))
    return std::string(path);
  return Error(Reason::kForbidden, "a volume can be mounted only in " + devices);
}

Result<os::SocketMessage> mount_device(const std::string& devices, std::string_view request) {
  const std::string path = TRY(checked_device(devices, request));
  while (::umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) continue;
  if (!os::Fd(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600))) return errno_error("create " + path, errno);
  os::Fd device(::open("/dev/fuse", O_RDWR | O_CLOEXEC | O_NONBLOCK));
  if (!device) return errno_error("open /dev/fuse", errno);
  TRY(os::mount_at("skerry-volume", path, "fuse", MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_NOATIME,
                   "fd=" + std::to_string(device.get()) +
                       ",rootmode=100600,user_id=0,group_id=0,max_read=" + std::to_string(kLargestPayload)));
  return os::SocketMessage{.fd = std::move(device)};
}

Result<os::SocketMessage> unmount_device(const std::string& devices, std::string_view request) {
  const std::string path = TRY(checked_device(devices, request));
  (void)::umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
  (void)::unlink(path.c_str());
  return os::SocketMessage();
}

Result<os::SocketMessage> kill_listed_pods(const os::Cgroups& cgroups, std::string_view request) {
  std::vector<std::string> uids;
  for (const std::string_view uid : split(request, '/'))
    if (!uid.empty() && is_single_name(uid)) uids.emplace_back(uid);
  kill_pods(cgroups, uids);
  return os::SocketMessage();
}

}  // namespace

CopyHost::CopyHost(os::Broker& broker, const std::string& devices, const os::Cgroups& cgroups)
    : devices_(devices),
      mount_(broker.add(std::bind_front(mount_device, devices))),
      unmount_(broker.add(std::bind_front(unmount_device, devices))),
      kill_(broker.add(std::bind_front(kill_listed_pods, cgroups))) {}

bool CopyHost::can_mount(const std::string& path) const { return checked_device(devices_, path).has_value(); }

Result<os::Fd> CopyHost::mount(const std::string& path) const { return TRY(mount_(path)).fd; }

void CopyHost::unmount(const std::string& path) const { (void)unmount_(path); }

void CopyHost::kill_pods(const std::vector<std::string>& uids) const { (void)kill_(join(uids, "/")); }

}  // namespace skerry::replication
