// `skerry datastore status|move`: where this machine's server keeps its cluster.
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "control/cluster/datastore_move.h"
#include "control/cluster/etcd_datastore.h"
#include "lib/os/files.h"
#include "store/store/revision_mark.h"

namespace skerry::app {
namespace {

void print_fact(const char* name, const std::string& text) { std::printf("%-10s %s\n", name, text.c_str()); }

Status show_datastore(const Options& options, const Layout& layout) {
  TRY(check_not_moving(layout));
  if (const StoreKind kind = store_kind(cluster_options(options), layout); kind != StoreKind::kEtcd) {
    if (!os::exists(state_file(layout)))
      return Error(Reason::kNotFound,
                   "there is no datastore " + state_file(layout) + ". Run this as root on a server, or set --data-dir");
    print_fact("store:", is_member(layout) ? "raft (skerry member list)" : "sqlite");
    print_fact("file:", state_file(layout));
    if (const int64_t last = TRY(store::RevisionMark::read(state_file(layout))))
      print_fact("revision:", std::to_string(last));
    return {};
  }
  const Json settings = TRY(etcd_settings(cluster_options(options), layout));
  const auto keys = TRY(reach_etcd(settings));
  print_fact("store:", "etcd");
  print_fact("endpoint:", json::str(settings, "datastore-endpoint"));
  print_fact("prefix:", keys->names.all);
  std::fflush(stdout);
  const etcd::Look look = TRY(keys->look());
  print_fact("revision:", look.state.id.empty() ? "none, it has no store" : std::to_string(look.revision()));
  if (!look.state.closed.empty()) print_fact("closed:", look.state.closed);
  const std::string compaction = json::str(settings, "datastore-compaction");
  const bool compacts = compaction == "always" || (compaction != "never" && !keys->is_shared());
  print_fact("history:", compacts ? "compacted by Skerry" : "not compacted by Skerry: somebody else has to");
  for (const etcd::Entry& server : look.servers)
    print_fact("server:",
               server.key + " " + server.value + (look.leader.starts_with(server.key + " ") ? " leader" : ""));
  return {};
}

Status execute_datastore(const Options& options) {
  const std::string verb = options.rest().size() == 1 ? options.rest()[0] : "", to = options.text("to");
  const Layout layout = layout_of(options);
  if (verb == "status" && to.empty()) return show_datastore(options, layout);
  if (verb != "move" || to.empty()) return wrong_arguments("datastore", options.rest());
  if (Status locked = lock_data_dir(layout); !locked)
    return Error(locked.error().reason, locked.error().message + ". Stop the server before you move its datastore");
  SystemClock clock;
  SystemRandom random;
  TRY(move_datastore({cluster_options(options), layout, "127.0.0.1", clock, random}, to));
  std::printf("moved to %s; the previous datastore is saved as %s/before-move.db.\nStart the server, %s.\n", to.c_str(),
              layout.server_dir().c_str(),
              to == "sqlite" ? "without the settings datastore-endpoint, cluster-init and server"
              : to == "raft" ? "without the setting datastore-endpoint"
                             : "which will use that etcd");
  return {};
}

}  // namespace

std::vector<Option> datastore_options() {
  std::vector<Option> table = all_options();
  table.push_back({"to", 0, OptionType::kString, "", "General",
                   "Datastore to move to: sqlite, raft or the URL of an etcd", "STORE"});
  return table;
}

int run_datastore(const Args& args) {
  return run_command({.name = "datastore", .table = datastore_options(), .takes_words = true, .run = execute_datastore},
                     args);
}

}  // namespace skerry::app
