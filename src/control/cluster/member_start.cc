#include "control/cluster/member_start.h"

#include "control/cluster/member_files.h"
#include "control/cluster/restored_volumes.h"
#include "control/cluster/secrets_encryption.h"
#include "control/cluster/shared_files.h"
#include "embedded/version.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/signals.h"
#include "lib/os/sysinfo.h"
#include "store/raft_transport/wire.h"
#include "store/store/revision_mark.h"
#include "store/store/snapshots.h"

namespace skerry::app {
namespace {

using MemberStage = MemberNote::Stage;

constexpr std::chrono::seconds kToHearFromLeader{60};
constexpr milliseconds kToHearAnybody{3000}, kToElect{8000};

std::string peer_authority_path(const Layout& layout) { return layout.server_dir() + "/tls/peer-ca"; }

Error unusable_log(const std::string& cause) {
  return {Reason::kConflict, "cluster-reset: " + cause +
                                 ". If the other servers work, join them again instead: a reset stops them. To "
                                 "continue without the writes that are only in the Raft log, add --accept-data-loss"};
}

class MemberOpening {
 public:
  MemberOpening(const DatastoreParts& parts, const store::SqliteOptions& file, MemberNote note, raft::Member self)
      : parts_(parts), note_(std::move(note)), self_(std::move(self)) {
    self_.id = note_.id;
    options_.store = file;
    options_.replaced_store = file.path + "-replaced";
    options_.records_epochs = true;
    options_.raft.dir = raft_dir(parts.layout);
    options_.raft.address = self_.address;
  }

  Result<OpenMember> open() {
    if (note_.stage == MemberStage::kResets) {
      if (std::optional<OpenMember> as_before = TRY(open_beside_majority())) {
        LOG_WARN("server",
                 "cluster-reset is ignored because the cluster has a majority. To remove a member, run `skerry member "
                 "remove`");
        TRY(reach(MemberStage::kMember));
        return std::move(*as_before);
      }
      TRY(reset());
    }
    os::Fd listener = TRY(listen());  // before anybody is told of it
    if (note_.stage == MemberStage::kFounds) TRY(found());
    if (note_.stage == MemberStage::kJoins && !raft::read_identity(options_.raft.dir)) TRY(ask_for_a_place());
    auto opened = open_with(std::move(listener));
    if (!opened)
      return Error(Reason::kConflict,
                   opened.error().message + ". If the other servers work, move " + parts_.layout.server_dir() +
                       " away and join them again; otherwise see --cluster-reset and `skerry snapshot list`");
    if (note_.stage == MemberStage::kJoins) TRY(catch_up(*opened->store));
    return opened;
  }

 private:
  Status reach(MemberStage stage) {
    note_.stage = stage;
    note_.about.clear();
    return write_member_note(parts_.layout, note_);
  }

  Result<os::Fd> listen() const {
    const auto port = parts_.options.peer_port;
    if (parts_.options.bind_address_given) return peers::listen_for_peers(parts_.options.bind_address, port);
    auto both = peers::listen_for_peers("::", port);
    return both ? std::move(both) : peers::listen_for_peers("0.0.0.0", port);
  }

  Result<OpenMember> open_with(os::Fd listener) const {
    const raft::Identity identity = TRY(raft::read_identity(options_.raft.dir));
    auth::KeyPair pair;
    pair.cert_pem = TRY(auth::read_secret_file(peer_authority_path(parts_.layout) + ".crt"));
    pair.key_pem = TRY(auth::read_secret_file(peer_authority_path(parts_.layout) + ".key"));
    const auth::Authority authority = TRY(auth::Authority::from_pem(std::move(pair)));
    peers::TlsTransport::Options own;
    own.credentials = TRY(peers::issue_credentials(authority, {identity.cluster, identity.id}));
    own.address = self_.address;
    own.machine = os::running_machine_id();
    OpenMember member;
    member.transport = TRY(peers::TlsTransport::start(std::move(listener), std::move(own), parts_.clock));
    member.store = TRY(replica::open_replicated_store(options_, *member.transport, parts_.clock));
    return member;
  }

  // Nothing if there is no majority, or if this server cannot be a member any more.
  Result<std::optional<OpenMember>> open_beside_majority() const {
    TRY(store::RevisionMark::read(options_.store.path));  // The reset would fail on it after dropping the members.
    auto member = open_with(TRY(listen()));
    if (!member) member = open_with(TRY(listen()));  // One failure must not lead to a reset.
    if (!member || note_.about == kDiverged || !finds_majority(*member)) return std::optional<OpenMember>();
    return std::optional(std::move(*member));
  }

  Status found() {
    TRY(os::make_dirs(parts_.layout.server_dir() + "/tls", 0700));
    TRY(auth::Authority::load_or_create(peer_authority_path(parts_.layout), "skerry-peer-ca"));
    TRY(put_log_aside(parts_.layout));
    self_.kind = raft::Kind::kVoter;
    TRY(replica::found_cluster(options_, self_, parts_.clock));
    LOG_INFO("server", "this server is the only member of its cluster; others join with `skerry token server`");
    return reach(MemberStage::kMember);
  }

  Status ask_for_a_place() {
    Json member;
    member["id"] = peers::id_text(self_.id);
    member["name"] = self_.name;
    member["address"] = self_.address;
    member["details"] = self_.details;
    const uint64_t cluster = peers::parse_id(json::str(TRY(ask_to_join(parts_, note_.about, member)), "cluster"));
    if (cluster == 0) return Error(Reason::kConflict, "the join response of " + note_.about + " has no cluster ID");
    return raft::prepare_to_join(options_.raft.dir, {self_.id, cluster});
  }

  // Waits for as long as there is a leader.
  bool becomes_current(replica::ReplicatedStore& store) const {
    bool done = false;
    os::wait_interruptibly([&] {
      for (MonoTime heard = parts_.clock.mono(); parts_.clock.mono() - heard < kToHearFromLeader;) {
        // A barrier blocks for seconds, and on a slow link the leader is known only for a moment after each message.
        if (store.node().leadership().leader != 0) {
          if (done = store.barrier().has_value(); done) return;
          heard = parts_.clock.mono();
        }
        sleep_for(milliseconds(20));
      }
    });
    return done;
  }

  Status catch_up(replica::ReplicatedStore& store) {
    LOG_INFO("server", "joining: waiting for the cluster's objects at " << self_.address);
    if (!becomes_current(store))
      return Error(Reason::kServiceUnavailable,
                   "joining: no contact with the cluster's leader. The servers must reach each other on their "
                   "peer-port, this one at " +
                       self_.address + ". If `skerry member list` on another server does not show this one, move " +
                       parts_.layout.server_dir() + " away and join again");
    LOG_INFO("server", "joined " << note_.about << " as " << self_.name);
    return reach(MemberStage::kMember);
  }

  // A reset beside a majority would end a cluster that works, and lose what this one has not heard of.
  bool finds_majority(const OpenMember& member) const {
    raft::Node& node = member.store->node();
    const MonoTime begun = parts_.clock.mono();
    while (node.members().size() > 1) {
      if (node.leadership().leader != 0) {
        LOG_INFO("server", "cluster-reset: the cluster has a leader; waiting for its latest writes");
        return becomes_current(*member.store);
      }
      const bool alone = member.transport->report().heard.empty();
      if (parts_.clock.mono() - begun > (alone ? kToHearAnybody : kToElect)) break;
      sleep_for(milliseconds(20));
    }
    return false;
  }

  // All that the log holds goes into the store: the lost majority may have acknowledged it.
  Status apply_whole_log() {
    TRY(raft::reset_to_lone_member(options_.raft.dir, self_));
    const OpenMember alone = TRY(open_with(TRY(peers::listen_for_peers("127.0.0.1", 0))));
    Status done = alone.store->barrier();
    for (int attempt = 0; !done && attempt < 30; ++attempt) {
      sleep_for(std::chrono::seconds(1));
      done = alone.store->barrier();
    }
    return done;
  }

  // Revisions jump, as after a restore: the others may have given out some that this one has never heard of.
  Status reset() {
    if (const auto intact = store::check_snapshot(options_.store.path); !intact)
      return Error(Reason::kConflict, "cluster-reset: this server's store is unusable (" + intact.error().message +
                                          "). Reset another server, or run `skerry snapshot restore latest`");
    TRY(note_lost_writes(parts_.layout));
    if (TRY(os::is_present(options_.raft.dir)))
      if (Status applied = apply_whole_log(); !applied && !options_.store.accept_loss)
        return unusable_log(applied.error().message);
    TRY(put_log_aside(parts_.layout));
    const std::string copy = member_dir(parts_.layout) + "/reset.db";
    TRY(os::remove_file(copy));
    TRY(store::save_snapshot(options_.store.path, copy, {}));
    TRY(store::restore_snapshot(copy, options_.store.path));
    TRY(os::remove_file(copy));
    LOG_WARN("server",
             "cluster-reset: all other members are removed. To join one again, move its server directory away, which "
             "keeps any writes that only it has. This server's previous data stays in "
                 << options_.store.path << "-old and " << options_.raft.dir << "-old");
    return reach(MemberStage::kFounds);
  }

  const DatastoreParts& parts_;
  MemberNote note_;
  raft::Member self_;
  replica::Options options_;
};

}  // namespace

Result<raft::Member> own_member(const ClusterOptions& options, const Layout& layout, const std::string& node_ip) {
  std::string addresses = options.advertise_address;
  if (const auto bound = IpAddress::parse(options.bind_address);
      addresses.empty() && bound && bound->str() != "0.0.0.0" && bound->str() != "::")
    addresses = bound->str();
  if (addresses.empty()) addresses = node_ip;
  const auto ip = IpAddress::parse(split(addresses, ',')[0]);
  if (!ip)
    return Error(Reason::kServiceUnavailable,
                 "this machine has no address at which other servers could reach it: give --advertise-address");
  raft::Member self;
  self.name = options.node_name();
  self.address = peers::endpoint_text({*ip, options.peer_port});
  Json details;
  details["url"] = "https://" + peers::endpoint_text({*ip, options.https_listen_port});
  details["version"] = std::string(embedded::kVersion);
  details["shared"] = shared_fingerprint(options, layout);
  self.details = json::dump(details);
  return self;
}

Status prepare_member(const DatastoreParts& parts) {
  const Layout& layout = parts.layout;
  const MemberNote before = TRY(read_member_note(layout));
  const MemberStart start{parts.options.server, parts.options.cluster_reset, TRY(os::is_present(state_file(layout)))};
  MemberNote note = TRY(plan_member_start(before, start, layout.server_dir()));
  if (before.stage == MemberStage::kMember && note.stage == MemberStage::kResets &&
      !TRY(os::is_present(raft_dir(layout))) && !parts.options.accept_data_loss)
    return unusable_log(raft_dir(layout) + " is missing");
  if (note.id == 0) note.id = raft::new_id();
  if (note.stage == MemberStage::kMember) {
    if (start.reset)
      LOG_WARN(
          "server",
          "cluster-reset is ignored because the reset is already done; to reset again, first start once without it");
    if (parts.options.secrets_encryption && parts.options.encryption_provider_config.empty() &&
        !os::exists(encryption_file(layout)))
      return Error(Reason::kConflict,
                   "secrets-encryption: one server of an HA cluster cannot create keys on its own. Start without this "
                   "setting, then run `skerry secrets-encrypt enable`");
  }
  if (note.stage != MemberStage::kJoins || raft::read_identity(raft_dir(layout)))
    return note == before ? Status() : write_member_note(layout, note);
  const Json answer = TRY(ask_to_join(parts, note.about, Json()));
  TRY(check_shared_files(parts, answer));
  TRY(write_member_note(layout, note));
  return keep_shared_files(layout, answer);
}

Result<OpenMember> open_member(const DatastoreParts& parts, const store::SqliteOptions& file) {
  MemberNote note = TRY(read_member_note(parts.layout));
  raft::Member self = TRY(own_member(parts.options, parts.layout, parts.node_ip));
  return MemberOpening(parts, file, std::move(note), std::move(self)).open();
}

}  // namespace skerry::app
