#include "store/etcd/log.h"

#include <algorithm>

#include "store/store/sqlite_store_impl.h"

namespace skerry::etcd {
namespace {

constexpr int64_t kStateFormat = 1;

}  // namespace

Names::Names(const std::string& prefix)
    : all(prefix + "/"),
      data(all + "data"),
      head(all + "head"),
      state(all + "state"),
      leader(all + "leader"),
      servers(all + "servers/"),
      keys(all + "keys") {}

std::string span_below(const std::string& prefix, const std::string& after) {
  return span(std::max(prefix, after + '\0'), store::prefix_end(prefix));
}

std::string State::text() const {
  Json out;
  out["format"] = kStateFormat;
  out["id"] = id;
  out["offset"] = offset;
  out["base"] = base;
  out["closed"] = closed;
  return json::dump(out);
}

Result<State> State::parse(std::string_view text) {
  const Json in = json::parse_json(text).value_or(Json());
  State state{json::str(in, "id"), number(in, "offset"), number(in, "base"), json::str(in, "closed")};
  if (number(in, "format") == kStateFormat && !state.id.empty()) return state;
  return Error(Reason::kServiceUnavailable,
               "the data in etcd under this datastore-prefix was written by a later version, or not by Skerry");
}

Status Assembler::feed(const Json& message, const std::function<Status(const Written&)>& take) {
  leader_went = false;
  if (compacted = number(message, "compact_revision"); compacted != 0)
    return Error(Reason::kExpired, "etcd has compacted the revision to watch from");
  if (json::boolean(message, "canceled"))
    return Error(Reason::kServiceUnavailable, "etcd closed a watch: " + json::str(message, "cancel_reason"));
  for (const Json& told : json::list_of(message, "events")) {
    Event event{entry_of(json::find(told, "kv")), entry_of(json::find(told, "prev_kv")),
                json::str(told, "type") == "DELETE"};
    const std::string& key = event.now.key;
    leader_went |= event.deleted && key == names_.leader;
    if (key != names_.head && key != names_.state && !key.starts_with(names_.data)) continue;
    // No transaction of ours has more, so what is kept has a bound.
    if (!next_.events.empty() && (next_.events[0].now.written != event.now.written ||
                                  next_.events.size() > store::Transaction::kMaxOperations)) {
      next_.events.clear();
      next_.foreign = true;
    }
    if (key != names_.head) {
      next_.events.push_back(std::move(event));
      continue;
    }
    next_.head = std::move(event.now);
    TRY(take(std::exchange(next_, {})));
  }
  return {};
}

}  // namespace skerry::etcd
