// `skerry backup create|restore|list|verify|delete`: a namespace with its volumes, as a file or in a repository.
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>

#include "app/commands/backup_releases.h"
#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "app/config/snapshot_settings.h"
#include "app/server/backup_wiring.h"
#include "delivery/fleet/site/site.h"
#include "kube/api/site_backups.h"
#include "kube/kubeconfig/client_config.h"
#include "lib/archive/tar_reader.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/backup/incremental/store.h"
#include "ops/backup/incremental/verifier.h"
#include "ops/backup/namespaces/backups.h"
#include "ops/backup/namespaces/files.h"
#include "ops/backup/namespaces/objects.h"
#include "ops/backup/schedules/schedule.h"
#include "ops/backup/schedules/stored.h"
#include "ops/backup/volumes/copier.h"
#include "store/snapshots/sealing.h"

namespace skerry::app {
namespace {

constexpr std::string_view kBackupsFolder = "backups/";

std::atomic<bool> backup_interrupted{false};

// Not /tmp by default, which is often in memory.
std::string scratch_directory_for(const std::string& file) {
  if (!file.empty()) return (std::filesystem::path(".") / file).parent_path();
  const char* chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : os::is_directory("/var/tmp") ? "/var/tmp" : "/tmp";
}

void print_backup_warning(const std::string& warning) { std::fprintf(stderr, "Warning: %s\n", warning.c_str()); }

bool is_backup_file(const std::string& name) { return name.find('/') != name.npos || os::exists(name); }

bool is_plain_tar(const std::string& path) {
  constexpr size_t kEndOfTarMagic = 262;
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(path, unknown)) return false;
  auto file = archive::open_source(path);
  return file && archive::Portions(std::move(*file)).take(kEndOfTarMagic).value_or("").ends_with("ustar");
}

class BackupCommand {
 public:
  explicit BackupCommand(const Options& options) : options_(options) {}

  Status run() {
    const auto& words = options_.rest();
    const auto is = [&](const char* verb, size_t names) { return words.size() == names + 1 && words[0] == verb; };
    if (is("create", 1) || is("create", 2)) return create(words[1], words.size() == 3 ? words[2] : "");
    if (is("restore", 1)) return restore(words[1]);
    if (is("list", 0)) return list();
    if (is("list", 1)) return show(words[1]);
    if (is("verify", 1) && is_backup_file(words[1])) return verify_file(words[1]);
    if (is("verify", 0) || is("verify", 1)) return verify_stored(words.size() == 2 ? words[1] : "");
    if (!is("delete", 1)) return wrong_arguments("backup", options_.rest());
    TRY(open());
    if (backup::StoredBackup::parse(words[1]) && may_be_copy_of_site())
      return Error(Reason::kConflict, "this cluster may be a copy of the site, and does not delete the site's backups");
    if (!TRY(store_of(words[1]).can_remove(words[1]))) return no_such_backup(words[1]);
    Status removed = store_of(words[1]).remove({words[1]});
    refresh_schedules_of({words[1]});
    return removed;
  }

 private:
  Result<Json> read_from_api(const std::string& path) const {
    return backup::Cluster(TRY(api_config()), clock_, backup_interrupted).ask("GET", path);
  }

  bool may_be_copy_of_site() const {
    if (!schedules_folder().starts_with("sites/")) return false;
    const auto system = read_from_api("/api/v1/namespaces/kube-system");
    return system && api::site_backups::has_unconfirmed_identity(*system);
  }

  // A server that has joined a site has no hub settings, so only the cluster knows the site's name.
  const std::string& schedules_folder() const {
    if (!schedules_folder_.empty()) return schedules_folder_;
    schedules_folder_ = own_backup_folder(options_);
    if (!options_.text("site-name").empty() || !options_.text("hub").empty()) return schedules_folder_;
    const auto status = read_from_api(backup::core_path("kube-system", "/configmaps/") + fleet::kStatusMap);
    if (const std::string site = status ? json::str(*status, {"data", "site"}) : ""; is_dns_label(site))
      if (const auto own = repository_->list(schedules_folder_); own && own->empty())
        schedules_folder_ = backup::folder_of_backups(site, "");
    return schedules_folder_;
  }

  std::string folder_of(const std::string& name) const {
    return backup::StoredBackup::parse(name) ? schedules_folder() : std::string(kBackupsFolder);
  }

  std::string backup_in_bucket(const std::string& name) const {
    return folder_of(name) + name + std::string(backup::kSealedTar);
  }

  backup::BackupStore store_of(const std::string& name) const {
    return {*repository_, clock_, folder_of(name), backup::namespace_of_backup(name)};
  }

  // Their folders by their names. A cluster that replaces a lost one has another ID.
  std::map<std::string, std::string> backups_of_other_clusters() const {
    std::map<std::string, std::string> folders;
    for (const auto& [key, bytes] : repository_->list("clusters/").value_or(std::vector<backup::Repository::Entry>()))
      if (const size_t at = key.rfind('/') + 1;
          key.ends_with(backup::kSealedTar) && !key.starts_with(schedules_folder()))
        folders[key.substr(at, key.size() - at - backup::kSealedTar.size())] = key.substr(0, at);
    return folders;
  }

  Error no_such_backup(const std::string& name) const {
    return Error(Reason::kNotFound, "there is no backup " + name + " in the " + repository_->kind() +
                                        ". Run `skerry backup list` for the names");
  }

  Status open() {
    if (!(repository_ = TRY(open_repository(options_, clock_, [this] { return api_config(); }))))
      return Error(Reason::kBadRequest,
                   "no backup file or bucket: give the path of a file (which must exist to be read), or configure a "
                   "bucket with --s3, a directory with --backup-dir or a node with --backup-peer");
    return {};
  }

  Result<archive::Source> read(const std::string& name) {
    if (!is_backup_file(name)) {
      TRY(open());
      Result<archive::Source> own = store_of(name).get(name);
      if (own || !own.error().is(Reason::kNotFound) || !repository_->list(backup_in_bucket(name))) return own;
      const std::string folder = backups_of_other_clusters()[name];
      if (folder.empty()) return no_such_backup(name);
      return backup::BackupStore(*repository_, clock_, folder, backup::namespace_of_backup(name)).get(name);
    }
    if (is_plain_tar(name))
      return Error(
          Reason::kBadRequest,
          name + " has been decompressed, so it has no checksum. Use the original file, or compress it with gzip");
    archive::Source file = TRY(open_backup_file(name, options_));
    if (!backup::is_sealed_file(name)) return archive::decompressed(std::move(file));
    return backup::open_downloaded_backup(std::move(file), name);
  }

  Result<kubeconfig::RestConfig> api_config() const {
    kubeconfig::ClientConfig config({.kubeconfig = options_.text("kubeconfig"), .context = options_.text("context")},
                                    kubeconfig::Environment::of_process());
    return config.rest_config();
  }

  Result<std::unique_ptr<backup::Cluster>> connect() const {
    // The first signal lets it take its pods away; the second does not wait for that.
    for (const int number : {SIGINT, SIGTERM})
      std::signal(number, [](int signal) {
        backup_interrupted = true;
        std::signal(signal, SIG_DFL);
      });
    return std::make_unique<backup::Cluster>(TRY(api_config()), clock_, backup_interrupted);
  }

  backup::BackupOptions settings(const std::string& ns) const {
    return {ns, options_.flag("freeze") ? options_.duration("freeze-limit") : milliseconds(0),
            options_.duration("timeout"), print_backup_warning};
  }

  Status create(const std::string& ns, const std::string& file) {
    if (!is_dns_label(ns)) return Error(Reason::kBadRequest, in_quotes(ns) + " is not a valid namespace name");
    if (options_.duration("freeze-limit") > std::chrono::minutes(10))
      return Error(Reason::kBadRequest, "--freeze-limit must be at most 10m");
    if (os::exists(file)) return Error(Reason::kAlreadyExists, file + " already exists. Choose another file name");
    std::string damage = TRY(create_once(ns, file));
    if (file.empty() && options_.text("s3-passphrase").empty())
      print_backup_warning(
          "without s3-passphrase, a restore needs this server's token. Keep a copy on another machine");
    if (damage.empty()) return {};
    print_backup_warning("earlier backups are damaged, so their data is uploaded again: " + damage);
    damage = TRY(create_once(ns, file));
    return damage.empty() ? Status() : internal_error("the backup failed verification: " + damage);
  }

  // Returns the damage that it has found in the new backup, which it then deletes.
  Result<std::string> create_once(const std::string& ns, const std::string& file) {
    const std::string name = ns + "-" + backup::compact_time(clock_.now()) + "-" + SystemRandom().name_suffix(4);
    // Before anybody is frozen for nothing.
    if (file.empty()) {
      TRY(open());
      TRY(repository_->check_passphrase());
      (void)TRY(repository_->list(backup_in_bucket(name)));
    }
    const auto keep = [&](const backup::BackupTar& tar) {
      if (!file.empty()) return backup::save_verified(tar.whole(), file);
      return options_.flag("incremental") ? store_of(name).put(name, tar)
                                          : repository_->put(backup_in_bucket(name), tar.whole(), tar.bytes());
    };
    backup::BackupOptions chosen = settings(ns);
    chosen.scratch_directory = scratch_directory_for(file);
    chosen.hooks = options_.flag("hooks") ? backup::HookPolicy::kRun : backup::HookPolicy::kSkip;
    chosen.shows_hook_output = true;
    const auto cluster = TRY(connect());
    backup::CreatedBackup created = TRY(backup::create_backup(*cluster, chosen, keep));
    if (file.empty() && options_.flag("incremental")) {
      const bool verifies = options_.given("verify") ? options_.flag("verify") : !is_repository_metered(options_);
      if (!verifies) created.summary += "; data of earlier backups is not verified";
      else if (auto damage = verify_new(name); !damage || !damage->empty()) return damage;
    }
    std::printf("saved %s (%s)\n", (file.empty() ? name : file).c_str(), created.summary.c_str());
    return std::string();
  }

  Result<std::string> verify_new(const std::string& name) const {
    backup::Verifier verifier(store_of(name), print_backup_warning);
    verifier.skip_upload_of(name);
    auto damage = verifier.find_damage(name);
    if (!damage) return internal_error(name + " is saved, but cannot be verified: " + damage.error().message);
    if (!damage->empty()) (void)store_of(name).remove({name});
    return damage;
  }

  Status verify_file(const std::string& path) {
    archive::TarReader tar(TRY(read(path)));
    const Json contents = TRY(backup::read_contents(tar));
    TRY(backup::verify_volumes(tar, contents));
    std::printf("%s: intact%s\n", path.c_str(), backup::left_out_of(contents).c_str());
    return {};
  }

  Result<std::vector<std::string>> stored_names() const {
    std::vector<std::string> names;
    for (const std::string& folder : {std::string(kBackupsFolder), schedules_folder()}) {
      const std::vector<backup::Repository::Entry> entries = TRY(repository_->list(folder));
      for (const auto& [key, bytes] : entries)
        if (key.ends_with(backup::kSealedTar))
          names.push_back(key.substr(folder.size(), key.size() - folder.size() - backup::kSealedTar.size()));
    }
    return names;
  }

  // The backups that schedules list, but that the repository lacks. None if the cluster cannot be asked.
  std::vector<std::string> vanished_backups() const {
    std::vector<std::string> listed;
    if (const auto cluster = connect())
      for (const Json& schedule : (*cluster)->list("/apis/skerry.io/v1/backupschedules").value_or(Json::array())) {
        const Json& status = json::find(schedule, "status");
        // A schedule that is at work may just have pruned some.
        if (json::str(status, "folder") != schedules_folder() || json::str(status, "state") == "BackingUp") continue;
        for (const std::string& name : json::strings(json::find(status, "backups"))) listed.push_back(name);
      }
    if (listed.empty()) return listed;
    for (const std::string& name : stored_names().value_or(listed)) std::erase(listed, name);
    return listed;
  }

  // A schedule that cannot be reached reads the results from the repository at its next backup.
  void refresh_schedules_of(const std::vector<std::string>& names) {
    std::set<std::string> paths;
    for (const std::string& name : names)
      if (const auto stored = backup::StoredBackup::parse(name))
        paths.insert("/apis/skerry.io/v1/namespaces/" + url_encode(stored->ns) + "/backupschedules/" +
                     url_encode(stored->schedule));
    if (paths.empty()) return;
    const auto cluster = connect();
    Json patch;
    patch["metadata"]["annotations"][backup::kRefreshRequest] = "true";
    for (const std::string& path : paths) {
      const Result<Json> asked = cluster ? (*cluster)->ask("PATCH", path, patch) : cluster.error();
      if (asked || (cluster && asked.error().is(Reason::kNotFound))) continue;
      print_backup_warning("schedules will show this result only at their next backup: " + asked.error().message);
      return;
    }
  }

  // Verifies all backups if `only` is empty.
  Status verify_stored(const std::string& only) {
    TRY(open());
    std::vector<std::string> names{only};
    if (only.empty()) names = TRY(stored_names());
    std::map<std::string, backup::Verifier> verifiers;  // By folder and namespace.
    size_t checked = 0, failed = 0;
    for (const std::string& name : names) {
      const std::string group = folder_of(name) + backup::namespace_of_backup(name);
      const auto damage =
          verifiers.try_emplace(group, store_of(name), print_backup_warning).first->second.find_damage(name);
      if (!damage && damage.error().is(Reason::kNotFound)) continue;
      const std::string verdict = !damage           ? "cannot be read: " + damage.error().message
                                  : damage->empty() ? "intact"
                                                    : "cannot be restored: " + *damage;
      std::printf("%s: %s\n", name.c_str(), backup::printable(verdict).c_str());
      std::fflush(stdout);
      ++checked;
      failed += !damage || !damage->empty();
    }
    if (only.empty())
      for (const std::string& name : vanished_backups()) {
        std::printf("%s: is gone, although its schedule lists it\n", backup::printable(name).c_str());
        names.push_back(name);
        ++checked;
        ++failed;
      }
    refresh_schedules_of(names);
    if (checked == 0) return no_such_backup(only.empty() ? "to verify" : only);
    if (failed == 0) return {};
    return internal_error(std::to_string(failed) + " of " + std::to_string(checked) + " backups failed verification");
  }

  Status restore(const std::string& name) {
    TRY(options_.check_not_empty("namespace"));
    backup::BackupOptions chosen = settings(options_.text("namespace"));
    chosen.keep_intact = options_.flag("keep-intact");
    chosen.replaces_volumes = options_.flag("replace-volumes");
    if (chosen.keep_intact && chosen.replaces_volumes)
      return Error(Reason::kBadRequest, "--keep-intact and --replace-volumes cannot be used together");
    archive::Source tar = TRY(read(name));
    const auto cluster = TRY(connect());
    chosen.before_objects = [&](const Json& contents, const std::string& ns) {
      return prepare_restored_releases(*cluster, contents, ns, print_backup_warning);
    };
    const std::string told = TRY(backup::restore_backup(*cluster, chosen, std::move(tar)));
    if (chosen.replaces_volumes && chosen.ns.empty() && !is_backup_file(name))
      (void)store_of(name).note_return(name, name);  // It undoes a schedule's return to an older one.
    std::printf("restored %s\n", told.c_str());
    return {};
  }

  Status list() {
    TRY(open());
    std::printf("%-60s %10s\n", "NAME", "SIZE");
    for (const std::string& folder : {std::string(kBackupsFolder), schedules_folder()}) {
      const std::vector<backup::Repository::Entry> entries = TRY(repository_->list(folder));
      if (entries.empty() && folder.starts_with("clusters/"))
        for (const auto& [name, other] : backups_of_other_clusters())
          std::fprintf(stderr, "Another cluster has made %s in %s\n", name.c_str(), other.c_str());
      std::map<std::string, uint64_t> in_packs;
      for (const auto& [name, bytes] : entries)
        in_packs[backup::backup_of_pack(name.substr(name.rfind('/') + 1))] += bytes;
      for (const auto& [name, bytes] : entries)
        if (const std::string rest = name.substr(folder.size()); rest.ends_with(backup::kSealedTar)) {
          const std::string shown = rest.substr(0, rest.size() - backup::kSealedTar.size());
          std::printf("%-60s %7.1f MB\n", shown.c_str(), static_cast<double>(bytes + in_packs[shown]) / 1e6);
        }
    }
    return {};
  }

  Status show(const std::string& name) {
    archive::TarReader tar(TRY(read(name)));
    const Json contents = TRY(backup::read_contents(tar));
    const auto say = [](const std::string& line) { std::puts(backup::printable(line).c_str()); };
    say("namespace " + backup::name_of(json::find(contents, "namespace")) + " at " + json::str(contents, "taken") +
        backup::left_out_of(contents));
    for (const Json* object : backup::worth_restoring(json::list_of(contents, "objects")))
      say(backup::kind_of(*object) + " " + backup::name_of(*object));
    for (const Json& volume : json::list_of(contents, "volumes"))
      say("data of " + json::str(volume, "claim") + " from " + json::str(volume, "node") + ", " +
          std::to_string(json::integer(volume, "bytes")) + " bytes");
    return {};
  }

  const Options& options_;
  SystemClock clock_;
  mutable std::string schedules_folder_;
  std::unique_ptr<backup::Repository> repository_;
};

}  // namespace

std::vector<Option> backup_options() {
  using enum OptionType;
  std::vector<Option> out = all_options();
  out.push_back(
      {"namespace", 'n', kString, "", "Backups", "Namespace to restore into (default: the original one)", "NAME"});
  out.push_back({"keep-intact", 0, kBool, "false", "Backups",
                 "When restoring, skip volumes that contain files or are used by a pod"});
  out.push_back({"replace-volumes", 0, kBool, "false", "Backups",
                 "When restoring, give each existing claim a fresh volume, and retain its old one"});
  out.push_back({"incremental", 0, kBool, "true", "Backups",
                 "Upload only what the previous backup lacks; with --incremental=false a backup is one object"});
  out.push_back({"verify", 0, kBool, "true", "Backups",
                 "Read the data that a new backup shares with earlier ones; off by default on a metered uplink"});
  out.push_back({"hooks", 0, kBool, "true", "Backups", "Run the backup hooks that pods declare in their annotations"});
  out.push_back({"freeze", 0, kBool, "true", "Backups",
                 "Freeze pods while their volumes are copied; with --freeze=false the copy may be inconsistent"});
  out.push_back(
      {"freeze-limit", 0, kString, "30s", "Backups", "Maximum time that pods stay frozen, up to 10m", "DURATION"});
  out.push_back({"timeout", 0, kString, "2m", "Backups", "Maximum time to wait for volumes", "DURATION"});
  out.push_back(
      {"kubeconfig", 0, kString, "", "Backups", "Kubeconfig file to use (default: the same as kubectl)", "FILE"});
  out.push_back({"context", 0, kString, "", "Backups", "Kubeconfig context to use (default: the current one)", "NAME"});
  return out;
}

int run_backup(const Args& args) {
  return run_command({.name = "backup",
                      .table = backup_options(),
                      .takes_words = true,
                      .forgives_files = true,
                      .run = [](const Options& options) { return BackupCommand(options).run(); }},
                     args);
}

int run_volume_copier(const Args& args) { return args.size() == 1 ? backup::run_copier(args[0]) : 2; }

}  // namespace skerry::app
