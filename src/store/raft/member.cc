#include "store/raft/member.h"

#include "store/raft/packing.h"

namespace skerry::raft {

std::string encode_members(const Members& members) {
  std::string all;
  pack_number(all, members.size());
  for (const Member& member : members) {
    std::string one;
    pack_number(one, member.id);
    pack_number(one, static_cast<uint64_t>(member.kind));
    pack_number(one, member.promote);
    pack_text(one, member.name);
    pack_text(one, member.address);
    pack_text(one, member.details);
    pack_text(all, one);
  }
  return all;
}

std::optional<Members> decode_members(std::string_view bytes) {
  Unpacker all(bytes);
  Members members;
  for (uint64_t left = all.number(kMaxMembers); left > 0; --left) {
    Unpacker one(all.text());
    Member member;
    member.id = one.id();
    member.kind = static_cast<Kind>(one.number(static_cast<uint64_t>(Kind::kWitness)));
    member.promote = one.number(1);
    member.name = one.text(kMaxNameBytes);
    member.address = one.text(kMaxNameBytes);
    member.details = one.text(kMaxDetailsBytes);
    if (!one.ok() || member.id == 0 || find_member(members, member.id)) return std::nullopt;
    members.push_back(std::move(member));
  }
  if (members.empty()) return std::nullopt;
  return members;
}

}  // namespace skerry::raft
