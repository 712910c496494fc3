// What a member keeps about itself beside Raft's log, in member_dir(): who it is, and how far it has come. Each step of
// its life is noted before it is taken, so that a server that is killed anywhere goes on from there.
#pragma once

#include <string>

#include "kube/layout/layout.h"
#include "lib/base/result.h"
#include "store/raft/transport.h"

namespace skerry::app {

std::string member_note_file(const Layout& layout);
std::string raft_dir(const Layout& layout);

// MemberNote::about of a member that has refused to follow its leader (store/raft/divergence.h).
inline constexpr char kDiverged[] =
    "it has committed writes that the leader lacks, probably because a server was started from an old copy of its disk";

struct MemberNote {
  enum class Stage { kNone, kFounds, kJoins, kMember, kResets, kRemoved };
  Stage stage = Stage::kNone;
  raft::MemberId id = 0;
  std::string about;       // kJoins: the URL that is asked; kRemoved: why
  bool was_reset = false;  // `cluster-reset` has been given at each start since it was heeded
  bool operator==(const MemberNote&) const = default;
};
Result<MemberNote> read_member_note(const Layout& layout);  // kNone if there is none
Status write_member_note(const Layout& layout, const MemberNote& note);

// How a server is started, and what it finds.
struct MemberStart {
  std::string server;  // the setting
  bool reset = false;
  bool has_store = false;
};
// Pure: what a server that is to be a member does at this start; an Error where it must not. `id` is left as it is.
Result<MemberNote> plan_member_start(MemberNote note, const MemberStart& start, const std::string& server_dir);

// An Error that says so, and what to do, if this server was a member and is none any more.
Status check_not_removed(const Layout& layout);

// Moves Raft's folder out of the way, to "raft-old", if there is one.
Status put_log_aside(const Layout& layout);
// After the store of a server that does not run was replaced: if it is a member, it begins its next start as the only
// one of a new incarnation. Those who were members with it end when they meet it, and can join anew.
Status begin_anew(const Layout& layout);

}  // namespace skerry::app
