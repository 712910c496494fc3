#include "store/etcd/keyspace.h"

#include <algorithm>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "store/store/files.h"
#include "store/store/plain_copy.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::etcd {
namespace {

constexpr size_t kPageKeys = 500;
constexpr int kPagePatience = 10;
constexpr size_t kLoadBytes = 512 << 10;  // of one transaction, unless it is one value

}  // namespace

Status Look::check_no_server_runs() const {
  std::vector<std::string> running;
  for (const Entry& server : servers) running.push_back(server.key);
  if (running.empty()) return {};
  return Error(Reason::kConflict, "servers are running on this etcd: " + join(running, ", ") +
                                      ". Stop them first (a killed server stays listed for a few seconds)");
}

Result<Look> Keyspace::look() {
  const Json answer =
      TRY(gateway.ask("kv/txn", txn("", range(span(names.state)) + range(span(names.head)) + range(span(names.leader)) +
                                            range(span_below(names.servers)))));
  Look look;
  const Entry state = entry_in(answer, 0);
  if (state.written != 0) look.state = TRY(State::parse(state.value));
  look.state_written = state.written;
  look.head = entry_in(answer, 1);
  const Entry leader = entry_in(answer, 2);
  look.leader = leader.value;
  look.leader_written = leader.written;
  for (const Json& kv : json::list_of(range_in(answer, 3), "kvs"))
    look.servers.emplace_back(entry_of(kv)).key.erase(0, names.servers.size());
  look.now = revision_in(answer);
  if (look.now == 0) return Error(Reason::kServiceUnavailable, "the server at datastore-endpoint is not etcd");
  return look;
}

bool Keyspace::is_shared() {
  const std::string least(1, '\0'), only = R"(,"keys_only":true,"limit":1)";  // as an end it means "all"
  const auto answer = gateway.ask("kv/txn", txn("", range(span(least, names.all) + only) +
                                                        range(span(store::prefix_end(names.all), least) + only)));
  return !answer || entry_in(*answer, 0).written != 0 || entry_in(*answer, 1).written != 0;
}

Result<store::Page> Keyspace::page(std::string_view prefix, std::string_view after, size_t limit, int64_t at) {
  const std::string keys = span_below(names.data + std::string(prefix), names.data + std::string(after));
  const std::string head = span(names.head);
  for (limit = limit == 0 ? kPageKeys : std::min(limit, kPageKeys);; limit = (limit + 3) / 4) {
    const std::string some = keys + field("limit", static_cast<int64_t>(limit));
    // While we write nothing, others may compact far beyond our last revision: then the present is as good.
    auto answer = gateway.ask(
        "kv/txn",
        txn(written_after(head, at), range(some + field("revision", at)) + range(head), range(some) + range(head)),
        kPagePatience);
    if (!answer && answer.error().is(Reason::kRequestEntityTooLarge) && limit > 1) continue;
    if (!answer) return answer.error();
    store::Page page;
    const Json& found = range_in(*answer, 0);
    for (const Json& kv : json::list_of(found, "kvs")) {
      Entry entry = entry_of(kv);
      if (!entry.key.starts_with(names.data)) return internal_error("etcd answers with a key that was not asked for");
      page.values.push_back({entry.key.substr(names.data.size()), entry.written, make_bytes(std::move(entry.value))});
    }
    page.more = json::boolean(found, "more");
    if (!found.is_object() || (page.more && page.values.empty()))
      return Error(Reason::kServiceUnavailable, "etcd's answer to a range request is incomplete");
    page.revision = at != 0 ? at : entry_in(*answer, 1).written;
    return page;
  }
}

Status Keyspace::each(std::string_view prefix, int64_t at, const std::function<Status(const store::Value&)>& take) {
  for (std::string after;;) {
    const store::Page some = TRY(page(prefix, after, 0, at));
    for (const store::Value& value : some.values) TRY(take(value));
    if (!some.more) return {};
    after = some.values.back().key;
  }
}

State Keyspace::state_after(const Look& seen, int64_t revision) {
  State state;
  state.id = SystemRandom().name_suffix(16);
  state.offset = std::max(revision, seen.state.offset + seen.now) + store::kRestoreJump;
  state.base = state.offset + seen.now;
  return state;
}

Status Keyspace::check_vacant() {
  const std::string any = span_below(names.all) + R"(,"keys_only":true,"limit":1)";
  if (entry_in(TRY(gateway.ask("kv/txn", txn("", range(any)))), 0).written == 0) return {};
  return Error(Reason::kConflict,
               "etcd has keys below " + names.all + " that are not Skerry's: choose another datastore-prefix");
}

Status Keyspace::set_closed(const std::string& why) {
  const Look seen = TRY(look());
  State state = seen.state;
  if (state.id.empty()) return Error(Reason::kNotFound, "etcd has no store below " + names.all);
  return std::exchange(state.closed, why) == why ? Status() : set_state(seen, state, true);
}

Status Keyspace::set_state(const Look& seen, const State& state, bool alone) {
  std::string conditions =
      written_at(seen.state_written != 0 ? span(names.state) : span_below(names.all), seen.state_written);
  if (alone) conditions += written_at(span_below(names.servers), 0);
  const std::string text = state.text();
  const std::string then = put(names.state, text) + put(names.head, head_text(Manner::kQuiet, state.id));
  const Json answer = TRY(gateway.ask("kv/txn", txn(conditions, then), 2));
  if (json::boolean(answer, "succeeded")) return {};
  const Look now = TRY(look());
  if (now.state.text() == text) return {};  // it was sent twice
  if (now.state_written == 0) TRY(check_vacant());
  if (alone) TRY(now.check_no_server_runs());
  return Error(Reason::kConflict, "another process is changing the store in etcd");
}

Result<store::SnapshotInfo> Keyspace::save(const std::string& to, const std::vector<store::AttachedFile>& files) {
  const Look seen = TRY(look());
  if (seen.state.id.empty()) return Error(Reason::kNotFound, "etcd has no store below " + names.all);
  const std::string draft = to + ".etcd";
  auto saved = [&]() -> Result<store::SnapshotInfo> {
    TRY(store::write_store(draft, seen.revision(), [&](const store::TakeValue& write) {
      return each("", seen.head.written, [&](const store::Value& value) {
        const Stamped stamped = unstamp(*value.value);
        return write(value.key, stamped.revision != 0 ? stamped.revision : seen.state.offset + value.revision,
                     stamped.bytes);
      });
    }));
    return store::save_snapshot(draft, to, files);
  }();
  store::remove_database(draft);
  return saved;
}

Status Keyspace::load(const std::string& snapshot, int64_t seen, const std::string& why,
                      const std::map<std::string, std::string>& notes) {
  const store::SnapshotInfo info = TRY(store::check_snapshot(snapshot));
  seen = std::max(seen, TRY(store::last_revision_given(snapshot)));
  const Look before = TRY(look());
  State state = state_after(before, seen);
  state.closed = why;
  TRY(set_state(before, state, true));
  const Look ours = TRY(look());
  std::string batch;
  size_t count = 0;
  // Each batch on the condition that the one before was the last, so that none that was held up lands later.
  int64_t last = ours.head.written;
  const auto send = [&]() -> Status {
    const std::string mark = head_text(Manner::kQuiet, SystemRandom().name_suffix(16));
    const Json answer = TRY(gateway.ask(
        "kv/txn", txn(written_at(span(names.head), last), batch + put(names.head, mark), range(span(names.head))),
        kPagePatience));
    const Entry head = entry_in(answer, 0);
    const bool succeeded = json::boolean(answer, "succeeded");
    if (!succeeded && head.value != mark)
      return Error(Reason::kConflict, "another process is changing the store in etcd");
    last = succeeded ? revision_in(answer) : head.written;
    batch.clear();
    count = 0;
    return {};
  };
  if (ours.state.id != state.id) last = -1;
  batch = erase(span_below(names.data)) + erase(span(names.keys));
  TRY(send());
  TRY(store::read_store(snapshot, [&](std::string_view key, int64_t revision, std::string_view value) -> Status {
    if (count == store::Transaction::kBatch || (count > 0 && batch.size() + value.size() > kLoadBytes)) TRY(send());
    batch += put(names.data + std::string(key), stamp({revision, value}));
    ++count;
    return {};
  }));
  TRY(send());
  const Json counted =
      TRY(gateway.ask("kv/range", "{" + span_below(names.data) + R"(,"count_only":true})", kPagePatience));
  if (number(counted, "count") != info.objects) return internal_error("etcd does not have all that was written to it");
  for (const auto& [key, value] : notes) batch += put(names.data + key, stamp({info.revision, value}));
  if (!notes.empty()) TRY(send());
  const Look loaded = TRY(look());
  state.base = loaded.revision();
  return set_state(ours, state, true);
}

}  // namespace skerry::etcd
