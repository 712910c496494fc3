#include "ops/support/redact.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::support {
namespace {

TEST_CASE("scrubber: what stands where secrets stand is hidden") {
  const std::pair<std::string, std::string> cases[] = {
      {"GET https://me:p/w@host/a?sig=x failed", "GET https://[hidden]:[hidden]@host/a?[hidden] failed"},
      {"DB_PASSWORD=two words\nnext", "DB_PASSWORD=[hidden]\nnext"},
      {R"({"apiKey": "a\"b", "n": 1})", R"({"apiKey": "[hidden]", "n": 1})"},
      {"run --token abc", "run --token [hidden]"},
      {"with Bearer abc.def now", "with Bearer [hidden] now"},
      {"got eyJhbGciOiJSUzI1NiJ9.e30.c2ln, then", "got [hidden] then"},
      {"-----BEGIN PRIVATE KEY-----\nabc\n-----END", "-----BEGIN[hidden]-----END"},
      {"password='\\", "password='[hidden]"},
  };
  for (const auto& [text, scrubbed] : cases) CHECK(Scrubber().scrub(text) == scrubbed);
  for (const std::string plain :
       {"", "secret \"db\" not found", "token-file: /etc/t", "oci://host/a@sha256:12", "token="})
    CHECK(Scrubber().scrub(plain) == plain);
}

TEST_CASE("scrubber: what it was told of is hidden anywhere, but no name on suspicion") {
  Scrubber scrubber;
  for (const char* secret : {"open sesame", "open sesame a", "sesame street", "true"}) scrubber.learn(secret);
  scrubber.suspect("connect shop-0042 x7k2m9q4z production");
  scrubber.acquit("shop-0042");
  CHECK(scrubber.scrub("(open sesame street) open%20sesame b3BlbiBzZXNhbWU=") == "([hidden]) [hidden] [hidden]");
  CHECK(scrubber.scrub("shop-0042 x7k2m9q4z production true") == "shop-0042 [hidden] production true");
}

TEST_CASE("redact: only harmless fields stay, and what was hidden is not told by the status") {
  Json object = *json::parse_yaml(R"(
metadata: {name: a, managedFields: [], annotations: {note: x}}
spec: {image: i, replicas: 2, novel: x, values: {name: x, pin: 1234}, args: [--password, letmein], path: "/a?b"}
status: {message: letmein is wrong})");
  Scrubber scrubber;
  redact("things", object, scrubber);
  scrub_strings(object, scrubber);
  CHECK(json::dump(object) == json::dump(*json::parse_yaml(R"(
metadata: {name: a, annotations: {note: &h "[hidden]"}}
spec: {image: i, replicas: 2, novel: *h, values: {name: *h, pin: *h}, args: [*h, *h], path: "/a?[hidden]"}
status: {message: "[hidden] is wrong"})")));
}

}  // namespace
}  // namespace skerry::support
