#include "node/volumes/iscsi.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "kube/api/validate_names.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "node/common/files.h"
#include "node/volumes/mounting.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

constexpr std::chrono::seconds kIscsiPatience{20};
constexpr size_t kMostPortals = 8;
constexpr int kIscsiExists = 15, kIscsiNoSuchThing = 21;  // as iscsiadm ends

bool is_iscsi_name(const std::string& name) {
  return !name.empty() && std::isalnum(static_cast<unsigned char>(name[0])) &&
         std::ranges::all_of(
             name, [](unsigned char c) { return std::isalnum(c) || c == '.' || c == ':' || c == '-' || c == '_'; });
}

Result<std::string> portal_with_port(std::string portal) {
  if (portal.ends_with(']') || portal.find(':') == std::string::npos) portal += ":3260";
  const size_t colon = portal.rfind(':');
  const std::string host = portal.substr(0, colon);
  const int64_t port = parse_int(portal.substr(colon + 1)).value_or(0);
  const bool good = host.starts_with('[') && host.ends_with(']') ? api::is_ip(host.substr(1, host.size() - 2))
                                                                 : is_dns_subdomain(to_lower(host));
  if (!good || port < 1 || port > 65535)
    return Error(Reason::kInvalid, in_quotes(portal) + " is not a valid iSCSI portal");
  return portal;
}

// The paths of what is in `folders` and begins so.
std::vector<std::string> sysfs_below(const std::vector<std::string>& folders, const std::string& inner,
                                     const char* prefix) {
  std::vector<std::string> found;
  for (const std::string& folder : folders)
    for (const std::string& name : list_directory(folder + inner))
      if (name.starts_with(prefix)) found.push_back(folder + inner + "/" + name);
  return found;
}

std::string sysfs_value(const std::string& file) { return std::string(trim(read_file(file).value_or(std::string()))); }

// By the portal, too: any server can give itself any name.
std::vector<std::string> sessions_with(const IscsiDisk& disk, const std::string& folder) {
  std::vector<std::string> found;
  for (const std::string& session : sysfs_below({folder}, "", "session")) {
    if (sysfs_value(session + "/targetname") != disk.target || sysfs_value(session + "/ifacename") != disk.interface)
      continue;
    for (const std::string& link :
         sysfs_below(sysfs_below({session}, "/device", "connection"), "/iscsi_connection", "")) {
      std::string host = sysfs_value(link + "/persistent_address");
      if (host.find(':') != std::string::npos) host = "[" + host + "]";
      if (std::ranges::count(disk.portals, host + ":" + sysfs_value(link + "/persistent_port")) > 0)
        found.push_back(session);
    }
  }
  return found;
}

// Those whose address (host:channel:target:lun) ends so.
std::vector<std::string> devices_of_sessions(const std::vector<std::string>& sessions, const std::string& ending) {
  std::vector<std::string> devices;
  for (const std::string& unit : sysfs_below(sysfs_below(sessions, "/device", "target"), "", ""))
    if (unit.ends_with(ending))
      for (const std::string& name : list_directory(unit + "/block")) devices.push_back("/dev/" + name);
  return devices;
}

bool is_device_held(const std::string& device) {
  return !os::Fd(::open(device.c_str(), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC)) && errno == EBUSY;
}

std::string note_of_login(const IscsiDisk& disk, const std::string& portal) {
  return state_keys::kIscsiLogins + disk.target + "/" + portal + "/" + disk.interface;
}

Status iscsiadm(std::vector<std::string> words, int also_good = 0) {
  words.insert(words.begin(), "iscsiadm");
  const os::CommandResult result = TRY(os::ask_tool(words, kIscsiPatience));
  return result.exit_code == 0 || result.exit_code == also_good ? Status() : os::tool_error("iscsiadm", result);
}

Status iscsi_node(const IscsiDisk& disk, const std::string& portal, std::vector<std::string> words, int also_good = 0) {
  words.insert(words.begin(), {"-m", "node", "-T", disk.target, "-p", portal, "-I", disk.interface});
  return iscsiadm(std::move(words), also_good);
}

}  // namespace

Result<IscsiDisk> iscsi_disk_of(const Json& source) {
  IscsiDisk disk{.target = json::str(source, "iqn"),
                 .interface = json::str(source, "iscsiInterface", "default"),
                 .initiator = json::str(source, "initiatorName"),
                 .lun = json::integer(source, "lun")};
  if (!disk.initiator.empty()) {
    if (disk.interface != "default")
      return Error(Reason::kNotImplemented, "initiatorName is supported only with the iscsiInterface \"default\"");
    disk.interface = disk.initiator;
  }
  for (const std::string& name : {disk.target, disk.interface})
    if (!is_iscsi_name(name)) return Error(Reason::kInvalid, in_quotes(name) + " is not a valid iSCSI name");
  std::vector<std::string> portals = json::strings(json::find(source, "portals"));
  portals.insert(portals.begin(), json::str(source, "targetPortal"));
  portals.resize(std::min(portals.size(), kMostPortals));
  for (const std::string& portal : portals) disk.portals.push_back(TRY(portal_with_port(portal)));
  return disk;
}

std::string iscsi_device_of(const IscsiDisk& disk, const std::string& sessions) {
  const auto devices = devices_of_sessions(sessions_with(disk, sessions), ":" + std::to_string(disk.lun));
  return devices.empty() ? "" : devices.front();
}

Result<ReadyVolume> IscsiVolumes::set_up(const VolumeUse& use) {
  const IscsiDisk disk = TRY(iscsi_disk_of(use.source));
  if (!os::has_tool("iscsiadm")) return Error(Reason::kNotFound, "this node has no iscsiadm: install open-iscsi");
  if (const auto sessions = sessions_with(disk, kIscsiSessions); sessions.empty()) {
    Status reached;
    for (const std::string& portal : disk.portals)
      if ((reached = log_in(disk, portal, use))) break;
    TRY(reached);
  } else if (iscsi_device_of(disk).empty()) {  // the disk may be newer than the session
    const std::string number = sessions[0].substr(sessions[0].find_last_not_of("0123456789") + 1);
    TRY(iscsiadm({"-m", "session", "-r", number, "--rescan"}));
  }
  const std::string device = iscsi_device_of(disk);
  if (!exists(device))
    return Error(Reason::kServiceUnavailable, disk.target + " shows no LUN " + std::to_string(disk.lun));
  return use_device(device, use, state_);
}

Status IscsiVolumes::log_in(const IscsiDisk& disk, const std::string& portal, const VolumeUse& use) {
  std::map<std::string, std::string> settings{{"node.startup", "manual"},
                                              {"node.session.initial_login_retry_max", "1"}};
  if (json::boolean(use.source, "chapAuthSession")) {
    const std::string ns =
        json::str(use.source, {"secretRef", "namespace"}, json::str(use.pod, {"metadata", "namespace"}));
    const Json secret = TRY(mirror_.lookup({api::kSecrets, ns, json::str(use.source, {"secretRef", "name"})}))->json();
    settings["node.session.auth.authmethod"] = "CHAP";
    for (const char* part : {"username", "password", "username_in", "password_in"}) {
      const std::string key = std::string("node.session.auth.") + part;
      const std::string value = base64_decode(json::str(secret, {"data", key})).value_or("");
      // It becomes a line of a file of settings.
      if (std::ranges::any_of(value, [](unsigned char c) { return std::iscntrl(c); }))
        return Error(Reason::kInvalid, key + " of the secret has a control character");
      if (!value.empty()) settings[key] = value;
    }
  }
  if (!disk.initiator.empty() && !iscsiadm({"-m", "iface", "-I", disk.interface}))
    TRY(iscsiadm({"-m", "iface", "-I", disk.interface, "--op=new"}));
  if (!disk.initiator.empty())
    TRY(iscsiadm(
        {"-m", "iface", "-I", disk.interface, "--op=update", "--name=iface.initiatorname", "--value=" + disk.initiator},
        kIscsiExists));
  state_.put(note_of_login(disk, portal), "yes");
  state_.flush();
  TRY(iscsi_node(disk, portal, {"--op=new"}));
  for (const auto& [name, value] : settings)
    TRY(iscsi_node(disk, portal, {"--op=update", "--name=" + name, "--value=" + value}));
  return iscsi_node(disk, portal, {"--login"}, kIscsiExists);
}

Status IscsiVolumes::expand(const VolumeUse& use, int64_t bytes) {
  const IscsiDisk disk = TRY(iscsi_disk_of(use.source));
  const std::string device = iscsi_device_of(disk);
  if (device.empty()) return Error(Reason::kNotFound, "there is no session with " + disk.target);
  TRY(os::write_existing("/sys/block" + device.substr(device.rfind('/')) + "/device/rescan", "1"));
  return fill_device(device, use, bytes);
}

// An unmount is lazy. The pod has to stay while the file system is in use, or another node would mount it too.
Status IscsiVolumes::unmount_completely(const VolumeUse& use, const IscsiDisk& disk) const {
  // A device that was never mounted here may be held by the host, for example by LVM.
  const std::string mark = use.directory + ".detached";
  const bool was_written = TRY(os::has_mount_at(use.directory)) && !json::boolean(use.source, "readOnly");
  if (was_written) (void)write_file_atomic(mark, "");  // A full disk must not keep the pod.
  TRY(unmount(use.directory));
  if (!was_written && !exists(mark)) return {};
  (void)::rmdir(use.directory.c_str());  // This detaches it in other mount namespaces.
  const auto shares_disk = [&](const VolumeUse& other) {
    return volume_id(other) != volume_id(use) && json::str(other.source, "iqn") == disk.target &&
           json::integer(other.source, "lun") == disk.lun && is_mount_point(other.directory);
  };
  const std::string device = iscsi_device_of(disk);
  if (!device.empty() && is_device_held(device) && std::ranges::none_of(volumes_.uses("iscsi"), shares_disk))
    return Error(Reason::kConflict, device + " is still in use on this node. End the processes that have files on it");
  return os::remove_file(mark);
}

Status IscsiVolumes::tear_down(const VolumeUse& use, bool last) {
  const auto disk = iscsi_disk_of(use.source);
  if (!last || !disk) return {};
  TRY(unmount_completely(use, *disk));
  const auto shares_target = [&](const VolumeUse& other) {
    return volume_id(other) != volume_id(use) && json::str(other.source, "iqn") == disk->target;
  };
  if (std::ranges::any_of(volumes_.uses("iscsi"), shares_target) ||
      std::ranges::any_of(devices_of_sessions(sessions_with(*disk, kIscsiSessions), ""), is_device_held))
    return {};
  for (const std::string& portal : disk->portals) {
    if (!state_.get(note_of_login(*disk, portal))) continue;  // the machine's own sessions stay
    if (!sessions_with(*disk, kIscsiSessions).empty()) TRY(iscsi_node(*disk, portal, {"--logout"}, kIscsiNoSuchThing));
    (void)iscsi_node(*disk, portal, {"--op=delete"});
    state_.erase(note_of_login(*disk, portal));
  }
  return {};
}

}  // namespace skerry::agent
