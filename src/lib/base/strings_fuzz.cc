// Decoders of outside text: no input breaks them, and what they decode encodes back to the same bytes.
#include <cstdint>
#include <cstdlib>

#include "lib/base/clock.h"
#include "lib/base/duration.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "lib/base/time_zone.h"
#include "lib/base/url.h"
#include "lib/base/user_text.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view text(reinterpret_cast<const char*>(data), size);
  if (auto d = base64_decode(text); d && base64_decode(base64_encode(*d)) != d) abort();
  if (auto d = base64url_decode(text); d && base64url_decode(base64url_encode(*d)) != d) abort();
  if (auto d = url_decode(text); d && url_decode(url_encode(*d)) != d) abort();
  if (auto t = parse_rfc3339(text); t && parse_rfc3339(format_rfc3339(*t, 9)) != t) abort();
  if (auto d = parse_exact_duration(text); d && parse_exact_duration(format_duration(*d)).value() != *d) abort();
  if (auto r = IpRange::parse(text); r && IpRange::parse(r->str()).value() != *r) abort();
  for (const auto& zone : {TimeZone::from_rule(text), TimeZone::from_file(text)})
    if (zone) (void)zone->offset_at(WallTime(seconds(1'800'000'000)));
  if (auto d = decode_user_text(text); d && decode_user_text(*d).value() != *d) abort();
  if (auto e = escape_for_terminal(text); escape_for_terminal(e) != e || e.find_first_of("\x1b\r") != e.npos) abort();
  (void)user_lines(text);
  (void)decode_user_secret(text);
  (void)Url::parse(text);
  (void)parse_int(text);
  (void)is_dns_label(text);
  (void)is_qualified_name(text);
  (void)is_label_value(text);
  return 0;
}
