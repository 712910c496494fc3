#include "delivery/inventory/database.h"

#include "delivery/fleet/protocol/frames.h"
#include "lib/base/log.h"
#include "lib/http/gzip.h"
#include "lib/os/files.h"

namespace skerry::inventory {
namespace {

constexpr char kInventorySchema[] = R"(
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS sites (name TEXT PRIMARY KEY, uid TEXT, version TEXT, reported INTEGER, truncated INTEGER);
  CREATE TABLE IF NOT EXISTS objects (site TEXT, resource TEXT, packed BLOB, PRIMARY KEY (site, resource));
)";

Status delete_rows(store::Database& database, const char* sql, const std::string& site) {
  store::Statement statement = TRY(store::Statement::prepare(database, sql));
  return statement.bind(1, site).run();
}

}  // namespace

Status ReportDatabase::open(const std::string& path) {
  const Status loaded = load(path);
  if (loaded) return {};
  database_.lock()->close();
  if (loaded.error().is(Reason::kServiceUnavailable)) return loaded;  // The disk is at fault, not the file.
  LOG_WARN("inventory", loaded.error().message << ". The file is replaced, and sites report again when they connect");
  for (const char* suffix : {"", "-wal", "-shm"}) TRY(os::remove_file(path + suffix));
  return load(path);
}

Status ReportDatabase::load(const std::string& path) {
  auto database = database_.lock();
  *database = TRY(store::Database::open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, {.name = "inventory"}));
  TRY(database->run(kInventorySchema));
  store::Statement check = TRY(store::Statement::prepare(*database, "PRAGMA quick_check(1)"));
  if (!TRY(check.step()) || check.text(0) != "ok") return internal_error(path + " is damaged");
  store::Statement rows =
      TRY(store::Statement::prepare(*database, "SELECT name, uid, version, reported, truncated FROM sites"));
  std::map<std::string, StoredSite> sites;
  while (TRY(rows.step()))
    sites[std::string(rows.text(0))] = {std::string(rows.text(1)), std::string(rows.text(2)),
                                        WallTime(std::chrono::nanoseconds(rows.integer(3))), rows.integer(4) != 0};
  *sites_.lock() = std::move(sites);
  return {};
}

std::optional<StoredSite> ReportDatabase::site(const std::string& name) const {
  auto sites = sites_.lock();
  const auto found = sites->find(name);
  return found == sites->end() ? std::nullopt : std::optional(found->second);
}

Result<std::string> ReportDatabase::objects(const std::string& site, const Kind& kind) const {
  std::string packed;
  {
    auto database = database_.lock();
    store::Statement row =
        TRY(store::Statement::prepare(*database, "SELECT packed FROM objects WHERE site = ? AND resource = ?"));
    if (!TRY(row.bind(1, site).bind(2, kind.gvr.resource).step())) return std::string();
    packed = row.blob(0);
  }
  auto lines = http::gunzip(packed, kind.max_bytes);
  if (!lines) return internal_error("the stored inventory of site " + site + " is damaged");
  return lines;
}

Status ReportDatabase::apply(const std::string& name, const std::string& uid, const Report& report, WallTime now) {
  const bool is_full = report.base.empty();
  if (const auto stored = site(name); !is_full && (!stored || stored->uid != uid || stored->version != report.base))
    return Error(Reason::kConflict, "the report changes another version than the stored one");
  std::map<const Kind*, std::string> packed;
  for (const auto& [kind, changes] : report.changes) {
    std::string lines;
    if (!is_full) lines = TRY(objects(name, *kind));
    packed[kind] = fleet::pack(TRY(apply_changes(*kind, lines, changes)));
  }
  auto database = database_.lock();
  TRY(database->transaction([&]() -> Status {
    if (is_full) TRY(delete_rows(*database, "DELETE FROM objects WHERE site = ?", name));
    store::Statement put = TRY(store::Statement::prepare(*database, "REPLACE INTO objects VALUES (?, ?, ?)"));
    for (const auto& [kind, bytes] : packed)
      TRY(put.bind(1, name).bind(2, kind->gvr.resource).bind_blob(3, bytes).run());
    put = TRY(store::Statement::prepare(*database, "REPLACE INTO sites VALUES (?, ?, ?, ?, ?)"));
    put.bind(1, name).bind(2, uid).bind(3, report.version);
    return put.bind(4, now.time_since_epoch().count()).bind(5, report.truncated ? 1 : 0).run();
  }));
  (*sites_.lock())[name] = {uid, report.version, now, report.truncated};
  return {};
}

Status ReportDatabase::remove(const std::string& site) {
  if (sites_.lock()->erase(site) == 0) return {};
  auto database = database_.lock();
  return database->transaction([&]() -> Status {
    TRY(delete_rows(*database, "DELETE FROM objects WHERE site = ?", site));
    return delete_rows(*database, "DELETE FROM sites WHERE name = ?", site);
  });
}

}  // namespace skerry::inventory
