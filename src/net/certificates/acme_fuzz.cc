// Any bytes as a ledger, as challenges, as settings, and as the answers of a directory: a line for each.
#include <cstdint>

#include "lib/base/strings.h"
#include "net/certificates/acme.h"
#include "net/certificates/ledger.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using namespace skerry::issuer;
  const std::string text(reinterpret_cast<const char*>(data), size);
  Ledger ledger = Ledger::read(text, WallTime(std::chrono::years(60)));
  (void)ledger.hold({"a", {"a"}}, 2);
  ledger.begin({"a", {"a"}});
  (void)challenges_in(api::Object::from_json(challenges_service({{text, "a", "b", "c"}})));
  (void)read_issuers(json::parse_json(text).value_or(Json()), "");

  static const std::string key = *auth::make_private_key();
  const IssuerSettings settings{.directory = "https://d"};
  const auto lines = split(text, '\n');
  size_t next = 0;
  const auto send = [&](const http::ClientRequest&) -> Result<http::ClientResponse> {
    if (next == lines.size()) return internal_error("no more");
    const std::string line(lines[next++]);
    return http::ClientResponse{
        line.starts_with(' ') ? 400 : 200,
        {{"Location", "https://d"}, {"Replay-Nonce", "n"}, {"Date", line}, {"Retry-After", line}},
        line};
  };
  Acme acme(settings, key, {send, [](auto) { return Status(); }, [](auto&) { return Status(); }});
  if (acme.open()) (void)acme.order({"a"});
  return 0;
}
