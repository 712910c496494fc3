#include "delivery/fleet/layout/machines_file.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "delivery/fleet/protocol/report.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMaxMachinesFileBytes = 16 << 20, kMaxColumns = 16384, kMaxRows = 100'000;

// By their headings in lower case, without spaces, '-', '_' and '.'.
constexpr std::pair<std::string_view, std::string_view> kMachineColumns[] = {{"site", "site"},
                                                                             {"sitename", "site"},
                                                                             {"timezone", "timeZone"},
                                                                             {"machine", "name"},
                                                                             {"machinename", "name"},
                                                                             {"name", "name"},
                                                                             {"node", "name"},
                                                                             {"nodename", "name"},
                                                                             {"role", "role"},
                                                                             {"serial", "serial"},
                                                                             {"serialnumber", "serial"},
                                                                             {"serialno", "serial"},
                                                                             {"mac", "mac"},
                                                                             {"macaddress", "mac"},
                                                                             {"tpm", "tpm"},
                                                                             {"fingerprint", "fingerprint"}};

struct MachineColumn {
  std::string field{};  // empty if it is ignored
  std::string key{};    // within labels or settings
  bool operator==(const MachineColumn&) const = default;
};

// Cells that were copied from a web page often end in a no-break space.
std::string trimmed_cell(std::string_view cell) {
  constexpr std::string_view kNoBreakSpace = "\u00a0";
  for (cell = trim(cell); cell.starts_with(kNoBreakSpace);) cell = trim(cell.substr(kNoBreakSpace.size()));
  while (cell.ends_with(kNoBreakSpace)) cell = trim(cell.substr(0, cell.size() - kNoBreakSpace.size()));
  return std::string(cell);
}

// RFC 4180, with any separator. Removes one row from `text`.
Result<std::vector<std::string>> take_table_row(std::string_view& text, char separator) {
  std::vector<std::string> cells;
  const std::string ends{separator, '\n'};
  for (bool is_last = false; !is_last;) {
    if (cells.size() == kMaxColumns) return Error(Reason::kInvalid, "there are too many columns");
    while (text.starts_with(' ')) text.remove_prefix(1);
    const bool is_quoted = text.starts_with('"');
    std::string cell;
    while (text.starts_with('"')) {
      const size_t close = text.find('"', 1);
      if (close == std::string_view::npos) return Error(Reason::kInvalid, "a quote is not closed");
      cell += text.substr(1, close - 1);
      text.remove_prefix(close + 1);
      if (text.starts_with('"')) cell += '"';
    }
    const std::string_view rest = text.substr(0, text.find_first_of(ends));
    if (is_quoted && !trim(rest).empty()) return Error(Reason::kInvalid, "text follows a closing quote");
    cells.push_back(trimmed_cell(cell.append(rest)));
    is_last = !text.substr(rest.size()).starts_with(separator);
    text.remove_prefix(std::min(rest.size() + 1, text.size()));
  }
  return cells;
}

Result<MachineColumn> machine_column(const std::string& heading) {
  std::string word = to_lower(heading.substr(0, heading.find(':')));
  std::erase_if(word, [](char c) { return c == ' ' || c == '-' || c == '_' || c == '.' || c == '\n'; });
  if (const size_t colon = heading.find(':'); colon != std::string::npos) {
    const std::string key(trim(heading.substr(colon + 1)));
    if (word == "label" || word == "labels") return MachineColumn{"labels", key};
    if (word == "setting" || word == "settings") return MachineColumn{"settings", to_lower(key)};
    if (!key.empty() && !did_you_mean(word, {"label", "setting"}).empty())
      return Error(Reason::kInvalid, "the column " + in_quotes(heading) + " must begin with label: or setting:");
  }
  for (const auto& [name, field] : kMachineColumns)
    if (word == name) return MachineColumn{std::string(field)};
  return MachineColumn{};
}

// It has a column `site`. "Site:" or "Site: Oslo" without another known column is a title.
bool is_heading_row(const std::vector<std::string>& cells) {
  const auto field_of = [](const std::string& cell) { return machine_column(cell).value_or(MachineColumn()).field; };
  const auto site = std::ranges::find(cells, "site", field_of);
  if (site == cells.end()) return false;
  const auto known = std::ssize(cells) - std::ranges::count(cells, "", field_of);
  return site->find(':') == std::string::npos || (site->ends_with(':') && known > 1);
}

// Returns 0 unless `text` begins with the heading row.
char separator_of_headings(std::string_view text) {
  for (const char separator : {',', ';', '\t', '|'}) {
    std::string_view rest = text;
    if (is_heading_row(take_table_row(rest, separator).value_or(std::vector<std::string>()))) return separator;
  }
  return 0;
}

// A word such as "Total", followed only by numbers.
bool is_row_of_totals(std::vector<std::string> cells) {
  constexpr std::string_view kWords[] = {"total", "totals", "subtotal", "grand total", "sum"};
  std::erase(cells, "");
  const std::string first = cells.empty() ? "" : cells[0];
  std::erase_if(cells, [](const std::string& cell) {
    return std::ranges::none_of(cell, [](unsigned char c) { return std::isalpha(c) != 0; });
  });
  return cells.size() == 1 && cells[0] == first &&
         std::ranges::count(kWords, to_lower(cells[0].substr(0, cells[0].find(':')))) > 0;
}

// "1.23457E+11", in which the spreadsheet has dropped digits.
bool is_in_scientific_notation(const std::string& cell) {
  return to_lower(cell).find("e+") != std::string::npos &&
         cell.find_first_not_of("0123456789.,eE+") == std::string::npos;
}

class MachinesTable {
 public:
  explicit MachinesTable(Declarations& declarations) : declarations_(declarations) {}
  bool has_headings() const { return separator_ != 0; }

  Status take_row(std::string_view& text) {
    if (has_headings()) return add_row(TRY(take_table_row(text, separator_)));
    separator_ = separator_of_headings(text);
    if (has_headings()) return set_headings(TRY(take_table_row(text, separator_)));
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
    return {};
  }

 private:
  Status set_headings(const std::vector<std::string>& headings) {
    std::vector<std::string> ignored;
    for (const std::string& heading : headings) {
      MachineColumn column = TRY(machine_column(heading));
      if (column.field.empty() && !heading.empty()) ignored.push_back(heading);
      if (!column.field.empty() && std::ranges::count(columns_, column) > 0)
        return Error(Reason::kInvalid, "the column " + in_quotes(heading) + " repeats an earlier one");
      columns_.push_back(std::move(column));
    }
    if (!ignored.empty())
      declarations_.notes.push_back(
          short_line("these columns of the machines file are ignored: " + join(ignored, ", ")));
    return {};
  }

  Status add_row(const std::vector<std::string>& cells) {
    if (is_row_of_totals(cells)) {
      if (!std::exchange(has_totals_, true))
        declarations_.notes.emplace_back("rows of totals in the machines file are ignored");
      return {};
    }
    Json site, machine;
    for (size_t i = 0; i < cells.size(); ++i) {
      const std::string& cell = cells[i];
      if (cell.empty()) continue;
      if (i >= columns_.size()) return Error(Reason::kInvalid, "this row has more cells than the heading row");
      const auto& [field, key] = columns_[i];
      if (field.empty()) continue;
      if (find_invalid_utf8(key + cell) != std::string::npos)
        return Error(Reason::kInvalid, "a cell is not in UTF-8. Save the file as CSV UTF-8");
      if (is_in_scientific_notation(cell))
        return Error(Reason::kInvalid,
                     in_quotes(cell) + " is a rounded number. Format its column as text, and enter it again");
      if (field == "labels") site[field][key] = cell;
      else if (field == "settings") machine[field][key] = cell;
      else if (field == "site" || field == "timeZone") site[field] = cell;
      else machine[field] = to_lower(cell);
    }
    if (site.is_null() && machine.is_null()) return {};
    if (++rows_ > kMaxRows) return Error(Reason::kInvalid, "the file can have at most 100,000 rows");
    const std::string name = to_lower(json::str(site, "site"));
    if (name.empty()) return Error(Reason::kInvalid, "this row has no site");
    if (!machine.is_null()) {
      machine.emplace("name", name);
      site["machines"].push_back(std::move(machine));
    }
    return declarations_.add_site(name, site);
  }

  Declarations& declarations_;
  char separator_ = 0;
  std::vector<MachineColumn> columns_;
  size_t rows_ = 0;
  bool has_totals_ = false;
};

}  // namespace

Status read_machines_file(std::string_view bytes, Declarations& declarations) {
  constexpr size_t kLastHeadingLine = 10;
  if (bytes.size() > kMaxMachinesFileBytes) return Error(Reason::kInvalid, "it must not exceed 16 MiB");
  if (bytes.starts_with("PK\3\4")) return Error(Reason::kInvalid, "it is a workbook. Save it as CSV");
  const std::string decoded = TRY(decode_user_bytes(bytes));
  MachinesTable table(declarations);
  size_t line = 1;
  for (std::string_view text = decoded; !text.empty() && (table.has_headings() || line <= kLastHeadingLine);) {
    const std::string_view before = text;
    if (const Status taken = table.take_row(text); !taken) return error_at_line(line, taken.error().message);
    line += static_cast<size_t>(std::ranges::count(before.substr(0, before.size() - text.size()), '\n'));
  }
  if (!table.has_headings()) return Error(Reason::kInvalid, "it needs a heading row with the column site");
  return {};
}

}  // namespace skerry::fleet
