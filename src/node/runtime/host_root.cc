#include "node/runtime/host_root.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"

namespace skerry::runtime {
namespace {

constexpr const char* kSystemDirectories[] = {"/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32"};

// What programs need of /etc, and what holds no secrets. The parents of the trust stores also hold private keys.
constexpr const char* kSharedConfiguration[] = {"/etc/alternatives",
                                                "/etc/ld.so.cache",
                                                "/etc/localtime",
                                                "/etc/os-release",
                                                "/etc/protocols",
                                                "/etc/services",
                                                "/etc/mime.types",
                                                "/etc/fonts",
                                                "/etc/terminfo",
                                                "/etc/ssl/certs",
                                                "/etc/ssl/cert.pem",
                                                "/etc/ssl/openssl.cnf",
                                                "/etc/pki/ca-trust",
                                                "/etc/pki/java",
                                                "/etc/pki/tls/cert.pem",
                                                "/etc/pki/tls/certs/ca-bundle.crt",
                                                "/etc/pki/tls/openssl.cnf",
                                                "/etc/crypto-policies",
                                                "/etc/ca-certificates/extracted"};
// Distributions link the files of these runtimes from /usr into /etc.
constexpr std::string_view kRuntimeConfiguration[] = {"java", "python3", "mono", "ld-musl-"};

// Like /etc, these hold configuration, which may be secret.
constexpr const char* kLocalConfiguration[] = {"/usr/local/etc", "/usr/local/var"};

bool is_within(std::string_view path, std::string_view directory) {
  return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

std::string real_path(const std::string& path) {
  std::error_code missing;
  return std::filesystem::canonical(path, missing);
}

// Creates what is missing of the directory. No link of the image leads out of the root.
Result<os::Fd> make_directory_in_root(const std::string& rootfs, const std::string& path) {
  if (auto found = os::open_in_root(rootfs, path, O_RDONLY | O_DIRECTORY); found || path == "/") return found;
  const std::filesystem::path parts(path);
  const auto parent = make_directory_in_root(rootfs, parts.parent_path());
  if (!parent) return parent.error();
  if (mkdirat(parent->get(), parts.filename().c_str(), 0755) != 0) return errno_error("create " + path, errno);
  return os::open_in_root(rootfs, path, O_RDONLY | O_DIRECTORY);
}

Status make_link_in_root(const std::string& rootfs, const std::string& path, const std::string& target) {
  const std::filesystem::path parts(path);
  const auto parent = make_directory_in_root(rootfs, parts.parent_path());
  if (!parent) return parent.error();
  if (symlinkat(target.c_str(), parent->get(), parts.filename().c_str()) != 0 && errno != EEXIST)
    return errno_error("create " + path, errno);
  return {};
}

bool root_has(const std::string& rootfs, const std::string& path) {
  return os::open_in_root(rootfs, path, O_PATH | O_NOFOLLOW).has_value();
}

std::vector<std::string> shown_paths(bool with_opt) {
  std::vector<std::string> paths(std::begin(kSystemDirectories), std::end(kSystemDirectories));
  paths.insert(paths.end(), std::begin(kSharedConfiguration), std::end(kSharedConfiguration));
  for (const std::string& name : os::list_directory("/etc").value_or(std::vector<std::string>()))
    if (std::ranges::any_of(kRuntimeConfiguration, [&](std::string_view prefix) { return name.starts_with(prefix); }))
      paths.push_back("/etc/" + name);
  // One by one, so that a volume can be mounted at a new directory in /opt.
  if (with_opt)
    for (const std::string& name : os::list_directory("/opt").value_or(std::vector<std::string>()))
      paths.push_back("/opt/" + name);
  return paths;
}

// It is not recursive, because a recursive read-only mount needs Linux 5.12 and could include pods' volumes.
Json read_only_bind(const std::string& source, const std::string& destination) {
  Json options = {"bind", "private", "ro", "nosuid", "nodev"};
  struct statvfs fs {};
  if (statvfs(source.c_str(), &fs) == 0 && (fs.f_flag & ST_NOEXEC) != 0) options.push_back("noexec");
  return {{"destination", destination}, {"type", "bind"}, {"source", source}, {"options", std::move(options)}};
}

Json hiding_mount(const std::string& source, const std::string& destination) {
  if (!os::is_directory(source)) return read_only_bind("/dev/null", destination);
  return {{"destination", destination}, {"type", "tmpfs"}, {"source", "tmpfs"}, {"options", {"ro", "mode=755"}}};
}

// Collects the mounts that show directories of the node with the file systems below them.
class HostMounts {
 public:
  HostMounts(const std::vector<std::string>& private_paths, const std::vector<os::MountEntry>& table) {
    std::vector<std::string> hidden(std::begin(kLocalConfiguration), std::end(kLocalConfiguration));
    hidden.insert(hidden.end(), private_paths.begin(), private_paths.end());
    for (const std::string& path : hidden)
      if (std::string real = real_path(path); !real.empty() && real != "/") hidden_.push_back(std::move(real));
    std::ranges::sort(hidden_);
    for (const os::MountEntry& entry : table)
      if (entry.type != "autofs" && !is_hidden(entry.mount_point)) mount_points_.push_back(entry.mount_point);
    std::ranges::sort(mount_points_);
    mount_points_.erase(std::unique(mount_points_.begin(), mount_points_.end()), mount_points_.end());
  }

  void show(const std::string& path) {
    const std::string source = real_path(path);
    if (source.empty() || is_hidden(source)) return;
    mounts_.push_back(read_only_bind(source, path));
    for (const std::string& below : mount_points_)
      if (below != source && is_within(below, source) && os::exists(below))
        mounts_.push_back(read_only_bind(below, path + below.substr(source.size())));
    for (const std::string& below : hidden_)
      if (is_within(below, source) && !is_hidden(std::filesystem::path(below).parent_path()))
        mounts_.push_back(hiding_mount(below, path + below.substr(source.size())));
  }

  Json take() { return std::move(mounts_); }

 private:
  bool is_hidden(const std::string& path) const {
    return std::ranges::any_of(hidden_, [&](const std::string& hidden) { return is_within(path, hidden); });
  }

  std::vector<std::string> hidden_, mount_points_;
  Json mounts_ = Json::array();
};

Status make_temporary_directories(const std::string& rootfs) {
  for (const std::string path : {"/tmp", "/var/tmp", "/run"}) {
    if (root_has(rootfs, path)) continue;
    const auto directory = make_directory_in_root(rootfs, path);
    if (!directory) return directory.error();
    if (fchmod(directory->get(), 01777) != 0) return errno_error("set the mode of " + path, errno);
  }
  return make_link_in_root(rootfs, "/var/run", "../run");
}

// Old systems keep password hashes in the second field of these files.
std::string without_passwords(std::string_view accounts) {
  std::string out;
  for (const std::string_view line : split(accounts, '\n')) {
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string_view::npos) continue;
    out.append(line.substr(0, first)).append(":x").append(line.substr(second)).append("\n");
  }
  return out;
}

}  // namespace

Result<Json> prepare_host_root(const HostRoot& root) {
  HostMounts mounts(root.private_paths, TRY(os::list_mounts()));
  for (const std::string& path : shown_paths(root.with_opt)) {
    if (!os::exists(path) || root_has(root.rootfs, path)) continue;
    std::error_code not_a_link;
    const std::string target = std::filesystem::read_symlink(path, not_a_link);
    if (not_a_link) mounts.show(path);
    else TRY(make_link_in_root(root.rootfs, path, target));
  }
  TRY(make_temporary_directories(root.rootfs));
  return mounts.take();
}

Status copy_host_accounts(const std::string& rootfs) {
  if (const auto etc = make_directory_in_root(rootfs, "/etc"); !etc) return etc.error();
  for (const std::string path : {"/etc/passwd", "/etc/group"}) {
    if (root_has(rootfs, path)) continue;
    const auto copy = os::open_in_root(rootfs, path, O_WRONLY | O_CREAT | O_EXCL, 0644);
    if (!copy) return copy.error();
    TRY(os::write_all(copy->get(), without_passwords(os::read_file(path).value_or(""))));
  }
  return {};
}

Status give_directory_to(const std::string& rootfs, const std::string& directory, uid_t uid, gid_t gid) {
  const auto made = make_directory_in_root(rootfs, directory);
  if (!made) return made.error();
  return fchown(made->get(), uid, gid) == 0 ? Status() : errno_error("set the owner of " + directory, errno);
}

bool is_shown_to_host_programs(const std::string& path) {
  return is_within(path, real_path("/opt").empty() ? "/opt" : real_path("/opt")) ||
         std::ranges::any_of(kSystemDirectories, [&](const char* directory) { return is_within(path, directory); });
}

}  // namespace skerry::runtime
