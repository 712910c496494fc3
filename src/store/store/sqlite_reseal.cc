// Brings values on the disk into the form that the cipher gives them by now: in place, as they keep their revisions,
// and in steps between the writes of others. A crash leaves some in the old form, which the cipher still reads.

#include "lib/base/disk_info.h"
#include "store/store/reseal_set_aside.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

constexpr int64_t kRowsPerStep = 100;
constexpr size_t kBytesPerStep = 1 << 20;
constexpr int64_t kLeftOnDisk = 16 << 20;

}  // namespace

Status SqliteStore::reseal() {
  if (options_.cipher == nullptr) return {};
  TRY(between_groups([this]() -> Status {
    found_sealed_ = false;
    return {};
  }));
  for (const std::string& prefix : options_.cipher->prefixes()) {
    LogPlace place{prefix, 0};
    for (bool more = true; more;) TRY(between_groups([&] { return reseal_step(prefix_end(prefix), place, more); }));
  }
  TRY(between_groups([this]() -> Status {
    TRY(tell_format(found_sealed_));
    return remove_traces();
  }));
  return reseal_set_aside_stores(options_.path, *options_.cipher);
}

// Whether there are values that only the cipher reads.
Status SqliteStore::tell_format(bool sealed) {
  if (sealed_ == sealed) return {};
  TRY(set_meta("format", sealed ? kSealedFormat : kFormat));
  sealed_ = sealed;
  return {};
}

Status SqliteStore::reseal_step(const std::string& end, LogPlace& place, bool& more) {
  struct Row {
    int64_t id;
    std::string key;
    Bytes written;
  };
  std::vector<Row> stale;
  {
    auto rows = TRY(Statement::prepare(writer_,
                                       "SELECT id, key, deleted, value, sum FROM log INDEXED BY log_key"
                                       " WHERE key>=?1 AND key<?3 AND (key>?1 OR id>?2) ORDER BY key, id LIMIT ?4"));
    const LogPlace after = place;
    rows.bind(1, after.key).bind(2, after.id).bind(3, end).bind(4, kRowsPerStep);
    int64_t seen = 0;
    size_t bytes = 0;
    while (bytes < kBytesPerStep && TRY(rows.step())) {
      ++seen;
      place = {std::string(rows.text(1)), rows.integer(0)};
      const std::string_view written = rows.blob(3);
      bytes += written.size();
      // What is damaged stays as it is: its sum tells.
      const Bytes whole =
          rows.integer(2) != 0
              ? nullptr
              : checked_value(options_.path, place.key, false, written, rows.integer_or_null(4)).value_or(nullptr);
      if (!whole || !options_.cipher->is_stale(place.key, *whole)) {
        found_sealed_ |= rows.integer(2) == 0 && !options_.cipher->is_plain(written);
        continue;
      }
      stale.push_back({place.id, place.key, whole});
    }
    more = seen == kRowsPerStep || bytes >= kBytesPerStep;
  }
  if (stale.empty()) return {};
  // What is replaced is overwritten, too.
  TRY(writer_.run("PRAGMA secure_delete=ON"));
  int64_t growth = 0;
  const Status done = write_atomically([&]() -> Status {
    auto update =
        TRY(Statement::prepare(writer_, "UPDATE log SET value=?4, sum=?5 WHERE id=?1 AND key=?2 AND deleted=?3"));
    for (const Row& row : stale) {
      const Bytes value = TRY(options_.cipher->open(row.key, row.written));
      const Bytes sealed = TRY(options_.cipher->seal(row.key, value));
      if (options_.cipher->is_plain(*row.written)) TRY(set_meta("traces", 1));
      if (!options_.cipher->is_plain(*sealed)) {
        found_sealed_ = true;
        TRY(tell_format(true));
      }
      TRY(bind_entry(update, row.id, row.key, false, *sealed).run());
      if (const Latest now = TRY(latest({}, row.key)); now.exists && now.revision == revision_of(row.id))
        growth += weight(row.key.size(), sealed->size()) - weight(row.key.size(), row.written->size());
    }
    return {};
  });
  if (!done) {
    sealed_ = false;
    return done;
  }
  stored_ += growth;
  stored_now_ = stored_;
  return {};
}

// Values that were plain have left traces: in free pages, in the gaps of others and in the log. Everything is written
// anew, once; others wait for it.
Status SqliteStore::remove_traces() {
  if (TRY(writer_.number("SELECT value FROM meta WHERE name='traces'")) == 0) return {};
  const int64_t size = TRY(writer_.bytes_used());
  if (static_cast<int64_t>(TRY(disk_info(options_.path)).available) < 2 * size + kLeftOnDisk)
    return Error(Reason::kServiceUnavailable, "the disk is too full to erase the remaining unencrypted data; " +
                                                  std::to_string((2 * size + kLeftOnDisk) >> 20) + " MiB must be free");
  // All of it at once would take much memory.
  TRY(writer_.run("PRAGMA temp_store=FILE; VACUUM; PRAGMA temp_store=MEMORY"));
  if (!TRY(empty_wal()))
    return Error(Reason::kServiceUnavailable, "the store's write-ahead log still contains unencrypted data");
  return set_meta("traces", 0);
}

}  // namespace skerry::store
