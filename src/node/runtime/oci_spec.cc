#include "node/runtime/oci_spec.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/passwd.h"
#include "node/runtime/capabilities.h"
#include "node/runtime/mount_order.h"
#include "node/runtime/seccomp.h"

namespace skerry::runtime {

namespace {

constexpr char kDefaultPath[] = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

std::string read_in_root(const std::string& root, std::string_view path) {
  auto fd = os::open_in_root(root, path, O_RDONLY | O_NONBLOCK);
  if (!fd) return "";
  struct stat st;
  if (fstat(fd->get(), &st) != 0 || !S_ISREG(st.st_mode) || st.st_size <= 0) return "";
  std::string out(std::min<size_t>(st.st_size, 4 << 20), '\0');
  ssize_t n = read(fd->get(), out.data(), out.size());
  out.resize(n > 0 ? n : 0);
  return out;
}

// Entrypoint and arguments, by Kubernetes' rules.
std::vector<std::string> arguments(const ContainerConfig& c, const ImageConfig& image) {
  std::vector<std::string> out = c.command.empty() ? image.entrypoint : c.command;
  if (c.command.empty() && out.size() == 1 && out[0].empty()) out.clear();  // ENTRYPOINT [""] means none.
  const std::vector<std::string>& args = !c.args.empty() ? c.args : c.command.empty() ? image.command : c.args;
  out.insert(out.end(), args.begin(), args.end());
  return out;
}

std::vector<std::string> environment(const SpecInput& in) {
  std::vector<std::string> order;
  std::map<std::string, std::string> values;
  auto put = [&](const std::string& name, const std::string& value) {
    if (!values.count(name)) order.push_back(name);
    values[name] = value;
  };
  auto put_text = [&](std::string_view text) {
    size_t equals = text.find('=');
    const std::string name(text.substr(0, equals));
    if (equals != std::string_view::npos) return put(name, std::string(text.substr(equals + 1)));
    values.erase(name);  // A name without a value unsets the variable.
    std::erase(order, name);
  };
  put_text(kDefaultPath);
  if (in.container.tty) put("TERM", "xterm");
  std::string hostname = in.sandbox.hostname;
  if (hostname.empty()) {
    char name[256] = "";
    gethostname(name, sizeof name - 1);
    hostname = name;
  }
  put("HOSTNAME", hostname);
  for (const std::string& text : in.image.env) put_text(text);
  for (const auto& [name, value] : in.container.env) put(name, value);
  std::vector<std::string> out;
  for (const std::string& name : order) out.push_back(name + "=" + values[name]);
  return out;
}

Result<Json> user(const SpecInput& in) {
  const User& wanted = in.container.user;
  std::string spec = wanted.uid ? std::to_string(*wanted.uid) : !wanted.name.empty() ? wanted.name : in.image.user;
  auto passwd = os::parse_passwd(read_in_root(in.rootfs, "/etc/passwd"));
  auto group = os::parse_group(read_in_root(in.rootfs, "/etc/group"));
  auto resolved = os::resolve_user(spec, passwd, group);
  // kubelet passes on only the user of an image's USER, so a group that the image lacks does not stop a container.
  if (!resolved) resolved = os::resolve_user(spec.substr(0, spec.find(':')), passwd, group);
  if (!resolved) return Error(Reason::kInvalid, "unable to find user " + spec + ": no matching entries in passwd file");
  if (wanted.gid) resolved->gid = static_cast<uint32_t>(*wanted.gid);
  if (wanted.strict_groups) resolved->groups.clear();
  std::set<uint32_t> groups(resolved->groups.begin(), resolved->groups.end());
  for (int64_t gid : wanted.supplemental_groups) groups.insert(static_cast<uint32_t>(gid));
  groups.insert(resolved->gid);
  return Json{{"uid", resolved->uid}, {"gid", resolved->gid}, {"additionalGids", groups}};
}

// Like mkdir -p within the root: runc and crun differ in what they do about a missing working directory.
void make_working_directory(const std::string& root, const std::string& path, uint32_t owner) {
  if (os::open_in_root(root, path, O_PATH | O_DIRECTORY)) return;
  std::string done = "/";
  for (std::string_view part : split(path, '/')) {
    if (part.empty()) continue;
    auto parent = os::open_in_root(root, done, O_PATH | O_DIRECTORY);
    if (!parent || part == "..") return;
    if (const std::string name(part); mkdirat(parent->get(), name.c_str(), 0755) == 0 && owner != 0)
      (void)!fchownat(parent->get(), name.c_str(), owner, owner, AT_SYMLINK_NOFOLLOW);
    done += std::string(part) + "/";
  }
}

Json mount(std::string_view destination, std::string_view type, std::string_view source,
           std::vector<std::string> options) {
  return {{"destination", destination}, {"type", type}, {"source", source}, {"options", std::move(options)}};
}

void add_cgroup_mounts(const SpecInput& in, Json& mounts) {
  const char* access = in.container.privileged ? "rw" : "ro";
  if (in.cgroups.layout() == os::Cgroups::Layout::kV2 && in.container.privileged && !in.sandbox.own_users) {
    // Without a cgroup namespace, a new mount would reset the host's options, such as nsdelegate.
    mounts.push_back(mount("/sys/fs/cgroup", "bind", in.cgroups.hierarchies().front().mount_point,
                           {"rbind", "rprivate", "nosuid", "noexec", "nodev", access}));
    return;
  }
  if (in.cgroups.layout() == os::Cgroups::Layout::kV2) {
    // Not "cgroup2": the runtime would give that the container's SELinux label, which the kernel refuses.
    mounts.push_back(mount("/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", "relatime", access}));
    return;
  }
  // The container's own groups where programs look for their limits.
  mounts.push_back(mount("/sys/fs/cgroup", "tmpfs", "tmpfs", {"nosuid", "noexec", "nodev", "mode=755", "size=64k"}));
  for (const os::Cgroups::Hierarchy& h : in.cgroups.hierarchies()) {
    if (h.controllers.empty()) continue;
    // Programs also open "cpu" where the hierarchy is "cpu,cpuacct".
    std::set<std::string> names(h.controllers.begin(), h.controllers.end());
    names.insert(h.name);
    for (const std::string& name : names)
      mounts.push_back(mount("/sys/fs/cgroup/" + name, "bind", in.cgroups.directory(h.controllers[0], in.cgroup),
                             {"bind", "nosuid", "noexec", "nodev", access}));
  }
}

// Programs, and the runtime itself, believe what they read in /proc: nobody may lay files of his own there, but for the
// few that other runtimes also let be replaced.
Status check_proc_mount(const Mount& m) {
  std::string path;
  for (std::string_view part : split(m.container_path, '/')) {
    if (part == "..") path.erase(std::min(path.size(), path.rfind('/')));
    else if (!part.empty() && part != ".") path += "/" + std::string(part);
  }
  if (path != "/proc" && !starts_with(path, "/proc/")) return {};
  struct statfs fs;
  if (path == "/proc" && statfs(m.host_path.c_str(), &fs) == 0 && fs.f_type == PROC_SUPER_MAGIC) return {};
  static constexpr std::string_view kReplaceable[] = {"/proc/cpuinfo",
                                                      "/proc/diskstats",
                                                      "/proc/meminfo",
                                                      "/proc/stat",
                                                      "/proc/swaps",
                                                      "/proc/uptime",
                                                      "/proc/loadavg",
                                                      "/proc/slabinfo",
                                                      "/proc/sys/kernel/ns_last_pid",
                                                      "/proc/sys/crypto/fips_enabled"};
  if (std::find(std::begin(kReplaceable), std::end(kReplaceable), path) != std::end(kReplaceable)) return {};
  return Error(Reason::kInvalid, "\"" + path + "\" cannot be mounted because it is " +
                                     (path == "/proc" ? "not of type proc" : "inside /proc"));
}

// crun mounts what it binds anew with the options given, and so would lift what the host's mount forbids.
void keep_restrictions(const std::string& host_path, std::vector<std::string>& options) {
  struct statvfs fs {};
  if (statvfs(host_path.c_str(), &fs) != 0) return;
  if (fs.f_flag & ST_RDONLY) std::ranges::replace(options, std::string("rw"), std::string("ro"));
  if (fs.f_flag & ST_NOEXEC) options.push_back("noexec");
  if (fs.f_flag & ST_NOSUID) options.push_back("nosuid");
  if (fs.f_flag & ST_NODEV) options.push_back("nodev");
}

Result<Json> mounts(const SpecInput& in, std::string& rootfs_propagation) {
  const ContainerConfig& c = in.container;
  Json defaults = Json::array();
  defaults.push_back(mount("/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}));
  defaults.push_back(mount("/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}));
  defaults.push_back(mount("/dev/pts", "devpts", "devpts",
                           {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}));
  defaults.push_back(mount("/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}));
  defaults.push_back(mount("/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", c.privileged ? "rw" : "ro"}));
  add_cgroup_mounts(in, defaults);

  std::set<std::string> taken;
  for (const Mount& m : c.mounts) taken.insert(clean_path(m.container_path));
  Json out = Json::array();
  for (Json& m : defaults) {
    const std::string path = json::str(m, "destination");
    if (!taken.contains(path) && !(taken.contains("/dev") && path.starts_with("/dev/"))) out.push_back(std::move(m));
  }
  // The pod's /dev/shm is ordered with its volumes, so that it also lies above a /dev that the pod mounts.
  std::vector<Mount> binds = c.mounts;
  const std::string shm = in.sandbox.host_ipc ? "/dev/shm" : in.shm_directory;
  const bool adds_shm = !taken.contains("/dev/shm");
  if (adds_shm) binds.insert(binds.begin(), {.host_path = shm, .container_path = "/dev/shm", .relabel = true});
  // These two would propagate to the host, cover its files, and outlive the pod.
  const bool shares_dev = std::ranges::any_of(c.mounts, is_shared_dev);
  std::erase_if(binds, [&](const Mount& m) {
    return shares_dev && (m.container_path == "/dev/termination-log" || (adds_shm && m.container_path == "/dev/shm"));
  });
  for (const Mount& m : binds)
    if (m.container_path.empty() || m.container_path[0] != '/')
      return Error(Reason::kInvalid, "mount path \"" + m.container_path + "\" is not absolute");
  for (const Mount& m : TRY(order_mounts(std::move(binds), in.rootfs))) {
    TRY(check_proc_mount(m));
    struct stat st;
    if (stat(m.host_path.c_str(), &st) != 0) TRY(os::make_dirs(m.host_path));
    std::vector<std::string> options = {"rbind"};
    switch (m.propagation) {
      case Mount::Propagation::kPrivate:
        options.push_back("rprivate");
        break;
      case Mount::Propagation::kHostToContainer:
        options.push_back("rslave");
        if (rootfs_propagation.empty()) rootfs_propagation = "rslave";
        break;
      case Mount::Propagation::kBidirectional:
        options.push_back("rshared");
        rootfs_propagation = "rshared";
        break;
    }
    options.push_back(m.recursive_read_only ? "rro" : m.read_only ? "ro" : "rw");
    if (!adds_shm || m.host_path != shm || m.container_path != "/dev/shm") keep_restrictions(m.host_path, options);
    out.push_back(mount(m.container_path, "bind", m.host_path, std::move(options)));
  }
  return out;
}

Result<Json> device(const std::string& host_path, const std::string& container_path, std::string_view permissions,
                    std::vector<std::string>& rules) {
  struct stat st;
  if (stat(host_path.c_str(), &st) != 0) return Error(Reason::kInvalid, "device " + host_path + " does not exist");
  if (!S_ISCHR(st.st_mode) && !S_ISBLK(st.st_mode)) return Error(Reason::kInvalid, host_path + " is not a device");
  std::string type = S_ISCHR(st.st_mode) ? "c" : "b";
  rules.push_back(type + " " + std::to_string(major(st.st_rdev)) + ":" + std::to_string(minor(st.st_rdev)) + " " +
                  std::string(permissions));
  return Json{{"path", container_path},
              {"type", type},
              {"major", major(st.st_rdev)},
              {"minor", minor(st.st_rdev)},
              {"fileMode", st.st_mode & 0777},
              {"uid", st.st_uid},
              {"gid", st.st_gid}};
}

// Every device of the host's /dev, but for what a container has of its own.
void host_devices(const std::string& directory, Json& out, int level) {
  auto names = os::list_directory(directory);
  if (!names || level > 4) return;
  std::vector<std::string> unused;
  for (const std::string& name : *names) {
    std::string path = directory + "/" + name;
    struct stat st;
    if (lstat(path.c_str(), &st) != 0) continue;
    if (S_ISDIR(st.st_mode)) {
      if (level == 0 && (name == "pts" || name == "shm" || name == "fd" || name == "mqueue" || name == "hugepages" ||
                         starts_with(name, ".")))
        continue;
      host_devices(path, out, level + 1);
    } else if (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode)) {
      static constexpr std::string_view kOwn[] = {"console", "null",    "zero", "full",
                                                  "random",  "urandom", "tty",  "ptmx"};
      if (level == 0 && std::find(std::begin(kOwn), std::end(kOwn), name) != std::end(kOwn)) continue;
      if (auto d = device(path, path, "rwm", unused)) out.push_back(std::move(*d));
    }
  }
}

int oom_score(int wanted, uint64_t capabilities) {
  constexpr uint64_t kSysResource = 1ull << 24;
  auto text = os::read_file("/proc/self/oom_score_adj", 64);
  int own = text ? static_cast<int>(parse_int(trim(*text)).value_or(0)) : 0;
  if (wanted >= own || (capabilities & kSysResource)) return wanted;
  LOG_WARN("runtime", "not permitted to lower oom_score_adj to " << wanted << ": it stays at " << own);
  return own;
}

Status add_seccomp(const SpecInput& in, const std::vector<std::string>& capabilities, Spec& spec) {
  if (in.seccomp_cache != nullptr && in.container.seccomp.type == Seccomp::Type::kRuntimeDefault) {
    const std::string key = "RuntimeDefault " + join(capabilities, " ");
    if (in.seccomp_cache->apply(key, spec.config)) return {};
    spec.uncached_seccomp = key;
  }
  Json profile = TRY(seccomp_profile(in.container.seccomp, capabilities));
  if (!profile.is_null()) spec.config["linux"]["seccomp"] = std::move(profile);
  return {};
}

}  // namespace

Result<Spec> make_spec(const SpecInput& in) {
  const ContainerConfig& c = in.container;
  std::vector<std::string> args = arguments(c, in.image);
  if (args.empty()) return Error(Reason::kInvalid, "no command specified");
  std::string cwd = !c.working_dir.empty() ? c.working_dir : !in.image.working_dir.empty() ? in.image.working_dir : "/";
  if (cwd[0] != '/') return Error(Reason::kInvalid, "working directory \"" + cwd + "\" is not absolute");
  if (cwd != "/") make_working_directory(in.rootfs, cwd, in.sandbox.first_host_id);
  std::vector<std::string> capabilities =
      TRY(capability_set(c.add_capabilities, c.drop_capabilities, c.privileged, in.capabilities));

  Spec spec;
  spec.device_rules = {"c *:* m",   "b *:* m",   "c 1:3 rwm", "c 1:5 rwm", "c 1:7 rwm",   "c 1:8 rwm",
                       "c 1:9 rwm", "c 5:0 rwm", "c 5:1 rwm", "c 5:2 rwm", "c 136:* rwm", "c 10:200 rwm"};
  Json devices = Json::array();
  if (c.privileged && !in.sandbox.own_users) host_devices("/dev", devices, 0);
  for (const Device& d : c.devices)
    devices.push_back(TRY(device(d.host_path, d.container_path.empty() ? d.host_path : d.container_path, d.permissions,
                                 spec.device_rules)));
  if (c.privileged) spec.device_rules = {"a"};

  Json namespaces = Json::array({{{"type", "mount"}}});
  if (!in.pid_namespace.empty()) namespaces.push_back({{"type", "pid"}, {"path", in.pid_namespace}});
  else if (!in.sandbox.host_pid) namespaces.push_back({{"type", "pid"}});
  if (in.cgroups.layout() == os::Cgroups::Layout::kV2 && (!c.privileged || in.sandbox.own_users))
    namespaces.push_back({{"type", "cgroup"}});

  std::string propagation;
  Json all_mounts = TRY(mounts(in, propagation));
  Json linux = {{"namespaces", namespaces}, {"devices", devices}};
  if (!propagation.empty()) linux["rootfsPropagation"] = propagation;
  if (!c.privileged && !c.unmask_proc) {
    linux["maskedPaths"] = {"/proc/acpi",
                            "/proc/asound",
                            "/proc/interrupts",
                            "/proc/kcore",
                            "/proc/keys",
                            "/proc/latency_stats",
                            "/proc/sched_debug",
                            "/proc/scsi",
                            "/proc/timer_list",
                            "/proc/timer_stats",
                            "/sys/devices/virtual/powercap",
                            "/sys/firmware"};
    linux["readonlyPaths"] = {"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"};
  }
  Json process_user = TRY(user(in));  // not within the list below: what stands before it there would leak
  Json process = {
      {"terminal", c.tty},
      {"user", process_user},
      {"args", args},
      {"env", environment(in)},
      {"cwd", cwd},
      {"noNewPrivileges", c.no_new_privileges},
      {"oomScoreAdj", oom_score(c.resources.oom_score_adj, in.capabilities)},
      {"capabilities", {{"bounding", capabilities}, {"effective", capabilities}, {"permitted", capabilities}}}};
  spec.config = {{"ociVersion", "1.0.2"},
                 {"process", process},
                 {"root", {{"path", in.rootfs}, {"readonly", c.read_only_rootfs}}},
                 {"mounts", all_mounts},
                 {"linux", linux}};
  if (!c.privileged) TRY(add_seccomp(in, capabilities, spec));
  for (const Hook& hook : c.hooks)
    spec.config["hooks"][hook.stage].push_back({{"path", hook.path},
                                                {"args", hook.args.empty() ? std::vector{hook.path} : hook.args},
                                                {"env", hook.env},
                                                {"timeout", hook.timeout_s > 0 ? hook.timeout_s : 60}});
  return spec;
}

Json make_exec_process(const Json& container_config, const std::vector<std::string>& command, bool tty,
                       TerminalSize size) {
  Json process = json::find(container_config, "process");
  process["args"] = command;
  process["terminal"] = tty;
  if (tty) {
    Json& env = process["env"];
    bool has_term =
        std::any_of(env.begin(), env.end(), [](const Json& e) { return starts_with(e.get<std::string>(), "TERM="); });
    if (!has_term) env.push_back("TERM=xterm");
    if (size.width > 0 && size.height > 0) process["consoleSize"] = {{"width", size.width}, {"height", size.height}};
  }
  return process;
}

}  // namespace skerry::runtime
