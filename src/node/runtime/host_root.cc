#include "node/runtime/host_root.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"

namespace skerry::runtime {
namespace {

// OSTree systems link /usr/local to the last one.
constexpr const char* kSystemDirectories[] = {"/usr",   "/bin",   "/sbin",   "/lib",
                                              "/lib32", "/lib64", "/libx32", "/var/usrlocal"};

// What programs need of /etc, and what holds no secrets. The parents of the trust stores also hold private keys.
constexpr const char* kSharedConfiguration[] = {"/etc/alternatives",
                                                "/etc/ld.so.cache",
                                                "/etc/localtime",
                                                "/etc/timezone",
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
                                                "/etc/ca-certificates/extracted",
                                                "/var/lib/ca-certificates"};
// Distributions link the files of these runtimes from /usr into /etc.
constexpr const char* kRuntimeConfiguration[] = {"java",           "java-[0-9]*", "python3",
                                                 "python3.[0-9]*", "mono",        "ld-musl-*"};

// Two hold configuration, which may be secret, and one the volumes of Rancher's provisioner, which everyone may read.
constexpr const char* kAlwaysHidden[] = {"/usr/local/etc", "/usr/local/var", "/opt/local-path-provisioner"};

// Without this file, older versions of glibc and Go ask DNS before they read /etc/hosts.
constexpr std::string_view kNameServices = "passwd: files\ngroup: files\nhosts: files dns\n";

constexpr size_t kMaxEntriesShownSingly = 1000;  // Each takes a mount.
constexpr int kMaxLinksInHostPath = 40;          // As in Linux.

bool is_within(std::string_view path, std::string_view directory) {
  if (directory == "/") return true;
  return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

std::string resolve_links(const std::filesystem::path& path, int& links_left);

// Where the last component of an absolute path is, whether or not it is a link itself.
std::string location_of(const std::filesystem::path& path, int& links_left) {
  if (!path.has_relative_path()) return "/";
  return clean_path(resolve_links(path.parent_path(), links_left) + "/" + path.filename().string());
}

std::string resolve_links(const std::filesystem::path& path, int& links_left) {
  const std::filesystem::path location = location_of(path, links_left);
  std::error_code not_a_link;
  const std::filesystem::path target = std::filesystem::read_symlink(location, not_a_link);
  return not_a_link || --links_left < 0 ? location.string()
                                        : resolve_links(location.parent_path() / target, links_left);
}

// Unlike realpath(), these also tell where a missing file would be created.
std::string real_location(const std::string& path) {
  int links_left = kMaxLinksInHostPath;
  return location_of(path, links_left);
}

std::string real_path(const std::string& path) {
  int links_left = kMaxLinksInHostPath;
  return resolve_links(path, links_left);
}

// Replaces the directory `from` at the start of the path.
std::string rebased(const std::string& path, const std::string& from, const std::string& to) {
  return clean_path(to + "/" + path.substr(from.size()));
}

bool is_same_file_system(const os::MountEntry& a, const os::MountEntry& b) {
  if (a.type != b.type || a.source != b.source) return false;
  struct stat first {
  }, second{};
  // The subvolumes of Btrfs have device numbers of their own.
  return a.type == "btrfs" || (stat(a.mount_point.c_str(), &first) == 0 && stat(b.mount_point.c_str(), &second) == 0 &&
                               first.st_dev == second.st_dev);
}

// The other paths at which bind mounts show the file with this real path.
std::vector<std::string> bind_aliases(const std::string& path, const std::vector<os::MountEntry>& table) {
  const os::MountEntry* own = nullptr;
  for (const os::MountEntry& entry : table)
    if (is_within(path, entry.mount_point) && (!own || entry.mount_point.size() >= own->mount_point.size()))
      own = &entry;
  std::vector<std::string> aliases;
  if (!own) return aliases;
  const std::string in_file_system = rebased(path, own->mount_point, own->root);
  for (const os::MountEntry& entry : table)
    if (&entry != own && is_within(in_file_system, entry.root) && is_same_file_system(entry, *own))
      aliases.push_back(rebased(in_file_system, entry.root, entry.mount_point));
  return aliases;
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
    if (std::ranges::any_of(kRuntimeConfiguration,
                            [&](const char* glob) { return fnmatch(glob, name.c_str(), 0) == 0; }))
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

Json empty_directory_mount(const std::string& destination) {
  return {{"destination", destination}, {"type", "tmpfs"}, {"source", "tmpfs"}, {"options", {"ro", "mode=755"}}};
}

// Shows files of the node in a root, with the file systems below them.
//
// A directory is one bind mount, unless something below it must differ from the node. Then it is a directory of the
// root, whose entries are shown singly. Mounting over a hidden file would not do: that mount is detached when the node
// replaces the file, and a file that is created later has none. Nor does a read-only bind keep crun from creating mount
// points in it, because crun makes it read-only last. Only kAlwaysHidden is covered by mounts, because showing the
// entries of /usr singly would slow down every start.
class HostRootBuilder {
 public:
  HostRootBuilder(const HostRoot& root, const std::vector<os::MountEntry>& table) : rootfs_(root.rootfs) {
    for (const std::string& path : root.private_paths) hide(path, table);
    differing_ = hidden_;
    for (const char* path : kAlwaysHidden) {
      hide(path, table);
      if (os::is_directory(path)) covered_.insert(real_path(path));
    }
    for (const std::string& path : root.mount_points)
      if (std::string real = real_path(path); !os::exists(real)) differing_.insert(std::move(real));
    for (const os::MountEntry& entry : table)
      if (entry.type != "autofs" && !is_hidden(entry.mount_point)) node_mounts_.insert(entry.mount_point);
  }

  Status show(const std::string& path) {
    if (!os::exists(path) || root_has(rootfs_, path)) return {};
    const std::string source = real_location(path);
    if (is_hidden(source)) return {};
    std::error_code not_a_link;
    const std::string target = std::filesystem::read_symlink(source, not_a_link);
    if (!not_a_link) return make_link_in_root(rootfs_, path, target);
    const auto inside = std::ranges::find_if(differing_, [&](const std::string& p) { return is_within(p, source); });
    if (inside != differing_.end() && os::is_directory(source)) return show_entries(path, *inside);
    mounts_.push_back(read_only_bind(source, path));
    for (const std::string& below : node_mounts_)
      if (below != source && is_within(below, source) && os::exists(below))
        mounts_.push_back(read_only_bind(below, rebased(below, source, path)));
    for (const std::string& below : covered_)
      if (is_within(below, source)) mounts_.push_back(empty_directory_mount(rebased(below, source, path)));
    return {};
  }

  Json take_mounts() { return std::move(mounts_); }

 private:
  void hide(const std::string& path, const std::vector<os::MountEntry>& table) {
    for (const std::string& real : std::set{real_location(path), real_path(path)}) {
      hidden_.insert(real);
      for (std::string& alias : bind_aliases(real, table)) hidden_.insert(std::move(alias));
    }
    hidden_.erase("/");
  }

  bool is_hidden(const std::string& path) const {
    return std::ranges::any_of(hidden_, [&](const std::string& hidden) { return is_within(path, hidden); });
  }

  Status show_entries(const std::string& path, const std::string& differing) {
    const std::vector<std::string> names = TRY(os::list_directory(path));
    if (names.size() > kMaxEntriesShownSingly)
      return Error(Reason::kInvalid, "cannot add or hide " + in_quotes(differing) + ", because the node's " +
                                         in_quotes(path) + " has more than " + std::to_string(kMaxEntriesShownSingly) +
                                         " entries. Use a path in another directory");
    const auto copy = make_directory_in_root(rootfs_, path);
    if (!copy) return copy.error();
    struct stat original {};
    if (stat(path.c_str(), &original) != 0 || fchown(copy->get(), original.st_uid, original.st_gid) != 0 ||
        fchmod(copy->get(), original.st_mode & 0555) != 0)
      return errno_error("copy the permissions of " + path, errno);
    for (const std::string& name : names) TRY(show(path + "/" + name));
    return {};
  }

  std::string rootfs_;
  std::set<std::string> hidden_, differing_, covered_, node_mounts_;  // These are real paths of the node.
  Json mounts_ = Json::array();
};

Status add_missing_file(const std::string& rootfs, const std::string& path, std::string_view content) {
  if (root_has(rootfs, path)) return {};
  const auto file = os::open_in_root(rootfs, path, O_WRONLY | O_CREAT | O_EXCL, 0644);
  if (!file) return file.error();
  return os::write_all(file->get(), content);
}

Status make_temporary_directories(const std::string& rootfs) {
  for (const std::string path : {"/tmp", "/var/tmp", "/run", "/run/lock"}) {
    if (root_has(rootfs, path)) continue;
    const auto directory = make_directory_in_root(rootfs, path);
    if (!directory) return directory.error();
    if (fchmod(directory->get(), 01777) != 0) return errno_error("set the mode of " + path, errno);
  }
  TRY(make_link_in_root(rootfs, "/var/lock", "../run/lock"));  // Programs lock serial ports there.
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
  HostRootBuilder builder(root, TRY(os::list_mounts()));
  for (const std::string& path : shown_paths(root.with_opt)) TRY(builder.show(path));
  TRY(make_temporary_directories(root.rootfs));
  return builder.take_mounts();
}

Status copy_host_accounts(const std::string& rootfs) {
  if (const auto etc = make_directory_in_root(rootfs, "/etc"); !etc) return etc.error();
  for (const std::string path : {"/etc/passwd", "/etc/group"})
    TRY(add_missing_file(rootfs, path, without_passwords(os::read_file(path).value_or(""))));
  return add_missing_file(rootfs, "/etc/nsswitch.conf", kNameServices);
}

Status give_directory_to(const std::string& rootfs, const std::string& directory, uid_t uid, gid_t gid) {
  const auto made = make_directory_in_root(rootfs, directory);
  if (!made) return made.error();
  if (fchown(made->get(), uid, gid) != 0) return errno_error("set the owner of " + directory, errno);
  if (uid == 0) return {};
  // Nothing runs in the root yet, and the iterator follows no links.
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry("/proc/self/fd/" + std::to_string(made->get()), error);
  for (; !error && entry != std::filesystem::end(entry); entry.increment(error))
    if (!entry->is_symlink(error) && entry->is_directory(error) && lchown(entry->path().c_str(), uid, gid) != 0)
      return errno_error("set the owner of a directory in " + directory, errno);
  return error ? errno_error("list " + directory, error.value()) : Status();
}

bool is_shown_to_host_programs(const std::string& path) {
  return is_within(path, real_path("/opt")) ||
         std::ranges::any_of(kSystemDirectories, [&](const char* directory) { return is_within(path, directory); });
}

}  // namespace skerry::runtime
