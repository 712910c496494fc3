#include "lib/http/retry_after.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::http {

std::optional<WallTime> parse_http_date(std::string_view text) {
  const auto words = split(text, ' ');
  if (words.size() != 6 || words[2].size() != 3 || words[5] != "GMT") return std::nullopt;
  const size_t month = std::string_view("JanFebMarAprMayJunJulAugSepOctNovDec").find(words[2]);
  if (month == std::string_view::npos || month % 3 != 0) return std::nullopt;
  const auto time = parse_rfc3339(std::string(words[3]) + "-" + std::to_string(101 + month / 3).substr(1) + "-" +
                                  std::string(words[1]) + "T" + std::string(words[4]) + "Z");
  // So that sums and differences of times stay within WallTime.
  const bool sane = time && *time > WallTime() && *time < WallTime(std::chrono::years(230));
  return sane ? time : std::nullopt;
}

seconds retry_after(const Headers& headers) {
  seconds delay(parse_int(headers.get("Retry-After")).value_or(0));
  const auto until = parse_http_date(headers.get("Retry-After")), now = parse_http_date(headers.get("Date"));
  if (until && now) delay = std::chrono::ceil<seconds>(*until - *now);
  return std::clamp<seconds>(delay, seconds(0), std::chrono::days(7));
}

Error with_retry_after(Error error, const Headers& headers) {
  error.retry_after_s = static_cast<int>(std::min(retry_after(headers), seconds(3600)).count());
  return error;
}

}  // namespace skerry::http
