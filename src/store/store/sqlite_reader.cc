// Reads.

#include <algorithm>

#include "store/store/snapshots.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

constexpr int kReaderCacheKib = 64;            // Every write empties it.
constexpr size_t kMostChangedBytes = 4 << 20;  // of one answer about changes

Error compacted_error(int64_t asked, int64_t compacted) {
  return {Reason::kExpired,
          "too old resource version: " + std::to_string(asked) + " (" + std::to_string(compacted) + ")"};
}

}  // namespace

Result<Bytes> SqliteStore::read_value(std::string_view key, bool deleted, std::string_view written,
                                      std::optional<int64_t> sum) const {
  Bytes value = TRY(checked_value(options_.path, key, deleted, written, sum));
  return value && options_.cipher != nullptr ? options_.cipher->open(key, value) : value;
}

Result<Value> SqliteStore::get(std::string_view key) {
  std::shared_lock present(apply_mutex_);
  if (auto it = volatile_.find(key); it != volatile_.end())
    return Value{std::string(key), it->second.revision, it->second.value};
  std::lock_guard lock(reader_mutex_);
  if (!reader_) reader_ = TRY(open_database(kReaderCacheKib));
  auto s =
      TRY(Statement::prepare(reader_, "SELECT id, deleted, value, sum FROM log WHERE key=?1 ORDER BY id DESC LIMIT 1"));
  const bool found = TRY(s.bind(1, key).step());
  Bytes value = found ? TRY(read_value(key, s.integer(1) != 0, s.blob(2), s.integer_or_null(3))) : nullptr;
  if (!value) return Error(Reason::kNotFound, std::string(key) + " not found");
  return Value{std::string(key), revision_of(s.integer(0)), std::move(value)};
}

Result<Page> SqliteStore::read(std::string_view prefix, std::string_view after, size_t limit, int64_t at_revision) {
  std::shared_lock present(apply_mutex_, std::defer_lock);
  Page page;
  std::map<std::string, VolatileValue, std::less<>> overlay;
  std::string begin(after.empty() ? prefix : after);
  std::string end = prefix_end(prefix);
  if (at_revision == 0) {
    present.lock();
    page.revision = revision();
    for (auto it = volatile_.lower_bound(begin); it != volatile_.end() && it->first < end; ++it)
      if (after.empty() || it->first > after) overlay.insert(*it);
  } else {
    page.revision = at_revision;
  }
  std::lock_guard lock(reader_mutex_);
  if (!reader_) reader_ = TRY(open_database(kReaderCacheKib));
  std::string sql = std::string("SELECT id, key, value, sum FROM log AS l WHERE key") + (after.empty() ? ">=" : ">") +
                    "?1 AND key<?2 AND id<?3 AND id=(SELECT max(id) FROM log WHERE key=l.key AND id<?3)"
                    " AND deleted=0 ORDER BY key LIMIT ?4";
  auto s = TRY(Statement::prepare(reader_, sql.c_str()));
  int64_t sql_limit = limit == 0 ? -1 : static_cast<int64_t>(limit + 1);
  s.bind(1, begin).bind(2, end).bind(3, first_id(at_revision == 0 ? INT64_MAX >> (kSubBits + 1) : at_revision + 1));
  s.bind(4, sql_limit);
  bool full = false;
  auto add = [&](Value value) {
    if (limit != 0 && page.values.size() == limit) {
      full = true;
      return;
    }
    page.values.push_back(std::move(value));
  };
  auto next = overlay.begin();
  while (!full && TRY(s.step())) {
    std::string_view key = s.text(1);
    while (next != overlay.end() && next->first < key) {
      add({next->first, next->second.revision, next->second.value});
      ++next;
    }
    if (next != overlay.end() && next->first == key) {
      add({next->first, next->second.revision, next->second.value});
      ++next;
    } else {
      // One that is damaged does not hide the others: whoever reads knows whether it matters.
      auto value = read_value(key, false, s.blob(2), s.integer_or_null(3));
      if (!value && !value.error().is(Reason::kInternalError)) return value.error();
      add({std::string(key), revision_of(s.integer(0)), value.value_or(nullptr)});
    }
  }
  for (; !full && next != overlay.end(); ++next) add({next->first, next->second.revision, next->second.value});
  page.more = full;
  // Checked last: a compaction that ran meanwhile may have taken what was to be read.
  if (at_revision != 0 && at_revision < compacted()) return compacted_error(at_revision, compacted());
  return page;
}

Result<std::vector<Change>> SqliteStore::changes_since(int64_t since, std::string_view prefix, size_t limit) {
  std::vector<Change> changes;
  std::lock_guard lock(reader_mutex_);
  if (!reader_) reader_ = TRY(open_database(kReaderCacheKib));
  TRY(reader_.run("BEGIN"));
  struct End {
    Database& db;
    ~End() { (void)db.run("COMMIT"); }
  };
  {
    End end{reader_};
    std::string key_end = prefix_end(prefix);
    auto s = TRY(Statement::prepare(reader_,
                                    "SELECT id, key, deleted, value, sum FROM log NOT INDEXED"
                                    " WHERE id>=?1 AND key>=?2 AND key<?3 ORDER BY id"));
    auto previous = TRY(Statement::prepare(
        reader_, "SELECT id, deleted, value, sum FROM log WHERE key=?1 AND id<?2 ORDER BY id DESC LIMIT 1"));
    s.bind(1, first_id(since + 1)).bind(2, prefix).bind(3, key_end);
    size_t bytes = 0;
    while (TRY(s.step())) {
      int64_t revision = revision_of(s.integer(0));
      if ((changes.size() >= limit || bytes >= kMostChangedBytes) && changes.back().revision != revision) break;
      Change change{revision, std::string(s.text(1)), nullptr, nullptr, 0};
      change.value = TRY(read_value(change.key, s.integer(2) != 0, s.blob(3), s.integer_or_null(4)));
      previous.bind(1, change.key).bind(2, s.integer(0));
      if (TRY(previous.step())) {
        change.previous =
            TRY(read_value(change.key, previous.integer(1) != 0, previous.blob(2), previous.integer_or_null(3)));
        if (change.previous) change.previous_revision = revision_of(previous.integer(0));
        previous.reset();
      }
      bytes += (change.value ? change.value->size() : 0) + (change.previous ? change.previous->size() : 0);
      changes.push_back(std::move(change));
    }
    s.reset();
  }
  if (since < compacted()) return compacted_error(since, compacted());
  return changes;
}

Status SqliteStore::snapshot(const std::string& path) {
  TRY(flush());
  (void)TRY(save_snapshot(options_.path, path, {}));
  return {};
}

}  // namespace skerry::store
