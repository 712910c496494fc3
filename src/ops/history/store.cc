#include "ops/history/store.h"

#include <algorithm>
#include <array>
#include <bit>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "lib/archive/deflate.h"
#include "lib/crypto/sha256.h"
#include "lib/sqlite/wal_buffer.h"

namespace skerry::history {
namespace {

using store::Statement;

// A record's data is a zlib stream whose dictionary is a base: the whole text of an earlier record of its family. Any
// record is therefore read in two steps, however many versions came before it.
constexpr char kTables[] = R"(
  CREATE TABLE IF NOT EXISTS records(stamp INTEGER PRIMARY KEY, type INTEGER, subject INTEGER, resource TEXT, ns TEXT,
                                     base INTEGER, data BLOB);
  CREATE INDEX IF NOT EXISTS records_by_subject ON records(subject, type);
  CREATE TABLE IF NOT EXISTS bases(id INTEGER PRIMARY KEY, family INTEGER, data BLOB);
  CREATE INDEX IF NOT EXISTS bases_by_family ON bases(family);
  CREATE TABLE IF NOT EXISTS objects(id INTEGER PRIMARY KEY, resource TEXT, ns TEXT, name TEXT, owner INTEGER,
                                     created INTEGER, deleted INTEGER);
  CREATE TABLE IF NOT EXISTS properties(name TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID;)";

// With exclusive locking there is no shared-memory file, so the record can be read on a full disk.
constexpr char kPragmas[] = R"(
  PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA secure_delete=OFF;
  PRAGMA wal_autocheckpoint=128; PRAGMA cache_size=-512;
  PRAGMA temp_store=MEMORY; PRAGMA cell_size_check=ON;)";

constexpr size_t kLargestRecordBytes = 8 << 20;
constexpr size_t kRowOverheadBytes = 64;
// A family can alternate between a few shapes, as a pod does between Pending and Running.
constexpr int64_t kBasesTried = 4;
constexpr size_t kMisfitsOfUnlikeRecords = 8, kMisfitsPerNewBase = 32;
constexpr size_t kMostCachedFamilies = 256, kMostCachedBaseBytes = 1 << 20;

// Names are chosen by users, so the hash must resist collisions.
int64_t hash_of_name(std::string_view name) {
  uint64_t value = 0;
  for (const char byte : crypt::sha256(name).substr(0, 8)) value = value << 8 | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(value >> 1);
}

std::string deflate_record(std::string_view text, std::string_view base) {
  std::string data;
  archive::Deflater({.format = archive::Format::kZlib, .level = 6, .memory_level = 5, .dictionary = base})
      .deflate(text, archive::Flush::kFinish, data);
  return data;
}

// Returns an empty text for corrupt data.
std::string inflate_record(std::string_view data, std::string_view base) {
  archive::Inflater inflater(archive::Format::kZlib, base);
  std::string text;
  std::array<char, 8192> buffer;
  while (!inflater.finished()) {
    const auto piece = inflater.inflate(data, buffer);
    if (!piece || (piece->empty() && !inflater.finished()) || text.size() > kLargestRecordBytes) return "";
    text += *piece;
  }
  return text;
}

// Texts are not copied, and must outlive the statement.
template <class... Values>
Result<Statement> bound(const store::Database& db, const char* sql, const Values&... values) {
  Statement statement = TRY(Statement::prepare(db, sql));
  [[maybe_unused]] int index = 0;
  (statement.bind(++index, values), ...);
  return statement;
}

template <class... Values>
Status execute(const store::Database& db, const char* sql, const Values&... values) {
  return TRY(bound(db, sql, values...)).run();
}

// The first column of the first row, or 0.
template <class... Values>
Result<int64_t> first_number(const store::Database& db, const char* sql, const Values&... values) {
  Statement rows = TRY(bound(db, sql, values...));
  return TRY(rows.step()) ? rows.integer(0) : 0;
}

RecordHead head_in(const Statement& row) {
  return {row.integer(0), static_cast<RecordType>(std::clamp<int64_t>(row.integer(1), 0, 255)), row.integer(2),
          std::string(row.text(3)), std::string(row.text(4))};
}

}  // namespace

int64_t Subject::id() const { return resource.empty() ? 0 : hash_of_name(resource + "/" + ns + "/" + name); }

Result<std::unique_ptr<Store>> Store::open(const std::string& path, int64_t max_bytes) {
  auto opened = std::make_unique<Store>();
  opened->db_ = TRY(store::Database::open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                                          {.name = "flight recorder", .busy_timeout_ms = 0}));
  if (const Status ready = opened->set_up(max_bytes); !ready)
    return Error(opened->is_corrupt() ? Reason::kInvalid : Reason::kServiceUnavailable, ready.error().message);
  return opened;
}

Status Store::set_up(int64_t max_bytes) {
  TRY(db_.run(kPragmas));
  const int64_t page_bytes = TRY(db_.number("PRAGMA page_size"));
  TRY(db_.run("PRAGMA max_page_count=" + std::to_string(max_bytes / page_bytes)));
  // After a large transaction, the write-ahead log must shrink to its share of the recorder's limit (journal.cc).
  TRY(db_.run("PRAGMA journal_size_limit=" + std::to_string(std::min<int64_t>(max_bytes / 7, 1 << 20))));
  TRY(db_.transaction([this] { return db_.run(kTables); }));
  TRY(store::buffer_wal_writes(db_));
  insert_record_ = TRY(Statement::prepare(db_, "INSERT INTO records VALUES(?, ?, ?, ?, ?, ?, ?)"));
  upsert_object_ =
      TRY(Statement::prepare(db_,
                             "INSERT INTO objects VALUES(?1, ?2, ?3, ?4, ?5, ?6, NULL) ON CONFLICT(id) DO UPDATE "
                             "SET owner = ?5, deleted = NULL WHERE owner != ?5 OR deleted IS NOT NULL"));
  return {};
}

bool Store::is_corrupt() const {
  // The statements are constant, so one that is in error or violates a constraint has met damaged contents.
  const int code = db_.last_code();
  return code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR || code == SQLITE_CONSTRAINT;
}

Status Store::begin() {
  uncommitted_bytes_ += kRowOverheadBytes;
  return db_.in_transaction() ? Status() : db_.run("BEGIN IMMEDIATE");
}

Status Store::commit() {
  uncommitted_bytes_ = 0;
  return db_.in_transaction() ? db_.run("COMMIT") : Status();
}

void Store::roll_back() {
  forget_bases();
  uncommitted_bytes_ = 0;
  if (db_.in_transaction()) (void)db_.run("ROLLBACK");
}

Status Store::set_large_cache(bool is_large) {
  if (std::exchange(has_large_cache_, is_large) == is_large) return {};
  return db_.run(is_large ? "PRAGMA cache_size=-4096" : "PRAGMA cache_size=-512");
}

void Store::forget_bases() {
  families_.clear();
  cached_base_bytes_ = 0;
}

Result<Store::Family*> Store::family_named(std::string_view family) {
  if (families_.size() > kMostCachedFamilies || cached_base_bytes_ > kMostCachedBaseBytes) forget_bases();
  if (const auto known = families_.find(family); known != families_.end()) return &known->second;
  std::vector<Base> bases;
  Statement rows = TRY(bound(db_, "SELECT id, data FROM bases WHERE family = ? ORDER BY id DESC LIMIT ?",
                             hash_of_name(family), kBasesTried));
  while (TRY(rows.step()))
    if (const std::string text = inflate_record(rows.blob(1), {}); !text.empty())
      bases.push_back({rows.integer(0), text, archive::DictionaryId(text), rows.blob(1).size()});
  for (const Base& base : bases) cached_base_bytes_ += base.text.size();
  return &families_.emplace(family, Family{std::move(bases)}).first->second;
}

// A base is good enough if the record takes at most three fifths of what it would take alone.
Result<Store::Packed> Store::pack(std::string_view family, std::string_view text) {
  if (text.empty()) return Packed{};
  auto& [bases, misfits] = *TRY(family_named(family));
  // Where new bases have not helped, only an occasional record tries whether that has changed.
  if (is_burst_) ++misfits;
  const bool are_unlike = is_burst_ && misfits > kMisfitsOfUnlikeRecords && misfits % kMisfitsPerNewBase != 0;
  for (auto base = bases.begin(); base != bases.end(); ++base) {
    if (base->text.size() + text.size() > archive::kDeflateWindowBytes) continue;
    const size_t alone = base->compressed_bytes * text.size() / base->text.size();  // if they compress alike
    const size_t most = are_unlike ? 2 * alone : is_burst_ ? alone : alone * 3 / 5;
    const auto matches = find_matches(text, base->text, most);
    if (!matches) continue;
    Packed packed{base->id, archive::deflate_matches(text, *matches, base->dictionary)};
    if (packed.data.size() > most) continue;
    if (packed.data.size() <= alone) misfits = 0;
    std::rotate(bases.begin(), base, base + 1);
    return packed;
  }
  const std::string alone = deflate_record(text, {});
  for (const Base& base : is_burst_ ? std::span<Base>() : bases) {
    Packed packed{base.id, deflate_record(text, base.text)};
    if (packed.data.size() * 5 > alone.size() * 3) continue;
    // This search is many times slower than the one above, so a new base is tried at growing intervals.
    if (slow_fits_.size() > kMostCachedFamilies) slow_fits_.clear();
    if (const size_t slow_fits = ++slow_fits_[hash_of_name(family)]; slow_fits > 1 && std::has_single_bit(slow_fits))
      break;
    return packed;
  }
  Statement insert = TRY(bound(db_, "INSERT INTO bases(family, data) VALUES(?, ?)", hash_of_name(family)));
  TRY(insert.bind_blob(2, alone).run());
  uncommitted_bytes_ += alone.size();
  const int64_t id = TRY(db_.number("SELECT last_insert_rowid()"));
  if (bases.size() == kBasesTried) bases.pop_back();
  cached_base_bytes_ += text.size();
  bases.insert(bases.begin(), {id, std::string(text), archive::DictionaryId(text), alone.size()});
  return Packed{id, ""};  // without data, a record is equal to its base
}

int64_t Store::id_of(const Subject& subject) {
  if (last_subject_.first != subject) last_subject_ = {subject, subject.id()};
  return last_subject_.second;
}

Status Store::append(Stamp stamp, RecordType type, const Subject& subject, std::string_view family, const Json& body) {
  return append_text(stamp, type, subject, family, body.is_null() ? "" : json::dump(body));
}

Status Store::append_text(Stamp stamp, RecordType type, const Subject& subject, std::string_view family,
                          std::string_view text) {
  TRY(begin());
  const Packed packed = TRY(pack(family, text));
  uncommitted_bytes_ += packed.data.size();
  insert_record_.bind(1, stamp).bind(2, static_cast<int64_t>(type)).bind(3, id_of(subject));
  if (type >= RecordType::kChange) insert_record_.bind(4, subject.resource).bind(5, subject.ns);
  return insert_record_.bind(6, packed.base).bind_blob(7, packed.data).run();
}

Status Store::append_version(Stamp stamp, const Subject& subject, int64_t owner, std::string_view family,
                             std::string_view text) {
  TRY(append_text(stamp, RecordType::kVersion, subject, family, text));
  if (text.empty()) return execute(db_, "UPDATE objects SET deleted = ? WHERE id = ?", stamp, id_of(subject));
  upsert_object_.bind(1, id_of(subject)).bind(2, subject.resource).bind(3, subject.ns).bind(4, subject.name);
  return upsert_object_.bind(5, owner).bind(6, stamp).run();
}

Status Store::replace_body(Stamp stamp, std::string_view family, const Json& body) {
  TRY(begin());
  const Packed packed = TRY(pack(family, json::dump(body)));
  return TRY(bound(db_, "UPDATE records SET base = ?2, data = ?3 WHERE stamp = ?1", stamp, packed.base))
      .bind_blob(3, packed.data)
      .run();
}

Status Store::set_property(std::string_view name, std::string_view value) {
  TRY(begin());
  return execute(db_, "INSERT OR REPLACE INTO properties VALUES(?, ?)", name, value);
}

Status Store::prune(Stamp cutoff) {
  forget_bases();
  TRY(begin());
  TRY(execute(db_,
              "DELETE FROM records AS old WHERE stamp < ?1 AND (type != 0 OR base = 0 OR EXISTS (SELECT 1 FROM records "
              "WHERE subject = old.subject AND type = 0 AND stamp > old.stamp AND stamp < ?1))",
              cutoff));
  TRY(execute(db_, "DELETE FROM objects WHERE deleted < ?", cutoff));
  return execute(db_, "DELETE FROM bases WHERE id NOT IN (SELECT base FROM records)");
}

Status Store::move_back(Stamp after, Stamp distance) {
  TRY(begin());
  TRY(execute(db_, "UPDATE records SET stamp = stamp - ?2 WHERE stamp > ?1", after, distance));
  TRY(execute(db_, "UPDATE objects SET created = created - ?2 WHERE created > ?1", after, distance));
  return execute(db_, "UPDATE objects SET deleted = deleted - ?2 WHERE deleted > ?1", after, distance);
}

Result<Json> Store::body(Stamp stamp) {
  Statement row =
      TRY(bound(db_, "SELECT records.data, bases.data FROM records JOIN bases ON id = base WHERE stamp = ?", stamp));
  if (!TRY(row.step())) return Json();
  std::string text = inflate_record(row.blob(1), {});
  if (!row.blob(0).empty()) text = inflate_record(row.blob(0), text);
  auto value = json::parse_json(text);
  return value && value->is_object() ? std::move(*value) : Json();
}

Result<Json> Store::version_at(int64_t subject, Stamp at) {
  return body(TRY(first_number(
      db_, "SELECT stamp FROM records WHERE subject = ? AND type = 0 AND stamp <= ? ORDER BY stamp DESC LIMIT 1",
      subject, at)));
}

Result<std::vector<Subject>> Store::subjects_at(const std::string& resource, const std::string& ns, Stamp at) {
  Statement rows = TRY(bound(db_,
                             "SELECT resource, ns, name FROM objects WHERE ?1 IN ('', resource) AND ?2 IN ('', ns) AND "
                             "created <= ?3 AND (deleted IS NULL OR deleted > ?3) ORDER BY ns, name",
                             resource, ns, at));
  std::vector<Subject> found;
  while (TRY(rows.step()))
    found.push_back({std::string(rows.text(0)), std::string(rows.text(1)), std::string(rows.text(2))});
  return found;
}

Result<std::vector<int64_t>> Store::existing_ids() {
  Statement rows = TRY(bound(db_, "SELECT id FROM objects WHERE deleted IS NULL ORDER BY id"));
  std::vector<int64_t> ids;
  while (TRY(rows.step())) ids.push_back(rows.integer(0));
  return ids;
}

Result<Subject> Store::subject_with_id(int64_t id) {
  Statement row = TRY(bound(db_, "SELECT resource, ns, name FROM objects WHERE id = ?", id));
  if (!TRY(row.step())) return Subject{};
  return Subject{std::string(row.text(0)), std::string(row.text(1)), std::string(row.text(2))};
}

Result<std::vector<int64_t>> Store::with_dependents(int64_t subject) {
  std::multimap<int64_t, int64_t> owned;
  Statement rows = TRY(bound(db_, "SELECT owner, id FROM objects WHERE owner != 0"));
  while (TRY(rows.step())) owned.emplace(rows.integer(0), rows.integer(1));
  if (!owned.contains(subject) && TRY(first_number(db_, "SELECT 1 FROM records WHERE subject = ?", subject)) == 0)
    return std::vector<int64_t>();
  std::set<int64_t> found{subject};
  for (std::vector<int64_t> owners{subject}; !owners.empty();) {
    const auto [first, last] = owned.equal_range(owners.back());
    owners.pop_back();
    for (auto dependent = first; dependent != last; ++dependent)
      if (found.insert(dependent->second).second) owners.push_back(dependent->second);
  }
  return std::vector(found.begin(), found.end());
}

Status Store::scan_entries(Stamp since, Stamp until, const std::function<Result<bool>(const RecordHead&)>& visit) {
  Statement rows = TRY(bound(db_,
                             "SELECT stamp, type, subject, resource, ns FROM records "
                             "WHERE stamp BETWEEN ? AND ? AND type >= ? ORDER BY stamp DESC",
                             since, until, static_cast<int64_t>(RecordType::kChange)));
  while (TRY(rows.step()))
    if (!TRY(visit(head_in(rows)))) break;
  return {};
}

Result<std::vector<Stamp>> Store::samples(Stamp since, Stamp until) {
  Statement rows = TRY(
      bound(db_, "SELECT stamp FROM records WHERE subject = 0 AND type = 1 AND stamp BETWEEN ? AND ? ORDER BY stamp",
            since, until));
  std::vector<Stamp> found;
  while (TRY(rows.step())) found.push_back(rows.integer(0));
  return found;
}

Result<RecordHead> Store::nearest(const char* sql, Stamp at) {
  Statement row = TRY(bound(db_, sql, at));
  return TRY(row.step()) ? head_in(row) : RecordHead{};
}

Result<RecordHead> Store::at_or_before(Stamp at) {
  return nearest("SELECT stamp, type, subject, resource, ns FROM records WHERE stamp <= ? ORDER BY stamp DESC LIMIT 1",
                 at);
}

Result<RecordHead> Store::after(Stamp at) {
  return nearest("SELECT stamp, type, subject, resource, ns FROM records WHERE stamp > ? ORDER BY stamp LIMIT 1", at);
}

Result<Stamp> Store::sample_from_end(int64_t count) {
  return first_number(db_, "SELECT stamp FROM records WHERE subject = 0 AND type = 1 ORDER BY stamp DESC LIMIT ?, 1",
                      count);
}

Result<Stamp> Store::oldest_part(Stamp since, int parts) {
  const int64_t count = TRY(first_number(db_, "SELECT count(*) FROM records WHERE stamp >= ?", since));
  return first_number(db_, "SELECT stamp FROM records WHERE stamp >= ? ORDER BY stamp LIMIT ?, 1", since,
                      count / parts + 1);
}

Result<int64_t> Store::bytes_since(Stamp since) {
  return first_number(db_, "SELECT sum(length(data) + ?) FROM records WHERE stamp >= ?",
                      static_cast<int64_t>(kRowOverheadBytes), since);
}

Result<std::string> Store::property(std::string_view name) {
  Statement row = TRY(bound(db_, "SELECT value FROM properties WHERE name = ?", name));
  return TRY(row.step()) ? std::string(row.text(0)) : std::string();
}

}  // namespace skerry::history
