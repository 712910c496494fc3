#include "control/cluster/datastore_move.h"

#include "control/cluster/cluster_identity.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/member_start.h"
#include "control/cluster/restore_journal.h"
#include "control/cluster/secrets_encryption.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "store/store/revision_mark.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store.h"

namespace skerry::app {
namespace {

std::string move_note_file(const Layout& layout) { return layout.server_dir() + "/moving.json"; }

class Move {
 public:
  Move(const DatastoreParts& parts, std::string to) : parts_(parts), layout_(parts.layout), to_(std::move(to)) {}

  Status run() {
    TRY(check_not_restoring(layout_));
    if (cluster_.empty()) return Error(Reason::kNotFound, "no server has run in " + layout_.data_dir);
    if (to_ != "sqlite" && to_ != "raft") {
      if (to_.find("://") == to_.npos)
        return Error(Reason::kBadRequest, "--to: must be sqlite, raft, or the URL of an etcd");
      settings_ = TRY(given_etcd_settings(parts_.options, to_));
      target_ = TRY(reach_etcd(settings_));
    }
    if (const auto note = os::read_file(move_note_file(layout_)); note || !note.error().is(Reason::kNotFound))
      step_ = json::str(TRY(json::parse_json(TRY(Result<std::string>(note)))), "step");
    // From then on other servers may have written there: that move is completed, whatever is asked for now.
    if (step_ == "opens") {
      TRY(open_target());
      if (kept_etcd_settings(layout_).value_or(Json()) == settings_) return {};
    }
    if (step_.empty() && !os::exists(etcd_settings_file(layout_)) && to_ == (is_member(layout_) ? "raft" : "sqlite"))
      return Error(Reason::kBadRequest, "this server already uses that datastore");
    if (target_) TRY(check_target());
    if (step_ != "fills") {
      TRY(os::exists(etcd_settings_file(layout_)) ? copy_from_etcd() : copy_from_disk());
      TRY(reach("fills"));
    }
    const store::SnapshotInfo copied = TRY(store::check_snapshot(copy_));
    TRY(clear());
    return target_ ? fill_etcd() : fill_disk(copied);
  }

 private:
  Status reach(const std::string& step) {
    step_ = step;
    if (!step.empty()) return os::write_file_atomic(move_note_file(layout_), R"({"step":")" + step + "\"}\n", 0600);
    TRY(os::remove_file(move_note_file(layout_)));
    return os::sync_directory(layout_.server_dir());
  }

  // What this cluster has left behind there, or begun, may be replaced.
  Status check_target() {
    const etcd::Look look = TRY(target_->look());
    if (look.state.id.empty()) return target_->check_vacant();
    if (look.state.closed.starts_with("cluster " + cluster_)) return {};
    return Error(Reason::kConflict, "the target etcd already has a cluster under " + target_->names.all +
                                        ": choose another --datastore-prefix");
  }

  Status copy_from_etcd() {
    const auto source = TRY(reach_etcd(TRY(kept_etcd_settings(layout_))));
    const etcd::Look look = TRY(source->look());
    const std::string why = "cluster " + cluster_ + " has moved to " + to_ +
                            ". Take the settings datastore-... away, or name the new place; further servers join anew";
    const bool resumes = !step_.empty() && look.state.closed.starts_with("cluster " + cluster_ + " has moved");
    if (!look.state.closed.empty() && !resumes)
      return Error(Reason::kConflict, "the store in etcd is closed: " + look.state.closed);
    if (look.state.id.empty() || look.revision() < TRY(store::RevisionMark::read(etcd_mark_path(layout_))))
      return Error(Reason::kGone,
                   "etcd has lost acknowledged writes: start the server and follow the advice in its log");
    TRY(reach("shuts"));
    if (Status shut = source->set_closed(why); !shut) {
      if (shut.error().is(Reason::kConflict) && !resumes) TRY(reach(""));
      return shut;
    }
    TRY(load_keys_from_etcd(*source, parts_.options, layout_));
    TRY(source->save(copy_, {}));
    return {};
  }

  // Opened as a server does, so that nothing is taken along that lacks what was acknowledged.
  Status copy_from_disk() {
    if (!os::exists(state_file(layout_))) return Error(Reason::kNotFound, "there is no store " + state_file(layout_));
    const auto cipher = TRY(SecretsEncryption::open(parts_.options, layout_, parts_.random));
    store::SqliteOptions file;
    file.path = state_file(layout_);
    file.cipher = cipher.get();
    const MemberNote note = TRY(read_member_note(layout_));
    if (note.stage == MemberNote::Stage::kNone || note.stage == MemberNote::Stage::kFounds)
      return TRY(store::open_sqlite_store(file, parts_.clock))->snapshot(copy_);
    if (note.stage != MemberNote::Stage::kMember)
      return Error(Reason::kConflict,
                   "this server is not a working cluster member: start it and see its log for the cause");
    const OpenMember member = TRY(open_member(parts_, file));
    const raft::Members members = member.store->node().members();
    if (members.size() != 1 || members[0].id != note.id)
      return Error(Reason::kConflict,
                   "the cluster has other members, which could continue to write. Start this server and remove them "
                   "with `skerry member remove`; they can join again after the move");
    Status current = member.store->barrier();
    for (int attempt = 0; !current && attempt < 30; ++attempt) {
      sleep_for(seconds(1));
      current = member.store->barrier();
    }
    TRY(current);
    TRY(member.store->flush());
    return member.store->snapshot(copy_);
  }

  // The old store, and what an earlier attempt has made of the new one.
  Status clear() {
    for (const char* suffix : {"", "-journal", "-wal", "-shm"}) TRY(os::remove_file(state_file(layout_) + suffix));
    for (const std::string& path : {state_file(layout_) + "-reserve", member_dir(layout_), etcd_settings_file(layout_)})
      TRY(os::remove_tree(path));
    TRY(store::RevisionMark::remove(state_file(layout_)));
    return store::RevisionMark::remove(etcd_mark_path(layout_));
  }

  Status fill_disk(const store::SnapshotInfo& copied) {
    TRY(store::restore_snapshot(copy_, state_file(layout_)));
    if (TRY(store::check_snapshot(state_file(layout_))).objects != copied.objects)
      return internal_error(state_file(layout_) + " does not have all objects of " + copy_);
    if (to_ == "raft") TRY(write_member_note(layout_, {MemberNote::Stage::kFounds, raft::new_id(), "", false}));
    return reach("");
  }

  Status fill_etcd() {
    TRY(target_->load(copy_, 0, "cluster " + cluster_ + " was being moved here: run `skerry datastore move` again"));
    TRY(keep_etcd_settings(layout_, settings_));
    TRY(reach("opens"));
    return open_target();
  }

  Status open_target() {
    TRY(TRY(reach_etcd(TRY(kept_etcd_settings(layout_))))->set_closed(""));
    return reach("");
  }

  const DatastoreParts& parts_;
  const Layout& layout_;
  const std::string to_;
  const std::string cluster_ = read_identity(layout_.server_dir() + "/tls", "").certificates;
  const std::string copy_ = layout_.server_dir() + "/before-move.db";
  std::string step_;  // "", "shuts", "fills": the copy is all there is, "opens"
  Json settings_;
  std::unique_ptr<etcd::Keyspace> target_;
};

}  // namespace

Status check_not_moving(const Layout& layout) {
  if (!TRY(os::is_present(move_note_file(layout)))) return {};
  return Error(Reason::kConflict, "a move to another store is unfinished: run `skerry datastore move` again");
}

Status move_datastore(const DatastoreParts& parts, const std::string& to) { return Move(parts, to).run(); }

}  // namespace skerry::app
