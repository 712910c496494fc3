#include "store/store/reseal_set_aside.h"

#include <filesystem>
#include <vector>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "store/store/files.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::store {
namespace {

struct StaleEntries {
  std::vector<int64_t> ids;
  bool has_plaintext = false;
};

bool is_set_aside_suffix(std::string_view suffix) {
  for (const std::string_view numbered : {std::string_view("-old."), std::string_view(kUnconfirmedSuffix)})
    if (suffix.starts_with(numbered) && parse_int(suffix.substr(numbered.size()))) return true;
  return suffix == "-replaced" || suffix == "-old";
}

Status find_stale_entries(const std::string& file, const Cipher& cipher, StaleEntries& stale) {
  auto db = TRY(Database::open(file, SQLITE_OPEN_READONLY));
  stale.has_plaintext = TRY(db.number("SELECT value FROM meta WHERE name='traces'")) != 0;
  for (const std::string& prefix : cipher.prefixes()) {
    auto rows = TRY(Statement::prepare(db, "SELECT id, key, value FROM log WHERE key>=?1 AND key<?2 AND deleted=0"));
    const std::string end = prefix_end(prefix);
    rows.bind(1, prefix).bind(2, end);
    while (TRY(rows.step())) {
      const std::string_view key = rows.text(1), written = rows.blob(2);
      if (!cipher.is_stale(key, written) || !cipher.open(key, make_bytes(std::string(written)))) continue;
      stale.ids.push_back(rows.integer(0));
      stale.has_plaintext |= cipher.is_plain(written);
    }
  }
  return {};
}

Status reseal_entries(const std::string& draft, const Cipher& cipher, const std::vector<int64_t>& ids) {
  auto db = TRY(Database::open(draft, SQLITE_OPEN_READWRITE));
  TRY(db.run("PRAGMA journal_mode=OFF; BEGIN; DELETE FROM meta WHERE name='traces'"));
  for (const int64_t id : ids) {
    auto row = TRY(Statement::prepare(db, "SELECT key, value, sum FROM log WHERE id=?1"));
    if (!TRY(row.bind(1, id).step())) continue;
    const std::string key(row.text(0));
    const Bytes written = TRY(checked_value(draft, key, false, row.blob(1), row.integer_or_null(2)));
    const Bytes value = TRY(cipher.open(key, written));
    const Bytes sealed = TRY(cipher.seal(key, value));
    auto update = TRY(Statement::prepare(db, "UPDATE log SET value=?4, sum=?5 WHERE id=?1 AND key=?2 AND deleted=?3"));
    TRY(bind_entry(update, id, key, false, *sealed).run());
    if (!cipher.is_plain(*sealed))
      TRY(db.run("UPDATE meta SET value=" + std::to_string(kSealedFormat) + " WHERE name='format'"));
  }
  return db.run("COMMIT");
}

Status rewrite_set_aside(const std::string& file, const std::string& draft, const Cipher& cipher,
                         const std::vector<int64_t>& ids) {
  TRY(save_snapshot(file, draft, {}));  // Closing the file also merges and removes its write-ahead log.
  if (os::exists(file + "-wal")) return Error(Reason::kServiceUnavailable, "its write-ahead log is in use");
  TRY(reseal_entries(draft, cipher, ids));
  TRY(save_snapshot(draft, file, {}));  // This leaves out the free pages, which have the old values.
  return {};
}

}  // namespace

bool is_set_aside_store(const std::string& path, const std::string& file) {
  return file.starts_with(path) && is_set_aside_suffix(file.substr(path.size()));
}

bool may_have_plaintext(const std::string& file, const Cipher& cipher) {
  StaleEntries stale;
  return !find_stale_entries(file, cipher, stale) || stale.has_plaintext;
}

Status reseal_set_aside_stores(const std::string& path, const Cipher& cipher) {
  static Mutex one_at_a_time;
  const std::lock_guard lock(one_at_a_time);
  const size_t name_at = path.rfind('/') + 1;
  const std::string directory = path.substr(0, name_at), draft = path + ".reseal";
  for (const std::string& unfinished : {draft, draft + ".tmp", path + "-replaced.tmp"}) remove_database(unfinished);
  Status all;
  for (const std::string& name : TRY(os::list_directory(directory + "."))) {
    const std::string file = directory + name;
    if (!is_set_aside_store(path, file)) continue;
    // An interrupted restore leaves a hard link to the store itself.
    if (std::error_code unknown; std::filesystem::equivalent(file, path, unknown)) continue;
    StaleEntries stale;
    Status done = find_stale_entries(file, cipher, stale);
    if (done && (stale.has_plaintext || !stale.ids.empty())) done = rewrite_set_aside(file, draft, cipher, stale.ids);
    remove_database(draft);
    if (done) continue;
    if (stale.has_plaintext) all = internal_error(file + " still has unencrypted data: " + done.error().message);
    else LOG_WARN("store", "cannot re-encrypt " << file << ": " << done.error().message);
  }
  return all;
}

}  // namespace skerry::store
