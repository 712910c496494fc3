#include "ops/replace/verifier.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "lib/base/log.h"
#include "ops/replace/chunks.h"

namespace skerry::estate {
namespace {

// By default, that is about 10 MB a minute from each peer, and a pause of an hour after each pass.
constexpr int kChunksPerStep = 20, kStepsBetweenPasses = 60;
constexpr seconds kReadBackTimeout{5}, kReadChunkTimeout{20};

Result<std::string> read_manifest_ids(Caller& caller, const Holder& self, const Neighbour& peer) {
  const Statement answer = TRY(caller.call(self, peer, "head", {}, "", kReadBackTimeout));
  const Statement head = TRY(Statement::read(answer.payload));
  if (head.deed.key != self.deed.key) return Error(Reason::kConflict, peer.name + " has the backup of another host");
  return json::str(head.says, "manifest");
}

// The result is empty if the chunk is missing or corrupt.
Result<std::optional<std::string>> read_back(Caller& caller, const Holder& self, const Neighbour& peer,
                                             const std::string& id) {
  Json says;
  says["id"] = id;
  const auto answer = caller.call(self, peer, "get", std::move(says), "", kReadChunkTimeout);
  if (!answer) TRY(read_manifest_ids(caller, self, peer));  // This tells an unreachable peer from an unreadable chunk.
  for (const Reason transient : {Reason::kTimeout, Reason::kServiceUnavailable, Reason::kTooManyRequests})
    if (!answer && answer.error().is(transient)) return Error(Reason::kServerTimeout, answer.error().message);
  auto plain = answer ? open_object(self.secret, id, answer->payload) : answer.error();
  return plain ? std::optional(std::move(*plain)) : std::nullopt;
}

Result<std::set<std::string>> chunks_of_generation(Caller& caller, const Holder& self, const Neighbour& peer,
                                                   const Json& parts) {
  std::string list = TRY(read_manifest_ids(caller, self, peer));
  std::string partial;  // The peer may never have been sent these.
  for (const Json& part : json::object_or_empty(parts))
    if (part.contains("stamp"))  // Others have another key (portable_volumes).
      (part.contains("incomplete") ? partial : list) += json::str(part, "chunks");
  std::vector<std::string> ids = ids_in(list);
  if (!partial.empty()) {
    std::vector<std::string> stored = ids_in(TRY(caller.call(self, peer, "list")).payload);
    std::ranges::sort(stored);
    for (const std::string& id : ids_in(partial))
      if (std::ranges::binary_search(stored, id)) ids.push_back(id);
  }
  return std::set<std::string>(ids.begin(), ids.end());
}

}  // namespace

Result<std::optional<Statement>> read_head(Caller& caller, const Holding& holding, const Neighbour& peer) {
  const auto answer = caller.call_member(holding, peer, "head", {}, "", kReadChunkTimeout);
  if (!answer && !answer.error().is(Reason::kNotFound)) return answer.error();
  auto head = Statement::read(answer ? answer->payload : "");
  return head && head->deed.name == holding.name() ? std::optional(std::move(*head)) : std::nullopt;
}

Result<Json> read_manifest(Caller& caller, const Holder& self, const Neighbour& peer) {
  const std::string ids = TRY(read_manifest_ids(caller, self, peer));
  std::string text;
  for (const std::string& id : ids_in(ids)) {
    const auto chunk = TRY(read_back(caller, self, peer, id));
    if (!chunk) return Json();
    text += *chunk;
  }
  return json::parse_json(text);
}

Result<bool> Verifier::step(Caller& caller, const Holding& holding, const Neighbour& peer, const Json& parts,
                            MonoTime now) {
  Pass& pass = passes_[peer.name];
  if (now < pass.resumes_at) return false;
  const std::set<std::string> ids = TRY(chunks_of_generation(caller, holding.holder, peer, parts));
  std::set<std::string> found;
  std::set<std::string>& damaged = damaged_[peer.name];
  auto id = ids.upper_bound(pass.last_id);
  for (int count = 0; id != ids.end() && count < kChunksPerStep; ++id, ++count) {
    if (TRY(read_back(caller, holding.holder, peer, *id))) damaged.erase(*id);
    else if (!damaged.contains(*id)) found.insert(*id);
  }
  if (id == ids.end()) pass = {"", now + kStepsBetweenPasses * holding.every()};
  else pass.last_id = *std::prev(id);
  if (found.empty()) return false;
  LOG_WARN("estate", "peer " << peer.name << " has " << found.size() << " damaged chunks of this node's backup");
  damaged.merge(found);
  return true;
}

Status Verifier::recheck(Caller& caller, const Holding& holding, const Neighbour& peer, const Json& parts) {
  std::set<std::string>& damaged = damaged_[peer.name];
  if (damaged.empty()) return {};
  const std::set<std::string> ids = TRY(chunks_of_generation(caller, holding.holder, peer, parts));
  std::erase_if(damaged, [&](const std::string& id) { return !ids.contains(id); });
  for (auto id = damaged.begin(); id != damaged.end();) {
    const auto chunk = TRY(read_back(caller, holding.holder, peer, *id));
    id = chunk ? damaged.erase(id) : std::next(id);
  }
  return {};
}

std::string Verifier::trouble(const std::vector<std::string>& peers) const {
  for (const std::string& peer : peers)
    if (const auto found = damaged_.find(peer); found != damaged_.end() && !found->second.empty())
      return "the backup on " + peer + " is damaged and could not be repaired";
  return "";
}

}  // namespace skerry::estate
