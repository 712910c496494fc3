// `skerry snapshot save|list|restore|delete|prune|salvage`: the state of this machine's server as files.
#include <cstdio>
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/service_settings.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/snapshot_settings.h"
#include "app/node/sealing.h"
#include "app/node/upgrading.h"
#include "control/cluster/snapshots.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr size_t kNamesShown = 20;

void print_snapshot(const backup::SnapshotFile& f) {
  const bool is_file = f.bytes > 0;
  std::printf("%-44s %-20s %-19s %7.1f MB %-6s %.8s\n", f.name.c_str(), is_file ? format_rfc3339(f.taken).c_str() : "-",
              (std::to_string(f.oldest) + "-" + std::to_string(f.revision)).c_str(), static_cast<double>(f.bytes) / 1e6,
              f.in_bucket ? "bucket" : "disk", f.cluster.c_str());
}

Status list_snapshots(const Snapshots& snapshots, backup::Bucket* bucket) {
  std::printf("%-44s %-20s %-19s %10s %-6s %s\n", "NAME", "TAKEN", "REVISIONS", "SIZE", "WHERE", "CLUSTER");
  if (const backup::SnapshotFile present = snapshots.of_store(); present.revision > 0) print_snapshot(present);
  for (const auto& f : snapshots.folder().list()) print_snapshot(f);
  std::fflush(stdout);
  if (bucket)
    for (const auto& f : TRY(backup::list_snapshots(*bucket, ""))) print_snapshot(f);
  return {};
}

Status save_snapshot_as(const Snapshots& snapshots, backup::Bucket* bucket, const std::string& kind) {
  if (kind.find('/') != std::string::npos || kind.starts_with(".") || (bucket && kind != backup::printable(kind)))
    return Error(
        Reason::kBadRequest,
        "\"" + kind + "\" is not a valid snapshot name. Use printable characters, without '/' or a leading '.'");
  const backup::SnapshotFile saved = TRY(snapshots.save(backup::kind_of_saved(kind)));
  std::cout << "saved " << saved.name << std::endl;
  if (!bucket) return {};
  if (const Status sent = backup::send_snapshot(*bucket, snapshots.folder(), saved); !sent)
    return internal_error("snapshot " + saved.name +
                          " is saved on this host, but not in the bucket: " + sent.error().message);
  std::cout << "sent to the bucket, and read back\n";
  return {};
}

Status delete_snapshot(const Snapshots& snapshots, backup::Bucket* bucket, const std::string& name) {
  if (name.find('/') != std::string::npos)
    return Error(Reason::kBadRequest, "delete takes the name of a snapshot, not a path");
  const std::string path = snapshots.folder().path_of(name), cluster = snapshots.of_store().cluster;
  bool found = os::exists(path);
  TRY(os::remove_file(path));
  if (bucket)
    for (const auto& f : TRY(backup::list_snapshots(*bucket, ""))) {
      // One that is here is not another cluster's of the same name.
      if (f.name != name || (found && f.cluster != cluster)) continue;
      TRY(bucket->remove(backup::name_in_bucket(f)));
      found = true;
    }
  if (!found) return Error(Reason::kNotFound, "there is no snapshot " + name + " (skerry snapshot list shows them)");
  std::cout << "deleted " << name << "\n";
  return {};
}

Status prune_snapshots(const Snapshots& snapshots, backup::Bucket* bucket, const Options& options, WallTime now) {
  // In k3s, --name selects the snapshots to prune, and the scheduled ones are named "etcd-snapshot".
  const std::string name = options.source("name") == "--name" ? options.text("name") : "";
  std::vector<std::string> saved_kinds{""};  // The empty one stands for the automatic snapshots.
  if (backup::kind_of_saved(name) != name) {
    saved_kinds.push_back(backup::kind_of_saved(name));  // Scripts for earlier releases rely on it.
  } else if (!name.empty() && name != "etcd-snapshot") {
    std::cerr << "Warning: nothing was pruned, because prune does not delete the snapshots that were saved as "
              << in_quotes(name) << ". Use `skerry snapshot delete` for those, or omit --name\n";
    return {};
  }
  backup::SnapshotSettings keep = TRY(snapshot_settings(options));
  const backup::SnapshotFile store = snapshots.of_store();
  const std::string& cluster = store.cluster;
  const auto revision_for = [&](const backup::SnapshotFiles& files) {  // That of an etcd is not known here.
    return store.revision > 0 ? store.revision : backup::revision_of_last_taken(files, cluster);
  };
  if (keep.here.count == 0 || cluster.empty())
    return Error(Reason::kBadRequest,
                 "nothing to prune: automatic snapshots are disabled, or no server has run here. Use `skerry snapshot "
                 "delete` instead");
  for (const std::string& saved_kind : saved_kinds) {
    keep.here.saved_kind = keep.in_bucket.saved_kind = saved_kind;
    TRY(snapshots.folder().prune(cluster, revision_for(snapshots.folder().list()), keep.here));
    if (bucket) {
      const backup::SnapshotFiles listed = TRY(backup::list_snapshots(*bucket, cluster));
      const backup::SnapshotFiles there = backup::up_to_revision(listed, revision_for(listed));
      TRY(backup::prune_bucket(*bucket, snapshots.folder(), there,
                               backup::superfluous(there, cluster, keep.in_bucket, now)));
    }
  }
  return list_snapshots(snapshots, bucket);
}

Status salvage_snapshot(const Snapshots& snapshots) {
  const auto [file, saved, key_fault] = TRY(snapshots.salvage());
  std::cout << "saved " << saved.saved.objects << " entries as " << file.name << "\n";
  if (!saved.lost.empty()) std::cout << "missing, or as they were before their last change:\n";
  for (size_t i = 0; i < saved.lost.size() && i < kNamesShown; ++i) std::cout << "  " << saved.lost[i] << "\n";
  if (saved.lost.size() > kNamesShown) std::cout << "  and " << saved.lost.size() - kNamesShown << " more\n";
  if (saved.incomplete) std::cout << "there may be more that is missing: not all names could be read\n";
  if (!key_fault.empty())
    std::cout << "it lacks keys of the cluster, so keep the server's directory and its other snapshots: " << key_fault
              << "\n";
  std::cout << "to restore it: skerry snapshot restore " << file.name << "\n";
  return {};
}

Status restore_by_command(const Snapshots& snapshots, const Options& options, const std::string& wanted) {
  const Layout layout = TRY(make_layout(options));  // a machine that never ran a server
  TRY(lock_data_dir(layout));
  TRY(check_restore_is_sealed(options));
  Snapshots::Wish wish{wanted, options.number("revision"), options.flag("new-identity")};
  wish.before_commit = TRY(prepare_upgrade_for_restore(options, layout));
  const std::string name = TRY(snapshots.restore(wish));
  std::cout << "restored " << name << (wish.revision ? " as of revision " + std::to_string(wish.revision) : "")
            << "; what it replaces stays in " << layout.server_dir() << ", named *-old. Start the server again\n";
  if (wish.new_identity)
    std::cout
        << "it is a new cluster: give it none of the old one's tokens. Nodes join with its own, from `skerry token "
           "create`\n";
  return {};
}

Status run_verb(const Options& options) {
  const auto words = options.rest();
  const std::string verb = words.empty() ? "" : words[0];
  const size_t names = words.empty() ? 0 : words.size() - 1;
  if (verb == "restore" || verb == "save") TRY(check_is_directory_of_service(options));
  SystemClock clock;
  const Snapshots snapshots(cluster_options(options), layout_of(options), clock);
  if (verb == "salvage" && names == 0) return salvage_snapshot(snapshots);
  if (verb == "restore" && (names == 1 || (names == 0 && options.number("revision") > 0)))
    return restore_by_command(snapshots, options, names == 1 ? words[1] : "");
  const auto bucket = TRY(open_bucket(options, clock));
  if ((verb == "list" || verb == "ls") && names == 0) return list_snapshots(snapshots, bucket.get());
  if (verb == "prune" && names == 0) return prune_snapshots(snapshots, bucket.get(), options, clock.now());
  if (verb == "save" && names <= 1)
    return save_snapshot_as(snapshots, bucket.get(), names == 1 ? words[1] : options.text("name"));
  if ((verb == "delete" || verb == "rm") && names > 0) {
    for (size_t i = 1; i < words.size(); ++i) TRY(delete_snapshot(snapshots, bucket.get(), words[i]));
    return {};
  }
  return wrong_arguments("snapshot", options.rest());
}

}  // namespace

std::vector<Option> snapshot_options() {
  std::vector<Option> out = all_options();
  out.push_back(
      {"name", 0, OptionType::kString, "manual", "Snapshots", "Prefix of the new snapshot's file name", "NAME"});
  out.push_back({"revision", 0, OptionType::kInt, "0", "Snapshots",
                 "Datastore revision to restore; 0 means the snapshot's latest"});
  out.push_back({"new-identity", 0, OptionType::kBool, "false", "Snapshots",
                 "Restore as a new cluster, with new CAs, tokens and keys and without the old nodes"});
  return out;
}

int run_snapshot(const Args& args) {
  return run_command({.name = "snapshot", .table = snapshot_options(), .takes_words = true, .run = run_verb}, args);
}

}  // namespace skerry::app
