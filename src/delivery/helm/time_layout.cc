#include "delivery/helm/time_layout.h"

#include <algorithm>
#include <cctype>

#include "lib/base/strings.h"

namespace skerry::helm {
namespace {

// Of two words that begin alike, the longer stands first.
struct LayoutWord {
  std::string_view word;
  DatePart part;
  const char* names = nullptr;  // for 0, 1, ...; without them it is a number as wide as the word
};
constexpr LayoutWord kLayoutWords[] = {
    {"January", kMonth, "? January February March April May June July August September October November December"},
    {"Jan", kMonth, "? Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"},
    {"Monday", kWeekday, "Sunday Monday Tuesday Wednesday Thursday Friday Saturday"},
    {"Mon", kWeekday, "Sun Mon Tue Wed Thu Fri Sat"},
    {"PM", kHalfDay, "AM PM"},
    {"pm", kHalfDay, "am pm"},
    {"MST", kZone, "UTC GMT"},
    {"Z07:00:00", kOffset},
    {"Z070000", kOffset},
    {"Z07:00", kOffset},
    {"Z0700", kOffset},
    {"Z07", kOffset},
    {"-07:00:00", kOffset},
    {"-070000", kOffset},
    {"-07:00", kOffset},
    {"-0700", kOffset},
    {"-07", kOffset},
    {"002", kYearDay},
    {"__2", kYearDay},
    {"2006", kYear},
    {"06", kShortYear},
    {"15", kHour},
    {"01", kMonth},
    {"1", kMonth},
    {"02", kDay},
    {"_2", kDay},
    {"2", kDay},
    {"03", kHalfDayHour},
    {"3", kHalfDayHour},
    {"04", kMinute},
    {"4", kMinute},
    {"05", kSecond},
    {"5", kSecond},
};

std::optional<LayoutWord> layout_word(std::string_view layout) {
  const auto at = [&](size_t i) { return i < layout.size() ? static_cast<unsigned char>(layout[i]) : 0; };
  if ((at(0) == '.' || at(0) == ',') && (at(1) == '0' || at(1) == '9')) {
    const size_t end = std::min(layout.find_first_not_of(layout[1], 1), layout.size());
    if (!std::isdigit(at(end))) return LayoutWord{layout.substr(0, end), kFraction};
  }
  for (const LayoutWord& word : kLayoutWords) {
    const bool begins_another_word = (word.word == "Jan" || word.word == "Mon") && std::islower(at(3));
    if (layout.starts_with(word.word) && !layout.starts_with("_2006") && !begins_another_word) return word;
  }
  return std::nullopt;
}

std::string widened(int64_t number, size_t width, char fill = '0') {
  const std::string text = std::to_string(number);
  return std::string(width - std::min(width, text.size()), fill) + text;
}

std::string word_text(const LayoutWord& word, int64_t value) {
  if (word.part == kOffset || (word.part == kZone && value != 0)) {
    if (value == 0 && word.word[0] == 'Z') return "Z";
    const std::string_view form = word.part == kZone ? "-0700" : word.word;
    const std::string colon = form.find(':') != form.npos ? ":" : "";
    const int64_t size = std::abs(value);
    std::string text = (value < 0 ? "-" : "+") + widened(size / 3600, 2);
    if (form.size() > 3) text += colon + widened(size / 60 % 60, 2);
    return form.size() > 6 ? text + colon + widened(size % 60, 2) : text;
  }
  if (word.names != nullptr) return std::string(split(word.names, ' ')[static_cast<size_t>(value)]);
  if (word.part != kFraction) return widened(value, word.word.size(), word.word[0] == '_' ? ' ' : '0');
  const std::string text = (word.word[0] + widened(value, 9)).substr(0, word.word.size());
  return word.word[1] == '9' ? text.substr(0, text.find_last_not_of(".,0") + 1) : text;
}

// Takes the words of a layout from a text.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : text_(text) {}
  bool at_end() const { return text_.empty(); }

  bool take(std::string_view part) {
    if (to_lower(text_.substr(0, part.size())) != to_lower(part)) return false;
    text_.remove_prefix(part.size());
    return true;
  }

  int64_t fraction() {
    if (text_.size() < 2 || !std::isdigit(static_cast<unsigned char>(text_[1])) || !(take(".") || take(","))) return 0;
    const std::string_view digits = text_.substr(0, text_.find_first_not_of("0123456789"));
    text_.remove_prefix(digits.size());
    return parse_int((std::string(digits) + "00000000").substr(0, 9)).value_or(0);
  }

  std::optional<int64_t> word(const LayoutWord& word) {
    if (word.part == kFraction) return fraction();
    if (word.part == kOffset) return offset(word.word);
    if (word.part == kZone) {  // as in Go, a zone that is only named is UTC
      const size_t size = std::min(text_.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ"), text_.size());
      text_.remove_prefix(size);
      return size >= 3 && size <= 5 ? std::optional<int64_t>(0) : std::nullopt;
    }
    if (word.names != nullptr) {
      const auto names = split(word.names, ' ');
      const auto found = std::ranges::find_if(names, [&](std::string_view name) { return take(name); });
      return found == names.end() ? std::nullopt : std::optional<int64_t>(found - names.begin());
    }
    for (size_t i = 0; word.word[i] == '_'; ++i) take(" ");
    const bool is_padded = word.word[0] == '0' || word.part == kYear;
    return number(is_padded ? word.word.size() : 1, std::max<size_t>(word.word.size(), 2));
  }

 private:
  std::optional<int64_t> number(size_t least, size_t most) {
    const std::string_view digits = text_.substr(0, std::min(most, text_.find_first_not_of("0123456789")));
    text_.remove_prefix(digits.size());
    return digits.size() >= least ? parse_int(digits) : std::nullopt;
  }

  std::optional<int64_t> offset(std::string_view form) {
    if (form[0] == 'Z' && take("Z")) return 0;
    const int64_t sign = take("-") ? -1 : take("+") ? 1 : 0;
    const int fields = form.size() > 6 ? 3 : form.size() > 3 ? 2 : 1;
    int64_t total = 0;
    for (int64_t i = 0, unit = 3600; i < fields; ++i, unit /= 60) {
      if (i > 0 && form[3] == ':' && !take(":")) return std::nullopt;
      const auto count = number(2, 2);
      if (sign == 0 || !count || *count > (i == 0 ? 24 : 60)) return std::nullopt;
      total += *count * unit;
    }
    return sign * total;
  }

  std::string_view text_;
};

std::optional<ZonedTime> time_of_parts(const DateParts& parts) {
  const int64_t first = days_since_1970(parts[kYear], parts[kYearDay] > 0 ? 1 : parts[kMonth], 1);
  const int64_t next = days_since_1970(parts[kYear], parts[kYearDay] > 0 ? 13 : parts[kMonth] + 1, 1);
  const int64_t day = parts[kYearDay] > 0 ? parts[kYearDay] : parts[kDay];
  if (parts[kMonth] < 1 || parts[kMonth] > 12 || day < 1 || day > next - first || parts[kHour] > 23 ||
      parts[kMinute] > 59 || parts[kSecond] > 59)
    return std::nullopt;
  const int64_t local = (first + day - 1) * kDaySeconds + parts[kHour] * 3600 + parts[kMinute] * 60 + parts[kSecond];
  return ZonedTime{{local - parts[kOffset], static_cast<int32_t>(parts[kFraction])}, parts[kOffset]};
}

}  // namespace

int64_t days_since_1970(int64_t year, int64_t month, int64_t day) {
  const int64_t months = std::clamp<int64_t>(year * 12 + month - 1, 0, 12 * 10'001);
  const std::chrono::sys_days first =
      std::chrono::year(static_cast<int>(months / 12)) / static_cast<int>(months % 12 + 1) / 1;
  return first.time_since_epoch().count() + day - 1;
}

DateParts date_parts(const ZonedTime& zoned) {
  const int64_t since_zero = std::max<int64_t>(zoned.time.unix_seconds + zoned.offset - kYearZero, 0);
  const int64_t days = since_zero / kDaySeconds + kYearZero / kDaySeconds, second = since_zero % kDaySeconds;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  DateParts parts{static_cast<int>(date.year()),
                  static_cast<unsigned>(date.month()),
                  static_cast<unsigned>(date.day()),
                  second / 3600,
                  second / 60 % 60,
                  second % 60};
  parts[kShortYear] = parts[kYear] % 100;
  parts[kHalfDayHour] = (parts[kHour] + 11) % 12 + 1;
  parts[kHalfDay] = parts[kHour] / 12;
  parts[kWeekday] = (since_zero / kDaySeconds + 6) % 7;
  parts[kYearDay] = days - days_since_1970(parts[kYear], 1, 1) + 1;
  parts[kOffset] = parts[kZone] = zoned.offset;
  parts[kFraction] = zoned.time.nanos;
  return parts;
}

std::string by_layout(std::string_view layout, const DateParts& parts) {
  std::string out;
  while (!layout.empty()) {
    const auto word = layout_word(layout);
    out += word ? word_text(*word, parts[word->part]) : std::string(1, layout[0]);
    layout.remove_prefix(word ? word->word.size() : 1);
  }
  return out;
}

std::optional<ZonedTime> read_time(std::string_view layout, std::string_view text) {
  DateParts parts{0, 1, 1};
  TimeReader reader(text);
  while (!layout.empty()) {
    const auto word = layout_word(layout);
    if (!word) {
      if (!reader.take(layout.substr(0, 1))) return std::nullopt;
      layout.remove_prefix(1);
      continue;
    }
    const auto value = reader.word(*word);
    if (!value) return std::nullopt;
    parts[word->part] = *value;
    if (word->part == kShortYear) parts[kYear] = *value + (*value < 69 ? 2000 : 1900);
    if (word->part == kHalfDayHour) parts[kHour] = *value;
    if (word->part == kHalfDay) parts[kHour] = parts[kHour] % 12 + 12 * *value;
    layout.remove_prefix(word->word.size());
    // Seconds may have a fraction that the layout does not show.
    if (const auto next = layout_word(layout); word->part == kSecond && (!next || next->part != kFraction))
      parts[kFraction] = reader.fraction();
  }
  return reader.at_end() ? time_of_parts(parts) : std::nullopt;
}

}  // namespace skerry::helm
