// `skerry uninstall`: killall, and then removes what install.sh and Skerry wrote: services, data, logs, configuration,
// executable. What the user wrote or edited stays, and is named.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <iostream>
#include <set>

#include "app/commands/command_line.h"
#include "app/commands/departure.h"
#include "app/commands/installed_files.h"
#include "app/commands/migrate_takeover.h"
#include "app/commands/retained_data.h"
#include "app/commands/take_down.h"
#include "app/config/foreign_data.h"
#include "app/config/options.h"
#include "app/node/duplicate.h"
#include "app/node/sealing.h"
#include "control/cluster/datastore.h"
#include "control/cluster/member_files.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/mounts.h"
#include "lib/os/process.h"
#include "lib/os/tools.h"
#include "ops/migrate/record.h"
#include "ops/upgrade/package.h"
#include "ops/upgrade/record.h"

namespace skerry::app {
namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxScript = 1 << 20;
// Where install.sh records the location of releases and their key.
constexpr std::array kReleaseFiles{"releases", "release-key.pub"};

// What a data directory holds. By name, so that a data-dir of "/" or "/home" costs nobody's files; in bin, which is
// also a folder of the system's in "/" and "/usr", only the programs that are ours.
constexpr const char* kDataEntries[] = {"server",
                                        "agent/pods",
                                        "agent",
                                        "images",
                                        "history",
                                        "sandboxes",
                                        "containers",
                                        "bin/crun",
                                        "bin/crun.sum",
                                        "bin/crun.version",
                                        "bin/skerry-shim",
                                        "bin/skerry-shim.sum",
                                        "bin/skerry-shim.version",
                                        "image-differences",
                                        "telemetry",
                                        "upgrade",
                                        "machine",
                                        "lock"};
// Directories in those entries that only the user writes to.
constexpr std::string_view kUserDirectories[] = {"server/manifests", "server/static", "agent/pod-manifests"};
constexpr const char* kRunEntries[] = {"disk-key", "netns", "s", "c", "crun", "bpf", "ready", "api.sock"};

// Empty if the path is a link to nothing.
Result<fs::path> resolved(const fs::path& path) {
  std::error_code ec;
  fs::path real = fs::canonical(path, ec);
  if (ec && ec.value() != ENOENT && ec.value() != ENOTDIR) return errno_error("resolve " + path.string(), ec.value());
  return real;
}

class Removal {
 public:
  explicit Removal(Complaints& complaints) : complaints_(complaints) {}

  // From now on, directory() and entries() leave this name in place, even if it is a link.
  Status spare_name(const fs::path& path) {
    retained_.push_back(TRY(resolved(path.parent_path())) / path.filename());
    return {};
  }
  // From now on, they leave in place what the path leads to.
  Status retain(const RetainedData& data) {
    retained_.push_back(TRY(resolved(data.directory)));
    std::cout << "kept " << data.directory.string() << ": " << data.description << std::endl;
    return {};
  }
  // A file or a tree, said so. Never crosses into another file system: what is still mounted there is not ours to
  // delete.
  void tree(const std::string& path) {
    if (!os::exists(path)) return;
    if (Status s = os::remove_tree(path); !s) return complaints_.add(s);
    std::cout << "removed " << path << std::endl;
  }
  // Like tree(), for a directory that the user may have moved to another disk.
  void directory(const std::string& path) {
    if (!os::exists(path)) return;
    if (Status s = remove_or_empty(path); !s) return complaints_.add(s);
    std::cout << "removed " << path << std::endl;
  }
  // Only if it is as install.sh wrote it.
  void marked(const std::string& path) {
    unless_edited(path, [&](std::string_view text) { return installed_.author_of(path, text); });
  }
  void unless_edited(const std::string& path,
                     const std::function<InstalledFiles::Author(std::string_view)>& author_of) {
    using enum InstalledFiles::Author;
    const auto text = os::read_file(path, kMaxScript);
    if (!text && text.error().is(Reason::kNotFound)) return;
    const InstalledFiles::Author author = text ? author_of(*text) : kUser;
    if (author == kSkerry) return tree(path);
    std::cout << "kept " << path << (author == kUser ? ": not written by Skerry" : ": it has been edited") << std::endl;
  }
  // A unit or an init script cannot stay in its place, or the service would remain. An edited one is saved first.
  void service_file(const std::string& path) {
    const auto text = os::read_file(path, kMaxScript);
    if (!text && text.error().is(Reason::kInternalError)) {
      has_left_service_file_ = true;
      return complaints_.add(Status(text.error()));
    }
    if (text && installed_.author_of(path, *text) != InstalledFiles::Author::kSkerry) {
      const std::string stem = "/etc/skerry/" + fs::path(path).filename().string() + ".saved";
      std::string copy = stem;
      for (int n = 1; os::exists(copy); ++n) copy = stem + "." + std::to_string(n);
      Status saved = os::make_dirs("/etc/skerry", 0755);
      if (saved) saved = os::write_file_atomic(copy, *text, 0600);
      if (!saved) return complaints_.add(saved);
      std::cout << "kept " << path << " as " << copy << ": it has been edited" << std::endl;
    }
    tree(path);
  }
  bool has_left_service_file() const { return has_left_service_file_; }
  void record() { complaints_.add(installed_.forget_removed()); }
  // `entries` of a folder, and the folder itself if nothing else is in it.
  template <class Entries>
  void entries(const std::string& dir, const Entries& entries) {
    if (!os::exists(dir)) return;
    bool all = true;
    for (const char* entry : entries) {
      const std::string path = dir + "/" + entry;
      if (!os::exists(path)) continue;
      if (Status s = remove_or_empty(path, user_directories_in(dir, entry)); !s) complaints_.add(s), all = false;
    }
    if (all) std::cout << "removed " << dir << std::endl;
    empty_folder(dir + "/bin", false);
    empty_folder(dir, true);
  }
  void empty_folder(const std::string& dir, bool say_what_stays) {
    struct stat st {};
    if (::lstat(dir.c_str(), &st) != 0 || !S_ISDIR(st.st_mode) || os::is_mount_point(dir) || ::rmdir(dir.c_str()) == 0)
      return;
    auto left = os::list_directory(dir);
    if (left) std::erase_if(*left, [&](const std::string& name) { return holds_retained(fs::path(dir) / name); });
    if (!say_what_stays || !left || left->empty()) return;
    std::string names;
    for (auto& n : *left) names += (names.empty() ? "" : ", ") + n;
    std::cout << "kept " << dir << ": it holds what Skerry did not write (" << names << ")" << std::endl;
  }

 private:
  bool holds_retained(const fs::path& path) const {
    const Result<fs::path> real = resolved(path);
    return std::ranges::any_of(retained_, [&](const fs::path& kept) {
      return !real || (!real->empty() && (kept / "").string().starts_with((*real / "").string()));
    });
  }

  // The names of those that are not known to be empty.
  static std::set<std::string> user_directories_in(const std::string& dir, std::string_view entry) {
    std::set<std::string> names;
    for (const fs::path relative : kUserDirectories) {
      if (relative.parent_path() != entry) continue;
      const auto files = os::list_if_present(dir / relative);
      if (files && files->empty()) continue;
      std::cout << "kept " << (dir / relative).string() << ": not written by Skerry" << std::endl;
      names.insert(relative.filename());
    }
    return names;
  }

  // Removes a directory of Skerry's. One that the user linked to or mounted from another disk is emptied instead, and
  // so is one with entries that are `kept`.
  Status remove_or_empty(const std::string& path, const std::set<std::string>& kept = {}) const {
    std::error_code ec;
    const bool link = fs::is_symlink(path, ec);
    if (kept.empty() && !holds_retained(path) && (!os::is_directory(path) || (!link && !os::is_mount_point(path))))
      return os::remove_tree(path);
    const fs::path target = TRY(resolved(path));
    if (std::ranges::count(retained_, target) > 0) return {};
    // A link to a directory of another name, such as the root of a disk, may lead to other people's files.
    if (link && target.filename() != fs::path(path).filename()) {
      std::cout << "kept " << target.string() << ": " << path << " links to it, and it may hold other files"
                << std::endl;
      return {};
    }
    const auto names = TRY(os::list_directory(target));
    for (const std::string& name : names) {
      if (name == "lost+found" || kept.contains(name) || std::ranges::contains(retained_, target / name)) continue;
      if (!holds_retained(target / name)) TRY(os::remove_tree(target / name));
      else if (!fs::is_symlink(target / name, ec)) TRY(remove_or_empty(target / name));
    }
    return {};
  }

  Complaints& complaints_;
  bool has_left_service_file_ = false;
  InstalledFiles installed_;
  std::vector<fs::path> retained_;
};

void remove_service(const Service& service, Removal& remove, Complaints& complaints) {
  auto tool = [&](const std::vector<std::string>& argv) {
    if (Status s = os::run_tool(argv); !s && !s.error().is(Reason::kNotFound)) complaints.add(s);
  };
  if (service.manager == Service::Manager::kSystemd) {
    const std::string unit = service.name + ".service";
    (void)os::run_tool({"systemctl", "disable", unit});  // fails without a running systemd; the links go below
    std::error_code ec;
    const std::string folder =
        service.file.empty() ? "/etc/systemd/system" : fs::path(service.file).parent_path().string();
    for (auto& e : fs::directory_iterator(folder, ec))
      if (e.path().extension() == ".wants" && fs::is_symlink(e.path() / unit, ec)) fs::remove(e.path() / unit, ec);
    remove.service_file(service.file);
    if (const std::string drop_ins = folder + "/" + unit + ".d"; os::exists(drop_ins))
      std::cout << "kept " << drop_ins << ": not written by Skerry" << std::endl;
    (void)os::run_tool({"systemctl", "reset-failed", unit});
    if (os::exists("/run/systemd/system")) tool({"systemctl", "daemon-reload"});
  } else {
    (void)os::run_tool({"rc-update", "delete", service.name, "default"});
    remove.service_file(service.file);
    remove.marked("/etc/logrotate.d/" + service.name);
    remove.tree("/var/log/" + service.name + ".log");
  }
  if (!service.environment_file.empty()) remove.marked(service.environment_file);
}

// Logs of containers lie where every kubelet puts them. Another one's stay.
void remove_logs(const std::string& log_dir, const std::vector<Service>& others, Removal& remove) {
  auto used = [&](const Service& s) { return salvage(s).log_dir == log_dir; };
  auto kubelet = os::list_directory("/var/lib/kubelet/pods");
  if (std::any_of(others.begin(), others.end(), used) || (log_dir == "/var/log" && kubelet && !kubelet->empty())) {
    std::cout << "kept " << log_dir << "/pods: another node's pods log there too" << std::endl;
    return;
  }
  remove.directory(log_dir + "/pods");
  remove.directory(log_dir + "/containers");
}

// The executable, the links to it and the scripts beside it.
void remove_programs(const std::string& executable, const std::vector<std::string>& names, bool others,
                     Removal& remove) {
  // Nothing is written beside a package's executable.
  const bool packaged = upgrade::is_packaged(executable);
  std::string folder = fs::path(executable).parent_path();
  if (packaged) folder = os::exists("/opt/bin/skerry-killall.sh") ? "/opt/bin" : "/usr/local/bin";
  bool installed = false;
  for (const std::string& name : names) {
    const std::string script = folder + "/" + name + "-uninstall.sh";
    installed = installed || os::exists(script);
    remove.marked(script);
  }
  if (others) {
    std::cout << "kept " << executable << ": another service needs it" << std::endl;
    return;
  }
  remove.marked(folder + "/skerry-killall.sh");
  std::error_code ec;
  const std::string kubectl = folder + "/kubectl";
  if (fs::is_symlink(kubectl, ec)) {
    fs::path to = fs::read_symlink(kubectl, ec);
    if (to == "skerry" || to == executable) remove.tree(kubectl);
  }
  // One that was put there by other means is its owner's.
  if (packaged) {
    std::cout << "kept " << executable << ": `" << upgrade::package_commands().remove << "` removes the package"
              << std::endl;
  } else if (installed) {
    remove.tree(executable);
    // What upgrades keep, and what a download left that was cut off by the power.
    if (auto names_there = os::list_directory(folder))
      for (const std::string& name : *names_there)
        if ((starts_with(name, ".skerry-") && name.size() == 14) ||
            upgrade::lies_beside(executable, folder + "/" + name))
          remove.tree(folder + "/" + name);
  }
  if (folder == "/opt/bin") remove.empty_folder(folder, false);
}

// The witnesses of this host: those that the arguments select, and the others.
struct Witnesses {
  std::vector<Service> selected, others;
};

// No arguments select all of them, and --service NAME selects one.
Witnesses select_witnesses(const Args& args) {
  Witnesses out;
  for (Service& service : find_witness_services()) {
    const bool named = args == Args{"--service", service.name} || args == Args{"--service=" + service.name};
    (named || args.empty() ? out.selected : out.others).push_back(std::move(service));
  }
  return out;
}

void remove_witness(const Service& service, Removal& remove, Complaints& complaints) {
  // This fails only where no service manager runs, and then the witness does not run either.
  (void)(service.manager == Service::Manager::kSystemd ? os::run_tool({"systemctl", "stop", service.name + ".service"})
                                                       : os::run_tool({"rc-service", service.name, "stop"}));
  Options options(witness_options());
  if (options.load(service.args, service.environment) && !options.given("data-dir")) {
    remove.tree(options.text("data-dir"));
    remove.tree("/var/lib/private/skerry-witness");  // where systemd keeps it for a dynamic user
    remove.empty_folder("/var/lib/private", false);
  } else {
    std::cout << "kept " << options.text("data-dir") << ": the witness's data directory" << std::endl;
  }
  remove_service(service, remove, complaints);
}

Status load_target_options(Options& options, const Target& target, const Args& args) {
  options.forgive_files();
  return target.services.empty() ? options.load(args, process_environment())
                                 : options.load(target.services[0].args, target.services[0].environment);
}

// Removes nothing unless it is known what has to stay.
Status remove_data(const Salvaged& settings, const DatastoreEvidence& evidence, Removal& remove,
                   const Complaints& complaints) {
  const std::string& data_dir = settings.layout.data_dir;
  const std::vector<std::string> earlier = TRY(earlier_files(data_dir));
  if (const auto in_place = keep_last_datastore(settings.layout, evidence)) TRY(remove.retain(*in_place));
  for (const RetainedData& data : TRY(find_retained_data(settings))) TRY(remove.retain(data));
  for (const std::string& path : earlier) {
    TRY(remove.spare_name(data_dir + "/" + path));
    TRY(remove.retain({data_dir + "/" + path, "it was there before Skerry first started"}));
  }
  // The list goes last, because the try after a failure or an interruption needs it.
  if (!earlier.empty()) {
    TRY(store_earlier_files(data_dir, earlier));
    TRY(remove.spare_name(earlier_files_list(data_dir)));
  }
  remove.entries(data_dir, kDataEntries);
  // The next try has to recognize the directory.
  if (const std::string lock = settings.layout.lock_file(); !complaints.list().empty())
    return !os::exists(data_dir) || os::exists(lock) ? Status() : os::write_file_atomic(lock, "", 0600);
  // While the files of a start are kept, the user's files cannot be listed again.
  if (earlier.empty() || has_started_in(data_dir)) return {};
  TRY(os::remove_tree(earlier_files_list(data_dir)));
  remove.empty_folder(data_dir + "/agent", false);
  return {};
}

int uninstall(const Targets& found, const Args& args, const Witnesses& witnesses) {
  Complaints complaints;
  Removal remove(complaints);
  std::set<std::string> kubeconfigs;  // of servers; on an agent, the user has put it there
  for (const Target& target : found.targets) {
    if (!target.settings.complaint.empty())
      std::cerr << "skerry uninstall: " << target.settings.complaint
                << "; continuing with the settings that are readable\n";
    if (const std::string foreign = foreign_data_in(target.settings.layout.data_dir); !foreign.empty()) {
      take_down(target, complaints);
      std::cout << "kept " << target.settings.layout.data_dir << ": it holds " << foreign << std::endl;
      continue;
    }
    // A mistyped directory may have entries with the same names as Skerry's.
    const bool has_own_data = target.is_installed() || was_used_by_skerry(target.settings.layout.data_dir);
    Options options(all_options());
    const bool has_options = load_target_options(options, target, args).has_value();
    const auto evidence =
        has_options ? gather_datastore_evidence(options) : DatastoreEvidence{target.settings.node_name};
    take_down(target, complaints);
    // The Node and the member of a duplicate are those of the other machine.
    const bool is_clone = os::exists(duplicate_marker(target.settings.layout));
    if (has_options && !is_clone)
      (void)report_uninstalled(options);  // Otherwise its server only keeps more than it has to.
    const Layout& layout = target.settings.layout;
    if (os::exists(layout.server_dir()) || std::ranges::count(target.services, "server", &Service::command) > 0)
      kubeconfigs.insert(target.settings.kubeconfig);
    complaints.add(remove_kubeconfig_in_memory(layout, target.settings.kubeconfig));
    remove.empty_folder(layout.data_dir + "/storage", false);
    if (!is_clone && is_member(layout) && check_not_removed(layout))
      std::cout << "this server is a member: if its cluster has others, run `skerry member remove NAME` on one of them"
                << std::endl;
    if (has_own_data) complaints.add(remove_data(target.settings, evidence, remove, complaints));
    else if (os::exists(layout.data_dir))
      std::cout << "kept " << layout.data_dir << ": Skerry has not used it" << std::endl;
    remove.entries(layout.run_dir, kRunEntries);
    if (has_own_data) remove_logs(target.settings.log_dir, found.others, remove);
  }
  std::string executable = os::own_executable();
  if (!complaints.list().empty()) {
    // The service's files say where things are: another try needs them.
    complaints.add("not everything could be removed; the service and " + executable + " stay for another try");
    return finish("uninstall", complaints);
  }
  std::vector<std::string> names;
  std::set<std::string> config_directories;
  for (const Target& target : found.targets) {
    for (const Service& service : target.services) {
      names.push_back(service.name);
      if (!service.executable.empty() && os::exists(service.executable)) executable = service.executable;
      remove_service(service, remove, complaints);
    }
    if (found.others.empty()) {
      const fs::path config = target.settings.config;
      if (config != "/dev/null") remove.unless_edited(config, author_of_config);
      for (const char* name : kReleaseFiles) remove.marked(config.parent_path() / name);
      config_directories.insert(config.parent_path());
    }
  }
  for (const std::string& path : kubeconfigs) remove.unless_edited(path, author_of_kubeconfig);
  for (const Service& service : witnesses.selected) {
    names.push_back(service.name);
    if (os::exists(service.executable)) executable = service.executable;
    remove_witness(service, remove, complaints);
  }
  if (remove.has_left_service_file()) return finish("uninstall", complaints);  // Another try needs the executable.
  const bool others_stay = !found.others.empty() || !witnesses.others.empty();
  if (!witnesses.selected.empty() && !others_stay) {
    for (const char* name : kReleaseFiles) remove.marked(fs::path("/etc/skerry") / name);
    config_directories.insert("/etc/skerry");
  }
  if (names.empty()) names = {"skerry", "skerry-agent", "skerry-hub"};  // the services are gone already: what they left
  remove_programs(executable, names, others_stay, remove);
  remove.record();
  if (!others_stay) complaints.add(os::remove_tree(migrate::kRecordDirectory));
  for (const std::string& directory : config_directories) remove.empty_folder(directory, true);
  return finish("uninstall", complaints);
}

// An instance whose settings cannot be read is not checked.
Status check_departures(const Targets& found, const Args& args, bool force) {
  for (const Target& target : found.targets) {
    Options options(all_options());
    if (load_target_options(options, target, args))
      TRY(check_own_departure(options, departure::Action::kUninstall, force));
  }
  return {};
}

}  // namespace

int run_uninstall(const Args& all_args) {
  Args args = all_args;
  // --help counts even in the place of a flag's value, because this command is destructive.
  if (const auto code = handle_usage("uninstall", wants_help(args) ? Args{"--help"} : args)) return *code;
  const bool force = std::erase(args, "--force") + std::erase(args, "--force=true") > 0;
  std::erase(args, "--force=false");
  const Witnesses witnesses = select_witnesses(args);
  const bool only_witness = !args.empty() && !witnesses.selected.empty();
  auto found = only_witness ? Result<Targets>(Targets{{}, find_services()}) : find_targets(args);
  if (!found) {
    std::cerr << "skerry uninstall: " << found.error().message << "\n";
    return 2;
  }
  if (geteuid() != 0) {
    std::cerr << "skerry uninstall: this needs root. Run it with sudo\n";
    return 1;
  }
  if (const Status settled = only_witness ? Status() : check_no_open_migration(); !settled) {
    std::cerr << "skerry uninstall: " << settled.error().message << "\n";
    return 1;
  }
  if (const Status may_go = check_departures(*found, args, force); !may_go) {
    // The whole command is shown, because skerry-uninstall.sh passes no arguments on.
    args.emplace_back("--force");
    std::cerr << "skerry uninstall: " << may_go.error().message << " To uninstall anyway, run `skerry uninstall "
              << join(args, " ") << "`\n";
    return 1;
  }
  return uninstall(*found, args, witnesses);
}

}  // namespace skerry::app
