// How long a server asks its client to wait. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/http/headers.h"

namespace skerry::http {

std::optional<WallTime> parse_http_date(std::string_view text);  // "Sun, 06 Nov 1994 08:49:37 GMT"
// Zero: it says nothing. A week at most.
seconds retry_after(const Headers& headers);
// Sets retry_after_s, to an hour at most.
Error with_retry_after(Error error, const Headers& headers);

}  // namespace skerry::http
