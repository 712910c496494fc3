#include "node/sync/mirror_salvage.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "lib/base/checksum.h"
#include "node/sync/mirror_statement.h"

namespace skerry::agent {
namespace {

using RowName = std::pair<std::string, std::string>;
using RowSums = std::map<RowName, int64_t>;

std::string row_in_one(const MirrorRow& row) { return row.collection + '\0' + row.key + '\0' + row.value; }

// The second sum says whether it was the right bit that the first has named.
int64_t both_sums(std::string_view text) {
  const uint64_t second = ::adler32_z(1, reinterpret_cast<const Bytef*>(text.data()), text.size());
  return static_cast<int64_t>(second << 32 | crc_of(text));
}

// Reads until a page is damaged. True if all was read, and names are texts: one bit makes a blob of one.
bool each_mirror_row(sqlite3* db, const std::string& select, const std::function<void(MirrorStatement&)>& f,
                     const RowName& bound = {}) {
  MirrorStatement rows(db, select.c_str());
  rows.bind(1, bound.first);
  rows.bind(2, bound.second);
  bool texts = true;
  int code;
  while ((code = sqlite3_step(rows.s)) == SQLITE_ROW) {
    texts = texts && sqlite3_column_type(rows.s, 0) == SQLITE_TEXT && sqlite3_column_type(rows.s, 1) == SQLITE_TEXT;
    f(rows);
  }
  return code == SQLITE_DONE && texts;
}

bool read_row_sums(sqlite3* db, const char* order, RowSums& sums) {
  return each_mirror_row(db, std::string("SELECT * FROM sum") + order, [&](MirrorStatement& row) {
    sums[{row.text(0), row.text(1)}] = sqlite3_column_int64(row.s, 2);
  });
}

bool write_row_sums(sqlite3* db, const RowSums& sums) {
  MirrorStatement insert(db, "INSERT OR REPLACE INTO sum VALUES(?,?,?)");
  return std::ranges::all_of(sums, [&](const auto& one) {
    sqlite3_bind_int64(insert.s, 3, one.second);
    return insert.run(one.first.first, one.first.second);
  });
}

}  // namespace

int64_t MirrorRow::sum() const { return both_sums(row_in_one(*this)); }

bool MirrorRow::mend(int64_t written) {
  std::string text = row_in_one(*this);
  if (std::popcount(static_cast<uint64_t>(both_sums(text) ^ written)) <= 1) return true;
  if (!mend_bit(text, static_cast<uint32_t>(written)) || both_sums(text) != written) return false;
  const size_t first = text.find('\0'), second = text.find('\0', first + 1);
  *this = {text.substr(0, first), text.substr(first + 1, second - first - 1), text.substr(second + 1)};
  return true;
}

std::string check_mirror(sqlite3* db) {
  {
    MirrorStatement pages(db, "PRAGMA quick_check(1)");
    if (sqlite3_step(pages.s) != SQLITE_ROW || pages.text(0) != "ok") return "its pages do not fit together";
  }
  if (sqlite3_db_readonly(db, "main") == 1) return "its header is damaged";
  // That they can be prepared shows that the schema is whole.
  for (const char* use :
       {"INSERT INTO object VALUES(1,2,3)", "DELETE FROM object WHERE value=1", "SELECT sum FROM sum"})
    if (!MirrorStatement(db, use).s) return sqlite3_errmsg(db);
  RowSums sums, lacking;
  std::string wrong;
  RowName before;
  const bool read = read_row_sums(db, "", sums) && each_mirror_row(db, "SELECT * FROM object", [&](MirrorStatement& s) {
                      const MirrorRow row{s.text(0), s.text(1), s.text(2)};
                      RowName name{row.collection, row.key};
                      const auto sum = sums.extract(name);
                      if (!sum) lacking[name] = row.sum();
                      if (name <= before || (sum && sum.mapped() != row.sum())) wrong = row.collection + " " + row.key;
                      before = std::move(name);
                    });
  if (!read) return "not all of it can be read";
  if (!sums.empty()) wrong = sums.begin()->first.first + " " + sums.begin()->first.second;
  if (!wrong.empty()) return wrong + " is not what was written";
  if (lacking.empty()) return "";
  sqlite3_exec(db, "BEGIN", nullptr, nullptr, nullptr);
  if (!write_row_sums(db, lacking) || sqlite3_exec(db, "COMMIT", nullptr, nullptr, nullptr) != SQLITE_OK)
    sqlite3_exec(db, "ROLLBACK", nullptr, nullptr, nullptr);
  return "";
}

std::optional<SalvagedMirror> salvage_mirror(const std::string& damaged, sqlite3* into) {
  constexpr const char* kOrders[] = {" ORDER BY 1, 2", " ORDER BY 1 DESC, 2 DESC"};  // holes lie between the ends
  sqlite3* from = nullptr;
  sqlite3_open_v2(damaged.c_str(), &from, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, nullptr);
  sqlite3_exec(from, "PRAGMA writable_schema=ON", nullptr, nullptr, nullptr);  // reads over what is wrong with it
  RowSums sums, kept;
  for (const char* order : kOrders) read_row_sums(from, order, sums);

  bool written = sqlite3_exec(into, "BEGIN", nullptr, nullptr, nullptr) == SQLITE_OK;
  MirrorStatement insert(into, "INSERT OR IGNORE INTO object VALUES(?,?,?)");
  const auto keep = [&](const MirrorRow& row) {
    if (!kept.emplace(RowName{row.collection, row.key}, row.sum()).second) return;
    sqlite3_bind_blob(insert.s, 3, row.value.data(), static_cast<int>(row.value.size()), SQLITE_STATIC);
    written = written && insert.run(row.collection, row.key);
  };
  std::map<RowName, MirrorRow> doubtful;
  const auto take = [&](MirrorStatement& s) {
    MirrorRow row{s.text(0), s.text(1), s.text(2)};
    const RowName name{row.collection, row.key};
    if (const auto sum = sums.find(name); sum != sums.end() && row.mend(sum->second)) keep(row);
    else doubtful[name] = std::move(row);
  };
  for (const char* order : kOrders) each_mirror_row(from, std::string("SELECT * FROM object") + order, take);
  for (const auto& [name, sum] : sums)
    if (!kept.contains(name)) each_mirror_row(from, "SELECT * FROM object WHERE collection=? AND key=?", take, name);
  sqlite3_close(from);

  // A name may be what has changed, the row's or the sum's.
  std::erase_if(sums, [&](const auto& sum) { return kept.contains(sum.first); });
  constexpr size_t kMostPairs = 1000;
  if (doubtful.size() * sums.size() <= kMostPairs)
    for (auto row = doubtful.begin(); row != doubtful.end();) {
      const auto sum = std::ranges::find_if(sums, [&](const auto& one) { return row->second.mend(one.second); });
      if (sum == sums.end()) {
        ++row;
        continue;
      }
      keep(row->second);
      sums.erase(sum);
      row = doubtful.erase(row);
    }
  // If each sum has found its row, the others have lost only their sums, or never had one.
  if (sums.empty())
    for (const auto& [name, row] : doubtful) keep(row);
  if (!written || !write_row_sums(into, kept) || sqlite3_exec(into, "COMMIT", nullptr, nullptr, nullptr) != SQLITE_OK)
    return std::nullopt;
  return SalvagedMirror{static_cast<int64_t>(kept.size()), static_cast<int64_t>(sums.size())};
}

}  // namespace skerry::agent
