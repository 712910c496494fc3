#include "app/snapshots.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <sstream>

#include "api/object.h"
#include "app/cluster_identity.h"
#include "app/sealed_files.h"
#include "app/secrets_encryption.h"
#include "auth/tokens.h"
#include "base/log.h"
#include "base/strings.h"
#include "base/thread.h"
#include "os/files.h"
#include "store/files.h"

namespace skerry::app {
namespace {

constexpr const char* kIdentityFile = "tls/cluster-id";  // in a snapshot
constexpr const char* kKeysFile = "encryption-config.json";
constexpr auto kDaily = std::chrono::hours(24);
// Not at once: a machine that starts again and again must not write one each time, and its clock may still be wrong.
constexpr std::chrono::minutes kFirstLook{10}, kLook{60};
constexpr seconds kPatience{5};  // with another one who writes a snapshot
constexpr milliseconds kLookAtLock{50};

// "process 4711 (skerry snapshot save)", as far as the kernel tells.
std::string lock_holder(const os::Fd& file) {
  struct stat st;
  const auto locks = os::read_file("/proc/locks", 1 << 20);
  if (!locks || ::fstat(file.get(), &st) != 0) return "another process";
  const std::string inode = std::to_string(st.st_ino);
  for (std::string_view line : split(*locks, '\n')) {
    // 1: FLOCK  ADVISORY  WRITE 4711 08:01:131074 0 EOF
    std::istringstream words{std::string(line)};
    std::string number, kind, manner, mode, pid, where;
    if (!(words >> number >> kind >> manner >> mode >> pid >> where) || kind != "FLOCK") continue;
    if (where.substr(where.rfind(':') + 1) != inode) continue;
    std::string command = os::read_file("/proc/" + pid + "/cmdline", 4096).value_or("");
    std::replace(command.begin(), command.end(), '\0', ' ');
    return "process " + pid + " (" + std::string(trim(command)) + ")";
  }
  return "another process";
}

}  // namespace

Result<os::Fd> lock_folder(const std::string& dir, milliseconds patience) {
  os::Fd folder(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return errno_error("open " + dir, errno);
  while (::flock(folder.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK && errno != EINTR) return errno_error("lock " + dir, errno);
    if (patience.count() <= 0) return Error(Reason::kConflict, dir + " is in use by " + lock_holder(folder));
    sleep_for(kLookAtLock);
    patience -= kLookAtLock;
  }
  return folder;
}

bool is_automatic(const std::string& name) { return starts_with(name, "daily-") || starts_with(name, "upgrade-"); }

std::vector<std::string> superfluous(std::vector<SnapshotFile> files, const std::string& cluster, size_t keep) {
  std::erase_if(files, [&](auto& f) { return !is_automatic(f.name) || f.cluster != cluster; });
  std::stable_sort(files.begin(), files.end(), [](auto& a, auto& b) { return a.revision > b.revision; });
  std::vector<std::string> names;
  for (size_t i = keep; i < files.size(); ++i) names.push_back(files[i].name);
  return names;
}

bool is_due(const std::vector<SnapshotFile>& files, const std::string& cluster, int64_t revision, WallTime now) {
  const SnapshotFile* newest = nullptr;
  for (auto& f : files)
    if (f.cluster == cluster && (newest == nullptr || f.revision > newest->revision)) newest = &f;
  if (newest == nullptr) return revision > 0;
  if (newest->revision >= revision) return false;
  // Over a reboot there is no other clock. One in the future was taken when the clock was wrong, or it is wrong now.
  return now - newest->taken >= kDaily || now < newest->taken;
}

Result<std::string> name_beginning(const std::vector<SnapshotFile>& files, const std::string& beginning) {
  std::vector<std::string> found;
  for (auto& f : files) {
    if (f.name == beginning) return f.name;
    if (!beginning.empty() && starts_with(f.name, beginning)) found.push_back(f.name);
  }
  if (found.size() == 1) return found[0];
  if (found.empty())
    return Error(Reason::kNotFound, "there is no snapshot " + beginning + " (skerry snapshot list shows them)");
  return Error(Reason::kConflict, "several snapshots begin with " + beginning + ": " + join(found, ", "));
}

Snapshots::Snapshots(const Options& options, const Layout& layout, const Clock& clock)
    : layout_(layout),
      dir_(options.text("snapshot-dir").empty() ? layout.server_dir() + "/snapshots"
                                                : absolute_folder(options.text("snapshot-dir"))),
      keep_(static_cast<size_t>(options.number("snapshot-retention"))),
      has_given_keys_(!options.text("encryption-provider-config").empty()),
      given_token_(options.text("token")),
      clock_(clock) {}

std::vector<SnapshotFile> Snapshots::list() const {
  std::vector<SnapshotFile> files;
  auto names = os::list_directory(dir_);
  if (!names) return files;
  for (const std::string& file : *names) {
    struct stat st;
    if (!ends_with(file, ".db") || ::stat((dir_ + "/" + file).c_str(), &st) != 0) continue;
    SnapshotFile f;
    f.name = file.substr(0, file.size() - 3);
    if (size_t at = f.name.rfind("-r"); at != std::string::npos)
      f.revision = parse_int(f.name.substr(at + 2)).value_or(0);
    f.taken = WallTime(std::chrono::seconds(st.st_mtim.tv_sec));
    f.bytes = static_cast<uint64_t>(st.st_size);
    if (auto attached = store::attached_files(dir_ + "/" + file))
      for (auto& a : *attached)
        if (a.name == kIdentityFile) f.cluster = trim(a.content);
    files.push_back(std::move(f));
  }
  std::stable_sort(files.begin(), files.end(), [](auto& a, auto& b) { return a.taken > b.taken; });
  return files;
}

std::string Snapshots::cluster() const { return read_identity(layout_.server_dir() + "/tls", "").certificates; }

Result<os::Fd> Snapshots::take_turn() const {
  TRY(os::make_dirs(dir_, 0700));
  return lock_folder(dir_, kPatience);
}

Result<std::string> Snapshots::find(const std::string& name) const {
  if (name.find('/') != std::string::npos) {
    if (os::exists(name)) return name;
  } else if (os::exists(path_of(name))) {
    return path_of(name);
  }
  return Error(Reason::kNotFound, "there is no snapshot " + name + " (skerry snapshot list shows them)");
}

bool Snapshots::encrypts() const { return has_given_keys_ || os::exists(encryption_file(layout_)); }

std::string Snapshots::join_secret() const {
  if (!given_token_.empty())
    if (auto token = auth::JoinToken::parse(given_token_)) return token->secret;
  return std::string(trim(os::read_file(layout_.token_file(), 4096).value_or("")));
}

// The certificates and the token: without them a restored cluster would be another one to its nodes and users. Of a
// server that encrypts its Secrets, with its keys and without the token, which opens them all.
Result<std::vector<store::AttachedFile>> Snapshots::files_of_cluster() const {
  const bool sealed = encrypts();
  std::vector<std::string> names{sealed ? kKeysFile : "token"};
  if (auto tls = os::list_directory(layout_.server_dir() + "/tls"))
    for (auto& name : *tls) names.push_back("tls/" + name);
  std::vector<store::AttachedFile> files;
  for (auto& name : names) {
    const std::string path = layout_.server_dir() + "/" + name;
    struct stat st;
    if (::lstat(path.c_str(), &st) != 0 || !S_ISREG(st.st_mode)) continue;
    if (auto content = os::read_file(path, 1 << 20))
      files.push_back({name, static_cast<unsigned>(st.st_mode & 0777), std::move(*content)});
  }
  if (!sealed) return files;
  const auto open = std::stable_partition(files.begin(), files.end(), [](auto& f) { return f.name != kIdentityFile; });
  std::vector<store::AttachedFile> known(open, files.end());  // whose it is, anybody may know
  files.erase(open, files.end());
  SystemRandom random;
  const std::string secret(trim(TRY(os::read_file(layout_.token_file(), 4096))));
  files = TRY(seal_files(std::move(files), secret, random));
  files.insert(files.end(), known.begin(), known.end());
  return files;
}

Result<SnapshotFile> Snapshots::give_name(const std::string& kind, int64_t revision) const {
  std::string time = format_rfc3339(clock_.now());
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  SnapshotFile f;
  f.name = kind + "-" + time + "-r" + std::to_string(revision);
  f.revision = revision;
  TRY(store::publish_file(draft(), path_of(f.name)));
  struct stat st;
  if (::stat(path_of(f.name).c_str(), &st) == 0) f.bytes = static_cast<uint64_t>(st.st_size);
  return f;
}

Result<SnapshotFile> Snapshots::save(const std::string& kind) {
  if (!os::exists(store_path())) return Error(Reason::kNotFound, "there is no store " + store_path());
  const os::Fd turn = TRY(take_turn());
  const store::SnapshotInfo info = TRY(store::save_snapshot(store_path(), draft(), TRY(files_of_cluster())));
  return give_name(kind, info.revision);
}

Result<std::pair<SnapshotFile, store::Salvaged>> Snapshots::salvage() {
  const os::Fd turn = TRY(take_turn());
  // Of what is encrypted its checksum tells.
  const auto readable = [](std::string_view key, std::string_view value) {
    return !starts_with(key, "/registry/") || crypt::Keyring::is_sealed(value) ||
           api::Object::from_bytes(make_bytes(std::string(value))).has_value();
  };
  store::Salvaged saved = TRY(store::salvage_store(
      store_path(), draft(), files_of_cluster().value_or(std::vector<store::AttachedFile>()), readable));
  SnapshotFile file = TRY(give_name("salvaged", saved.saved.revision));
  return std::make_pair(std::move(file), std::move(saved));
}

Status Snapshots::remove(const std::string& name) {
  if (name.find('/') != std::string::npos)
    return Error(Reason::kBadRequest, "delete takes the name of a snapshot, not a path");
  return os::remove_file(TRY(find(name)));
}

Result<std::string> Snapshots::restore(const std::string& wanted) {
  const bool is_path = wanted.find('/') != std::string::npos;
  const std::string name = is_path ? wanted : TRY(name_beginning(list(), wanted));
  const std::string path = TRY(find(name));
  TRY(store::check_snapshot(path));
  const std::string server = layout_.server_dir(), tls = server + "/tls";
  auto files = TRY(store::attached_files(path));
  std::string identity;
  for (auto& f : files)
    if (f.name == kIdentityFile) identity = trim(f.content);
  // Certificates that are here may be newer than those of the snapshot; another cluster's would not fit.
  const IdentityParts here = read_identity(tls, identity);
  const bool replaces = !identity.empty() && (!here.has_certificates || here.certificates != identity);
  const bool lacks_keys = !os::exists(encryption_file(layout_));
  if ((replaces || lacks_keys) && std::any_of(files.begin(), files.end(), is_sealed)) {
    const std::string secret = join_secret();
    files = TRY(unseal_files(std::move(files), secret));
    files.push_back({"token", 0600, secret + "\n"});
  }
  if (!replaces && lacks_keys)
    for (auto& f : files)
      if (f.name == kKeysFile) TRY(os::write_file_atomic(encryption_file(layout_), f.content, 0600));
  if (replaces) {
    TRY(os::remove_tree(server + "/tls-old"));
    if (os::exists(tls)) TRY(os::rename_file(tls, server + "/tls-old"));
    if (!lacks_keys) TRY(os::rename_file(encryption_file(layout_), encryption_file(layout_) + "-old"));
    TRY(os::make_dirs(tls, 0700));
    for (auto& f : files) {
      const bool certificate =
          starts_with(f.name, "tls/") && f.name.find('/', 4) == std::string::npos && f.name != "tls/..";
      if (certificate || f.name == "token" || f.name == kKeysFile)
        TRY(os::write_file_atomic(server + "/" + f.name, f.content, f.mode));
    }
  }
  int64_t seen = 0;  // newer snapshots stay newer than this one, and older than what follows
  for (auto& f : list())
    if (f.cluster == identity) seen = std::max(seen, f.revision);
  TRY(store::restore_snapshot(path, store_path(), seen));
  return name;
}

void Snapshots::save_and_prune(const std::string& kind) {
  auto saved = save(kind);
  if (!saved) {
    LOG_WARN("server", "no snapshot was taken: " << saved.error().message);
    return;
  }
  LOG_INFO("server", "snapshot " << saved->name << " taken");
  for (const std::string& name : superfluous(list(), cluster(), keep_))
    if (Status removed = remove(name); !removed) LOG_WARN("server", removed.error().message);
}

void Snapshots::before_upgrade(const std::string& build) {
  const std::string record = layout_.server_dir() + "/version";
  auto before = os::read_file(record, 256);
  if (before && trim(*before) == build) return;
  struct stat st;
  if (keep_ > 0 && ::stat(store_path().c_str(), &st) == 0 && st.st_size > 0) save_and_prune("upgrade");
  if (Status written = os::write_file_atomic(record, build + "\n", 0600); !written)
    LOG_WARN("server", written.error().message);
}

void Snapshots::keep_taking(Executor& executor, const store::Store& store) {
  if (keep_ == 0) return;
  struct Loop {
    static void look(Snapshots* self, Executor* executor, const store::Store* store, std::chrono::nanoseconds after) {
      executor->post_after(after, [=] {
        if (store->role() == store::Role::kLeads &&
            is_due(self->list(), self->cluster(), store->revision(), self->clock_.now()))
          self->save_and_prune("daily");
        look(self, executor, store, kLook);
      });
    }
  };
  Loop::look(this, &executor, &store, kFirstLook);
}

}  // namespace skerry::app
