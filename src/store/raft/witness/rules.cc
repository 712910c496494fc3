#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

bool has_all(const Record& record, MemberId server, Era era) {
  return record.keeper == 0 || record.keeper == server || era > record.alone;
}

Answer decide(const Record& record, const Request& request) {
  const Answer refused{false, record};
  if (request.ask == Ask::kLook || request.ask == Ask::kCreate) return {true, record};
  if (request.term < record.term) return refused;
  if (request.ask == Ask::kAlone) {
    if (request.era < record.alone) return refused;
    return {true, {request.term, request.from, request.era, request.from}};
  }
  if (!has_all(record, request.from, request.era)) return refused;
  if (request.ask == Ask::kPreVote) return {true, record};
  if (request.term == record.term && record.vote != request.from) return refused;
  return {true, {request.term, request.from, record.alone, record.keeper}};
}

}  // namespace skerry::raft::witness
