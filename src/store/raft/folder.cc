// What node.h does with a member's folder while no Node has it open.
#include "lib/base/random.h"
#include "store/raft/log_files.h"
#include "store/raft/node.h"

namespace skerry::raft {
namespace {

Result<Members> as_lone_voter(Member self) {
  self.kind = Kind::kVoter;
  self.promote = false;
  const Members members{std::move(self)};
  if (!decode_members(encode_members(members)))
    return Error(Reason::kInvalid, "the member has no ID, or its record is too large");
  return members;
}

}  // namespace

uint64_t new_id() { return SystemRandom().below(INT64_MAX) + 1; }

Result<Identity> read_identity(const std::string& dir) {
  const Log entries = TRY(LogFiles(dir, 0).load());
  return Identity{entries.head().id, entries.head().cluster};
}

Result<Identity> bootstrap(const std::string& dir, Member self, uint64_t applied) {
  LogHead head;
  head.id = self.id;
  head.cluster = new_id();
  head.term = head.base_term = 1;
  head.base = std::max<uint64_t>(applied, 2);  // behind 1 the library would send entries, not a snapshot
  head.founding = applied < head.base;
  head.members = TRY(as_lone_voter(std::move(self)));
  TRY(LogFiles::create(dir, head));
  return Identity{head.id, head.cluster};
}

Status prepare_to_join(const std::string& dir, Identity identity) {
  if (identity.id == 0) return Error(Reason::kInvalid, "the member has no ID");
  LogHead head;
  head.id = identity.id;
  head.cluster = identity.cluster;
  return LogFiles::create(dir, head);
}

Result<Identity> reset_to_lone_member(const std::string& dir, Member self) {
  LogFiles files(dir, 0);
  Log entries = TRY(files.load());
  if (entries.base() == 0) return Error(Reason::kInvalid, "this member has never had the cluster's data");
  self.id = entries.head().id;
  const Members members = TRY(as_lone_voter(self));
  entries.set_cluster(new_id());
  entries.set_vote(entries.head().term + 1, self.id);
  entries.append(entries.last() + 1,
                 {entries.head().term, LogEntry::Type::kMembers, make_bytes(encode_members(members))});
  TRY(files.sync());
  TRY(files.write(entries.begin_write()));
  return Identity{self.id, entries.head().cluster};
}

Status copy_log(const std::string& dir, const std::string& to,
                const std::function<Result<Bytes>(const Bytes&)>& change) {
  LogFiles source(dir, 0), target(to, 0);
  const Log entries = TRY(source.load());
  TRY(LogFiles::create(to, entries.head()));
  Log copy = TRY(target.load());
  copy.note_committed(entries.known_committed());
  for (uint64_t index = entries.base() + 1; index <= entries.last(); ++index) {
    const Log::Slot& slot = entries.at(index);
    Bytes data = TRY(source.read(slot.place));
    if (slot.type == LogEntry::Type::kCommand) data = TRY(change(data));
    copy.append(index, {slot.term, slot.type, std::move(data)});
  }
  while (copy.wants_write()) {
    const LogBatch batch = copy.begin_write();
    const std::vector<LogPlace> places = TRY(target.write(batch));
    copy.written(batch, places);
  }
  return {};
}

}  // namespace skerry::raft
