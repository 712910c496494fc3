#include "node/sync/mirror_salvage.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "lib/base/checksum.h"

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
bool each_mirror_row(store::Database& db, const std::string& select, const std::function<void(store::Statement&)>& f,
                     const RowName& bound = {}) {
  auto rows = store::Statement::prepare(db, select.c_str());
  if (!rows) return false;
  rows->bind(1, bound.first).bind(2, bound.second);
  bool texts = true;
  for (;;) {
    const Result<bool> has_row = rows->step();
    if (!has_row) return false;
    if (!*has_row) return texts;
    texts = texts && rows->is_text(0) && rows->is_text(1);
    f(*rows);
  }
}

MirrorRow read_mirror_row(const store::Statement& row) {
  return {std::string(row.blob(0)), std::string(row.blob(1)), std::string(row.blob(2))};
}

bool read_row_sums(store::Database& db, const char* order, RowSums& sums) {
  return each_mirror_row(db, std::string("SELECT * FROM sum") + order,
                         [&](store::Statement& row) { sums[RowName(row.blob(0), row.blob(1))] = row.integer(2); });
}

Status write_row_sums(store::Database& db, const RowSums& sums) {
  auto insert = TRY(store::Statement::prepare(db, "INSERT OR REPLACE INTO sum VALUES(?,?,?)"));
  for (const auto& [name, sum] : sums) TRY(insert.bind(1, name.first).bind(2, name.second).bind(3, sum).run());
  return {};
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

std::string check_mirror(store::Database& db) {
  {
    auto pages = store::Statement::prepare(db, "PRAGMA quick_check(1)");
    if (!pages || !pages->step().value_or(false) || pages->text(0) != "ok")
      return "its database pages are inconsistent";
  }
  if (db.read_only()) return "its header is damaged";
  // That they can be prepared shows that the schema is whole.
  for (const char* use :
       {"INSERT INTO object VALUES(1,2,3)", "DELETE FROM object WHERE value=1", "SELECT sum FROM sum"})
    if (const auto prepared = store::Statement::prepare(db, use); !prepared) return prepared.error().message;
  RowSums sums, lacking;
  std::string wrong;
  RowName before;
  const bool read =
      read_row_sums(db, "", sums) && each_mirror_row(db, "SELECT * FROM object", [&](store::Statement& s) {
        const MirrorRow row = read_mirror_row(s);
        RowName name{row.collection, row.key};
        const auto sum = sums.extract(name);
        if (!sum) lacking[name] = row.sum();
        if (name <= before || (sum && sum.mapped() != row.sum())) wrong = row.collection + " " + row.key;
        before = std::move(name);
      });
  if (!read) return "not all of it can be read";
  if (!sums.empty()) wrong = sums.begin()->first.first + " " + sums.begin()->first.second;
  if (!wrong.empty()) return wrong + " does not match its checksum";
  if (lacking.empty()) return "";
  // The rows are valid without checksums, so a full disk is no error here.
  (void)db.transaction([&] { return write_row_sums(db, lacking); });
  return "";
}

Result<SalvagedMirror> salvage_mirror(const std::string& damaged, store::Database& into) {
  constexpr const char* kOrders[] = {" ORDER BY 1, 2", " ORDER BY 1 DESC, 2 DESC"};  // holes lie between the ends
  store::Database from;  // If it stays closed, no row is read.
  if (auto opened = store::Database::open(damaged, SQLITE_OPEN_READONLY, kMirrorDatabase)) from = std::move(*opened);
  (void)from.run("PRAGMA writable_schema=ON");  // reads over what is wrong with it
  RowSums sums, kept;
  for (const char* order : kOrders) read_row_sums(from, order, sums);

  TRY(into.run("BEGIN"));
  auto insert = TRY(store::Statement::prepare(into, "INSERT OR IGNORE INTO object VALUES(?,?,?)"));
  Status written;
  const auto keep = [&](const MirrorRow& row) {
    if (!kept.emplace(RowName{row.collection, row.key}, row.sum()).second) return;
    if (written) written = insert.bind(1, row.collection).bind(2, row.key).bind_blob(3, row.value).run();
  };
  std::map<RowName, MirrorRow> doubtful;
  const auto take = [&](store::Statement& s) {
    MirrorRow row = read_mirror_row(s);
    const RowName name{row.collection, row.key};
    if (const auto sum = sums.find(name); sum != sums.end() && row.mend(sum->second)) keep(row);
    else doubtful[name] = std::move(row);
  };
  for (const char* order : kOrders) each_mirror_row(from, std::string("SELECT * FROM object") + order, take);
  for (const auto& [name, sum] : sums)
    if (!kept.contains(name)) each_mirror_row(from, "SELECT * FROM object WHERE collection=? AND key=?", take, name);
  from.close();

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
  TRY(written);
  TRY(write_row_sums(into, kept));
  TRY(into.run("COMMIT"));
  return SalvagedMirror{static_cast<int64_t>(kept.size()), static_cast<int64_t>(sums.size())};
}

}  // namespace skerry::agent
