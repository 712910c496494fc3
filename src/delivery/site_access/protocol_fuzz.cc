#include <algorithm>
#include <cassert>

#include "delivery/site_access/policy.h"
#include "delivery/site_access/protocol.h"
#include "lib/base/strings.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto refusal = site_access::Refusal::parse(input))
    assert(site_access::is_ticket(refusal->ticket) && refusal->message.find_first_of("\r\n\x1b") == std::string::npos);
  if (const auto caller = site_access::Caller::parse(base64url_encode(input))) {
    const api::UserInfo user = site_access::identity_at_site(*caller, site_access::Level::kRead);
    assert(!user.name.starts_with("system:") && std::ranges::count(user.groups, "system:masters") == 0);
  }
  if (auto head = http::parse_response_head(input); head && site_access::sanitize_response(*head))
    assert(!head->headers.has("Set-Cookie") && !head->headers.get("Content-Type").starts_with("text/html"));
  return 0;
}
