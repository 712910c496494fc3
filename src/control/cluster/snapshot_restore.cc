// Snapshots: restoring one. All that can go wrong with it is tried on a copy, before anything of the server is touched.
#include <algorithm>
#include <filesystem>

#include "control/cluster/cluster_identity.h"
#include "control/cluster/cluster_keys.h"
#include "control/cluster/datastore.h"
#include "control/cluster/datastore_move.h"
#include "control/cluster/encryption_keys.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/restore_journal.h"
#include "control/cluster/restored_keys.h"
#include "control/cluster/sealed_files.h"
#include "control/cluster/secrets_encryption.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/shared_files.h"
#include "control/cluster/snapshots.h"
#include "embedded/version.h"
#include "kube/auth/pki.h"
#include "kube/auth/rotation.h"
#include "kube/auth/tokens.h"
#include "lib/archive/stream.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "store/snapshots/new_identity.h"
#include "store/snapshots/sealing.h"
#include "store/store/plain_copy.h"
#include "store/store/restore_steps.h"
#include "store/store/revision_mark.h"
#include "store/store/snapshot_edits.h"
#include "store/store/sqlite_store.h"

namespace skerry::app {
namespace {

// Holds the value of cluster-reset-restore-path once that snapshot has been restored.
constexpr const char* kResetNote = "restored";

std::string identity_in(const Files& files) { return std::string(trim(attached_text(files, backup::kIdentityFile))); }

std::string request_of(const Snapshots::Wish& wish) {
  const std::string name = wish.name.find('/') == std::string::npos ? wish.name : absolute_folder(wish.name);
  return url_encode(name) + " " + std::to_string(wish.revision) + (wish.new_identity ? " new-identity" : "") +
         (wish.for_reset ? " cluster-reset" : "");
}

// A restore erases the keys in etcd, and this server may have missed a rotation.
Status catch_up_with_etcd(const ClusterOptions& options, const Layout& layout) {
  // It may fail because of damaged CA files, which the restore replaces.
  const auto rotate_cas = [&] {
    if (const Status done = auth::carry_out_pending(layout.server_dir() + "/tls"); !done)
      LOG_WARN("snapshot", "cannot carry out the pending rotation: " << done.error().message);
  };
  TRY(check_etcd_can_be_loaded(options, layout));
  const auto etcd = TRY(reach_etcd(TRY(etcd_settings(options, layout))));
  rotate_cas();
  // An etcd that was itself restored from a backup may have retired keys.
  if (TRY(etcd->look()).revision() < TRY(store::RevisionMark::read(etcd_mark_path(layout)))) return {};
  TRY(load_keys_from_etcd(*etcd, options, layout));
  rotate_cas();
  return {};
}

void warn_about_later_snapshots(const backup::SnapshotFiles& known, const backup::SnapshotFile& chosen) {
  const backup::SnapshotFile* last = &chosen;
  for (const backup::SnapshotFile& file : known) {
    if (!file.in_bucket && file.cluster.empty() && file.taken > chosen.taken)
      LOG_WARN("snapshot", file.name << " is newer than " << chosen.name << ", but its cluster ID cannot be read");
    if (file.cluster == chosen.cluster && file.revision < chosen.revision && file.taken > last->taken) last = &file;
  }
  if (last == &chosen) return;
  LOG_WARN("snapshot", last->name << " has a later time than " << chosen.name
                                  << ", but a lower revision. If an older datastore was put back in between, restore "
                                     "that snapshot instead");
}

}  // namespace

// Its name. `known`: all that there are, as far as anybody had to ask.
Result<std::string> Snapshots::fetch(const Wish& wish, const std::string& to, backup::SnapshotFiles& known) const {
  const Result<backup::SnapshotFiles> listed = folder_.checked_list();
  if (!listed && wish.name == "latest") return listed.error();
  known = listed.value_or(backup::SnapshotFiles());
  if (wish.name.find('/') != std::string::npos) {
    if (!os::exists(wish.name)) return Error(Reason::kNotFound, "there is no snapshot " + wish.name);
    if (TRY(os::is_present(wish.name + "-wal"))) {  // A store that was set aside has its last writes there.
      TRY(store::save_snapshot(wish.name, to, {}));
      return wish.name;
    }
    TRY(archive::save_to_file(TRY(options_.snapshots.open_file(wish.name)), to));
    return wish.name;
  }
  if (wish.name.empty() && backup::choose_snapshot({of_store()}, "", wish.revision))
    if (const auto present = save("before-restore")) known.insert(known.begin(), *present);
  // A machine that has a cluster means that one, unless it names another's.
  const auto choose = [&, own = cluster()] {
    backup::SnapshotFiles among = known;
    if ((wish.name.empty() || wish.name == "latest") && backup::newest_of(known, own))
      std::erase_if(among, [&](auto& f) { return f.cluster != own; });
    return backup::choose_snapshot(among, wish.name, wish.revision);
  };
  auto chosen = choose();
  std::error_code ignored;
  if (!chosen && chosen.error().is(Reason::kNotFound) && wish.name != "latest" &&
      std::filesystem::is_regular_file(wish.name, ignored))
    return fetch({.name = "./" + wish.name}, to, known);
  // What is here is restored without the bucket, which may be away.
  const auto remote = chosen && wish.name != "latest" ? nullptr : TRY(options_.snapshots.open_bucket(clock_));
  if (remote) {
    for (backup::SnapshotFile& file : TRY(backup::list_snapshots(*remote, ""))) known.push_back(std::move(file));
    chosen = choose();
  }
  if (!chosen) return chosen.error();
  if (wish.name == "latest") warn_about_later_snapshots(known, *chosen);
  const auto source = chosen->in_bucket ? remote->get(backup::name_in_bucket(*chosen))
                                        : archive::open_source(folder_.path_of(chosen->name));
  if (const Status copied = source ? archive::save_to_file(*source, to) : source.error(); !copied)
    return Error(copied.error().reason, chosen->name + ": " + copied.error().message);
  return chosen->name;
}

// Changes the draft; the files that go with it from now on.
Result<Files> Snapshots::renew_identity(const Layout& work, const std::string& draft, const Files& old) const {
  for (const auto& [setting, source] : {std::pair("token", &options_.token), {"agent-token", &options_.agent_token}}) {
    const std::string secret = given_secret_of(*source) + "\n";
    const bool stays = !source->from_flag;
    if (stays && (secret == attached_text(old, "token") || secret == attached_text(old, "server-token")))
      return Error(
          Reason::kBadRequest,
          std::string(setting) +
              ": this is the old cluster's token, so its machines could join the new cluster. Remove the setting");
  }
  SystemRandom random;
  Files files;
  if (const std::string keys = attached_text(old, kKeysFile); !keys.empty()) {
    std::vector<crypt::Rule> rules = TRY(crypt::Keyring::parse(keys)).rules();
    // At its start the server writes all anew with that key.
    for (crypt::Rule& rule : rules)
      for (int changes = !is_enabled(rule) ? 0 : next_key(rule) ? 2 : 1; changes > 0; --changes)  // past a prepared one
        rule = TRY(change_keys("rotate-keys", rule, false, random));
    files.push_back({kKeysFile, 0600, crypt::Keyring(std::move(rules)).text()});
    TRY(os::write_file_atomic(encryption_file(work), files[0].content, 0600));
  }
  const std::string identity = random.uuid();
  {
    const auto cipher = TRY(SecretsEncryption::open(options_, work, random));
    if (files.empty() && os::exists(encryption_file(work)))  // the settings want encryption from now on
      files.push_back({kKeysFile, 0600, os::read_file(encryption_file(work)).value_or("")});
    store::SqliteOptions settings;
    settings.path = state_file(work);
    settings.cipher = cipher.get();
    TRY(os::rename_file(draft, settings.path));
    const auto copy = TRY(store::open_sqlite_store(settings, clock_));
    const std::string site_key = os::read_checked(layout_.server_dir() + "/site/key").value_or("");
    TRY(backup::give_new_identity(*copy, identity, {site_key, attached_text(old, "site/key")}));
    TRY(copy->snapshot(draft));
  }
  auth::PkiOptions pki;
  pki.dir = work.server_dir() + "/tls";
  pki.earliest = parse_rfc3339(embedded::kCommitDate).value_or(WallTime());
  (void)TRY(auth::Pki::open(pki, clock_));
  TRY(write_identity(pki.dir, identity));
  for (const std::string& name : TRY(os::list_directory(pki.dir))) {
    if (name.starts_with('.')) continue;  // twins
    std::string content = TRY(os::read_file(pki.dir + "/" + name));
    files.push_back({"tls/" + name, 0600, std::move(content)});
  }
  // The Services keep their addresses, so the ranges stay.
  if (std::string ranges = attached_text(old, kChosenRangesFile); !ranges.empty())
    files.push_back({kChosenRangesFile, 0600, std::move(ranges)});
  const std::string secret = TRY(auth::load_or_create_secret(work.token_file(), "", random));
  files.push_back({"token", 0600, secret + "\n"});
  return files;
}

Result<RestoreJournal> Snapshots::prepare_and_commit(const Wish& wish, bool replace_keys) const {
  Layout work;
  work.data_dir = restore_work_dir(layout_);
  // The directory itself stays: it keeps a server without a store from starting as a new cluster.
  TRY(os::make_dirs(work.data_dir, 0700));
  TRY(os::sync_directory(layout_.server_dir()));
  for (const std::string& name : TRY(os::list_directory(work.data_dir)))
    TRY(os::remove_tree(work.data_dir + "/" + name));

  const std::string draft = restore_draft_file(layout_);
  backup::SnapshotFiles known;
  RestoreJournal journal{.request = request_of(wish),
                         .into_etcd = TRY(checked_store_kind(options_, layout_)) == StoreKind::kEtcd};
  journal.snapshot = TRY(fetch(wish, draft, known));
  if (const auto checked = store::check_snapshot(draft); !checked)
    return internal_error(journal.snapshot + " cannot be restored: " + checked.error().message);
  Files attached = TRY(store::attached_files(draft));
  if (wish.revision != 0) TRY(store::rewind_snapshot(draft, wish.revision));
  // Newer snapshots stay newer than this one, and older than what follows.
  const backup::SnapshotFile* newest = backup::newest_of(known, identity_in(attached));
  journal.revision = newest ? newest->revision : 0;
  if (wish.new_identity) {
    TRY(os::make_dirs(work.server_dir(), 0700));
    attached = TRY(renew_identity(work, draft, TRY(decrypt_attached(options_, layout_, std::move(attached)))));
  }
  if (journal.into_etcd && has_cluster_keys(layout_)) TRY(catch_up_with_etcd(options_, layout_));
  RestoredKeys keys = TRY(choose_restored_keys(options_, layout_, draft, attached, replace_keys));
  journal.replaces_keys = keys.replaces_all;
  if (wish.for_reset) keys.files.push_back({kResetNote, 0600, wish.name});

  if (journal.into_etcd) {
    TRY(check_etcd_can_be_loaded(options_, layout_));
  } else {
    TRY(read_member_note(layout_));  // it is rewritten after the commit
    TRY(store::prepare_restore(draft, state_file(layout_), journal.revision));
    journal.revision = TRY(store::last_revision_given(draft));
  }
  if (wish.before_commit) TRY(wish.before_commit());
  TRY(commit_restore(layout_, keys.files, journal));
  return journal;
}

Result<std::string> Snapshots::restore(const Wish& wish) const {
  TRY(check_not_moving(layout_));
  auto earlier = TRY(read_restore_journal(layout_));
  if (earlier && earlier->failure.empty()) {
    const Status finished = finish_restore(options_, layout_, *earlier);
    if (finished && earlier->request == request_of(wish)) return earlier->snapshot;
    earlier = TRY(read_restore_journal(layout_));
    if (!finished && (!earlier || earlier->failure.empty())) return finished.error();
  }
  const bool was_interrupted = os::exists(restore_work_dir(layout_));
  if (!earlier) restore_missing_tokens(layout_);
  const auto journal = prepare_and_commit(wish, earlier && earlier->replaces_keys);
  if (!journal) {
    // The journal may be in place although writing it has failed.
    const auto committed = read_restore_journal(layout_);
    if (committed && (!*committed || !(*committed)->failure.empty())) {
      (void)os::remove_tree(restore_work_dir(layout_));
      if (was_interrupted) (void)os::make_dirs(restore_work_dir(layout_), 0700);
    }
    return journal.error();
  }
  TRY(finish_restore(options_, layout_, *journal));
  return journal->snapshot;
}

Status restore_for_reset(const ClusterOptions& options, const Layout& layout,
                         const std::function<Status()>& before_commit) {
  const std::string wanted = options.cluster_reset_restore_path, note = layout.server_dir() + "/" + kResetNote;
  if (wanted.empty()) {
    // The node runs its pods even if this fails; the control plane tries again and reports why.
    return recover_from_restore(options, layout) ? os::remove_file(note) : Status();
  }
  if (!options.cluster_reset) return Error(Reason::kBadRequest, "cluster-reset-restore-path: requires cluster-reset");
  if (check_not_restoring(layout) && os::read_file(note, 8192).value_or("") == wanted)
    return Error(Reason::kBadRequest, wanted + " has been restored already: start without cluster-reset and its path");
  const SystemClock clock;
  const std::string name = TRY(
      Snapshots(options, layout, clock).restore({.name = wanted, .for_reset = true, .before_commit = before_commit}));
  LOG_INFO("server", "restored " << name << ". Start again without cluster-reset; other servers must join again");
  return {};
}

}  // namespace skerry::app
