#include "app/commands/last_datastore.h"

#include <algorithm>

#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "control/cluster/datastore.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/member_files.h"
#include "kube/departure/datastore.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/set_aside.h"
#include "store/raft/log_files.h"
#include "store/store/plain_copy.h"

namespace skerry::app {
namespace {

constexpr seconds kUninstallReportTimeout{3};

bool may_have_other_servers(const Layout& layout) {
  const auto entries = raft::LogFiles(raft_dir(layout), 0).load();
  return !entries || std::ranges::any_of(entries->members(), [&](const raft::Member& member) {
    return member.id != entries->head().id && member.kind != raft::Kind::kWitness;
  });
}

bool may_have_agents_or_sites(const Layout& layout, const DatastoreEvidence& evidence) {
  const std::string prefix = "/registry/nodes/";
  bool found = false;
  const Status read = store::read_store(state_file(layout), [&](std::string_view key, int64_t, std::string_view value) {
    if (key.starts_with(prefix) && key != prefix + evidence.node_name)
      found |= departure::is_installed_agent(json::parse_json(value).value_or(Json()));
    found |= key.starts_with("/registry/sites.skerry.io/");
    return Status();
  });
  return found || !read;
}

bool is_last_datastore(const Layout& layout, const DatastoreEvidence& evidence) {
  if (!os::is_present(state_file(layout)).value_or(true) || os::exists(etcd_settings_file(layout))) return false;
  const Result<MemberNote> read = read_member_note(layout);
  if (!read && read.error().is(Reason::kInternalError)) return true;
  if (!read || read->stage != MemberNote::Stage::kNone) {
    const MemberNote note = read.value_or(MemberNote());
    if (note.stage == MemberNote::Stage::kRemoved) return note.about == kDiverged;
    if (may_have_other_servers(layout)) return !evidence.has_current_peer;
  }
  return may_have_agents_or_sites(layout, evidence);
}

}  // namespace

std::optional<RetainedData> keep_last_datastore(const Layout& layout, const DatastoreEvidence& evidence) {
  if (!is_last_datastore(layout, evidence)) return std::nullopt;
  const std::string directory = layout.server_dir(), aside = layout.data_dir + "/" + kUninstalledServer;
  std::error_code ec;
  if (std::filesystem::is_symlink(directory, ec) || !os::set_aside(aside) || !os::rename_file(directory, aside))
    return RetainedData{directory, std::string(kLastDatastore) + ". A new installation continues with them"};
  // A new installation uses the user's files. If a copy fails, the original is still there.
  for (const char* name : {"/manifests", "/static"})
    if (const auto files = os::list_directory(aside + name); files && !files->empty() && os::make_dirs(directory, 0700))
      std::filesystem::copy(aside + name, directory + name,
                            std::filesystem::copy_options::recursive | std::filesystem::copy_options::copy_symlinks,
                            ec);
  return std::nullopt;
}

Status report_uninstalled(const Options& options) {
  const Layout layout = layout_of(options);
  if (os::exists(state_file(layout))) return {};
  client::RemoteOptions remote = TRY(way_to_server(options, layout, "agent"));
  remote.timeout = kUninstallReportTimeout;
  const SystemClock clock;
  client::RemoteClient server(remote, clock);
  const api::ObjectPtr node = TRY(server.get(api::kNodes, "", node_name(options)));
  TRY(server.patch(api::kNodes, "", node->meta().name, api::PatchType::kMerge,
                   departure::uninstalled_patch(node->json())));
  return {};
}

}  // namespace skerry::app
