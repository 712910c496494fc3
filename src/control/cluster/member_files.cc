#include "control/cluster/member_files.h"

#include <algorithm>

#include "control/cluster/datastore.h"
#include "lib/json/json.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/set_aside.h"
#include "store/raft_transport/credentials.h"

namespace skerry::app {
namespace {

constexpr std::string_view kStageNames[] = {"", "founds", "joins", "member", "resets", "removed"};

}  // namespace

std::string member_note_file(const Layout& layout) { return member_dir(layout) + "/member.json"; }
std::string raft_dir(const Layout& layout) { return member_dir(layout) + "/raft"; }

Result<MemberNote> read_member_note(const Layout& layout) {
  MemberNote note;
  if (!TRY(os::is_present(member_note_file(layout)))) return note;
  const Json kept = json::parse_json(TRY(os::read_checked(member_note_file(layout), 1 << 16))).value_or(Json());
  const auto* stage = std::find(kStageNames + 1, std::end(kStageNames), json::str(kept, "stage"));
  note.id = peers::parse_id(json::str(kept, "id"));
  if (stage == std::end(kStageNames) || note.id == 0)
    return Error(Reason::kConflict, member_note_file(layout) + " is damaged, or was written by a later version");
  note.stage = static_cast<MemberNote::Stage>(stage - kStageNames);
  note.about = json::str(kept, "about");
  note.was_reset = json::boolean(kept, "wasReset");
  return note;
}

Status write_member_note(const Layout& layout, const MemberNote& note) {
  Json kept;
  kept["stage"] = std::string(kStageNames[static_cast<size_t>(note.stage)]);
  kept["id"] = peers::id_text(note.id);
  kept["about"] = note.about;
  kept["wasReset"] = note.was_reset;
  TRY(os::make_dirs(member_dir(layout), 0700));
  TRY(os::write_checked(member_note_file(layout), json::dump(kept) + "\n", 0600));
  return os::sync_directory(layout.server_dir());
}

Result<MemberNote> plan_member_start(MemberNote note, const MemberStart& start, const std::string& server_dir) {
  using enum MemberNote::Stage;
  const bool resets = start.reset && !note.was_reset;
  note.was_reset = start.reset;
  const std::string anew = "move " + server_dir + " away, and start it with --server URL --token TOKEN";
  switch (note.stage) {
    case kNone:
      if (!start.server.empty() && start.has_store)
        return Error(Reason::kConflict, "this server has a cluster of its own, which joining " + start.server +
                                            " would overwrite. To keep it, start without --server; to discard it, " +
                                            anew);
      if (start.server.empty() && resets && !start.has_store)
        return Error(Reason::kConflict, "cluster-reset: there is no cluster in " + server_dir);
      note.stage = start.server.empty() ? kFounds : kJoins;
      note.about = start.server;
      break;
    case kJoins:
      if (resets)
        return Error(Reason::kConflict, "cluster-reset: this server has not received the cluster's objects yet");
      if (!start.server.empty()) note.about = start.server;
      break;
    case kRemoved:
      if (!resets)
        return Error(
            Reason::kConflict,
            "this server is no longer a member of its cluster (" + note.about +
                "). It keeps its data, which may include writes that the cluster lacks. " +
                (note.about == kDiverged ? "To make that the data of the whole cluster, start it with --cluster-reset. "
                                         : "") +
                "To join again, " + anew);
      [[fallthrough]];
    case kMember:
      if (resets) note.stage = kResets;
      break;
    case kFounds:
    case kResets:
      break;
  }
  return note;
}

Status check_not_removed(const Layout& layout) {
  TRY(plan_member_start(TRY(read_member_note(layout)), {}, layout.server_dir()));
  return {};
}

Status put_log_aside(const Layout& layout) {
  if (!TRY(os::is_present(raft_dir(layout)))) return {};
  TRY(os::set_aside(raft_dir(layout)));
  return os::sync_directory(member_dir(layout));
}

Status begin_anew(const Layout& layout) {
  MemberNote note = TRY(read_member_note(layout));
  if (note.stage == MemberNote::Stage::kNone) return {};
  note.stage = MemberNote::Stage::kFounds;
  note.about.clear();
  return write_member_note(layout, note);
}

}  // namespace skerry::app
