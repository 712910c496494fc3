#include "store/store/plain_copy.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "store/store/files.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {

Status read_store(const std::string& path, const TakeValue& take) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  auto rows = TRY(Statement::prepare(
      db, "SELECT key, id, value FROM log WHERE id IN (SELECT max(id) FROM log GROUP BY key) AND deleted=0"));
  while (TRY(rows.step())) TRY(take(rows.text(0), revision_of(rows.integer(1)), rows.blob(2)));
  return {};
}

Result<int64_t> last_revision_given(const std::string& path) {
  auto db = TRY(Database::open(path, SQLITE_OPEN_READONLY));
  const int64_t last = revision_of(TRY(db.number("SELECT max(id) FROM log")));
  const int64_t bound = TRY(db.number("SELECT value FROM meta WHERE name='bound'"));
  return std::max(last, bound) + kVolatileRoom;
}

Status write_store(const std::string& path, int64_t revision, const std::function<Status(const TakeValue&)>& fill) {
  remove_database(path);
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return errno_error("create " + path, errno);
  ::close(fd);
  auto db = TRY(Database::open(path, SQLITE_OPEN_READWRITE));
  // As one with encrypted values, which it may have; a store that finds none in itself says so again.
  const std::string end = std::to_string(revision);
  TRY(db.run("PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; BEGIN; " + schema() +
             "; UPDATE meta SET value=" + std::to_string(kSealedFormat) + "; INSERT INTO meta VALUES('bound', " + end +
             "), ('compacted', " + end + ")"));
  auto insert = TRY(Statement::prepare(db, "INSERT INTO log VALUES(?1, ?2, ?3, ?4, ?5)"));
  auto place = TRY(Statement::prepare(db, "SELECT count(*) FROM log WHERE id>=?1 AND id<?2"));
  const auto next_id = [&](int64_t of) -> Result<int64_t> {
    (void)TRY(place.bind(1, first_id(of)).bind(2, first_id(of + 1)).step());
    const int64_t id = first_id(of) + place.integer(0);
    place.reset();
    if (revision_of(id) != of) return internal_error("too many values have revision " + std::to_string(of));
    return id;
  };
  TRY(fill([&](std::string_view key, int64_t of, std::string_view value) -> Status {
    const int64_t id = TRY(next_id(of));
    return bind_entry(insert, id, key, false, value).run();
  }));
  // The last transaction may have left nothing.
  if (TRY(db.number("SELECT max(id) FROM log")) < first_id(revision))
    TRY(bind_entry(insert, first_id(revision), "/skerry/end", true, "").run());
  return db.run("COMMIT");
}

}  // namespace skerry::store
