#include "ops/replace/deposit.h"

#include <algorithm>
#include <utility>

namespace skerry::estate {
namespace {

constexpr size_t kWaitsWhileFrozen = 16 << 20;
constexpr milliseconds kKeeperPatience{60'000};

Error frozen_too_long() {
  return Error(Reason::kExpired,
               "the data changes constantly and cannot be copied within the time that its pods may be frozen");
}

}  // namespace

Deposit::Deposit(Caller& caller, const Holding& holding, const std::vector<Neighbour>& keepers,
                 const DamagedChunks& damaged)
    : caller_(caller), holding_(holding) {
  for (const Neighbour& keeper : keepers) {
    keepers_.push_back({keeper, {}});
    const auto listed = call(keeper, "list", {}, "");
    if (!listed) drop(keepers_.size() - 1, listed.error());
    else
      for (std::string& id : ids_in(listed->payload)) keepers_.back().has.insert(std::move(id));
  }
  for (With& keeper : keepers_)
    if (const auto ids = damaged.find(keeper.who.name); ids != damaged.end())
      for (const std::string& id : ids->second)
        if (keeper.has.erase(id) > 0) keeper.damaged.insert(id);
}

Result<Statement> Deposit::call(const Neighbour& keeper, const char* op, Json says, std::string_view payload) {
  const auto left = std::chrono::duration_cast<milliseconds>(deadline_ - SystemClock().mono());
  if (left.count() <= 0) return frozen_too_long();
  auto answer = caller_.call(holding_.holder, keeper, op, std::move(says), payload, std::min(left, kKeeperPatience));
  if (!answer && SystemClock().mono() + milliseconds(10) >= deadline_) return frozen_too_long();
  if (answer && (answer->deed.name != keeper.name || !holding_.honours(answer->deed)))
    answer = Error(Reason::kUnauthorized, "a different node answers at its address");
  if (!answer) answer.error().message = "keeper " + keeper.name + ": " + answer.error().message;
  return answer;
}

void Deposit::drop(size_t keeper, const Error& why) {
  last_loss_ = Error(Reason::kServiceUnavailable, why.message);
  lost_.push_back(keepers_[keeper].who);
  keepers_.erase(keepers_.begin() + static_cast<ptrdiff_t>(keeper));
}

size_t Deposit::count_having(const Json& part, bool damaged_too) const {
  size_t count = 0;
  const std::vector<std::string> ids = ids_in(json::str(part, "chunks"));
  for (const With& keeper : keepers_)
    count += !ids.empty() && std::ranges::all_of(ids, [&](const std::string& id) {
      return keeper.has.contains(id) || (damaged_too && keeper.damaged.contains(id));
    });
  return count;
}

bool Deposit::all_have(const Json& part) const { return count_having(part, false) == keepers_.size(); }
bool Deposit::some_have(const Json& part) const { return count_having(part, true) > 0; }

Status Deposit::take(std::string_view chunk, bool vital, std::string& ids) {
  if (SystemClock().mono() >= deadline_) return frozen_too_long();
  if (keepers_.empty()) return last_loss_;
  if (ids.size() / kIdLetters >= kMostChunks) return Error(Reason::kRequestEntityTooLarge, "it is too large");
  const std::string id = chunk_id(holding_.holder.secret, chunk);
  ids += id;
  if (std::ranges::all_of(keepers_, [&](const With& keeper) { return keeper.has.contains(id); })) return {};
  SystemRandom random;
  waiting_.push_back({id, TRY(seal_chunk(holding_.holder.secret, id, chunk, random)), vital});
  waiting_bytes_ += chunk.size();
  return deadline_ == MonoTime::max() || waiting_bytes_ > kWaitsWhileFrozen ? send() : Status();
}

// What does not fit must not take the room of the parts that follow.
void Deposit::take_back() {
  for (With& keeper : keepers_) {
    (void)call(keeper.who, "forget", {}, keeper.given);
    for (const std::string& id : ids_in(std::exchange(keeper.given, ""))) keeper.has.erase(id);
  }
}

Status Deposit::send() {
  waiting_bytes_ = 0;
  for (const Waiting& chunk : std::exchange(waiting_, {})) {
    Json says;
    says["id"] = chunk.id;
    says["vital"] = chunk.vital;
    for (size_t i = keepers_.size(); i-- > 0;) {
      if (keepers_[i].has.contains(chunk.id)) continue;
      const auto put = call(keepers_[i].who, "put", says, chunk.sealed);
      if (put) {
        keepers_[i].has.insert(chunk.id);
        keepers_[i].given += chunk.id;
      } else if (put.error().is(Reason::kRequestEntityTooLarge)) {
        return take_back(), put.error();
      } else if (SystemClock().mono() + milliseconds(10) >= deadline_) {
        return put.error();
      } else {
        drop(i, put.error());
      }
    }
  }
  return keepers_.empty() ? Status(last_loss_) : Status();
}

Result<std::string> Deposit::add(const Writer& write, bool vital) {
  for (With& keeper : keepers_) keeper.given.clear();
  std::string ids;
  Chunker chunker(holding_.holder.secret, vital ? Chunker::Size::kSmall : Chunker::Size::kLarge,
                  [&](std::string_view chunk) { return take(chunk, vital, ids); });
  TRY(write([&](std::string_view bytes) { return chunker.add(bytes); }));
  TRY(chunker.finish());
  return ids;
}

Result<std::vector<std::string>> Deposit::commit(const Json& manifest, Json head) {
  std::string ids = TRY(add([&](const backup::Sink& out) { return out(json::dump(manifest)); }, true));
  head["op"] = "head";
  head["manifest"] = ids;
  for (const Json& part : json::find(manifest, "parts")) ids += json::str(part, "chunks");
  if (ids.size() / kIdLetters > kMostChunks)
    return Error(Reason::kRequestEntityTooLarge, "the node backup is too large");
  Json says;
  says["head"] = holding_.holder.state(std::move(head));
  std::vector<std::string> names;
  for (size_t i = keepers_.size(); i-- > 0;)
    if (const auto kept = call(keepers_[i].who, "commit", says, ids)) names.push_back(keepers_[i].who.name);
    else drop(i, kept.error());
  if (names.empty()) return last_loss_;
  std::ranges::sort(names);
  return names;
}

}  // namespace skerry::estate
