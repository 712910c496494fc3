#include "kube/api/formats.h"

#include <doctest/doctest.h>

#include <vector>

using namespace skerry;

TEST_CASE("formats: what is one and what is none") {
  struct Case {
    const char* format;
    std::vector<const char*> good, bad;
  };
  const Case cases[] = {
      {"uuid", {"123E4567e89b12d3a456426614174000"}, {"123e4567-e89b-12d3-a456-42661417400", ""}},
      {"date-time", {"2026-12-24T15:00:00Z", "2026-12-24T15:00:00.5+01:00"}, {"2026-12-24", "yesterday"}},
      {"date", {"2026-02-28"}, {"2026-02-30", "26-02-28"}},
      {"duration",
       {"1h30m", "0", "-1.5h", "3 weeks", "2days", "10 \xc2\xb5s", "5 minutes"},
       {"", "5", "h", "5 x", "99999999999999999999h"}},
      {"uri",
       {"http://example.com/a?b=c", "/only/a/path", "mailto:a@b", "http://[::1]:80/"},
       {"", "a/b", "http://a b/", "http://x/%zz", ":x", "http://x:port/"}},
      {"email",
       {"a@b", "first.last@example.com", "Ann Bee <ann@example.com>", "\"a b\"@c.d", "a@[10.0.0.1]", " a@b (home) ",
        "\"Bee, Ann\" <a@b>", "j\xc3\xb6rg@b\xc3\xa4r.de"},
       {"", "a", "a@", "@b", "a@b@c", "a..b@c", ".a@b", "a@b.", "Ann a@b", "<a@b", "a b@c", "a@b, c@d"}},
      {"hostname",
       {"localhost", "example.com", "a-b", "my-long-name.example.com", "1.com",
        "b\xc3\xbc"
        "cher.de"},
       {"", "-a", "a_b", "a..b", "a.b-", "a.1", "example.c", "my-host", "a b"}},
      {"mac",
       {"01:23:45:67:89:ab", "01-23-45-67-89-AB", "0123.4567.89ab", "01:23:45:67:89:ab:cd:ef"},
       {"", "01:23:45:67:89", "01:23-45:67:89:ab", "01:23:45:67:89:ag", "0123456789ab", "01:23:45:67:89:ab:"}},
      {"isbn", {"0-306-40615-2", "978-0-306-40615-7", "080442957X"}, {"0-306-40615-3", "978-0-306-40615-8", ""}},
      {"isbn10", {"0306406152"}, {"9780306406157"}},
      {"isbn13", {"9780306406157"}, {"0306406152"}},
      {"creditcard",
       {"4111 1111 1111 1111", "5555-5555-5555-4444", "378282246310005"},
       {"4111111111111112", "1234567890123452", ""}},
      {"ssn", {"078-05-1120", "078 05 1120"}, {"078051120", "78-05-1120", "078-05-112x"}},
      {"hexcolor", {"#fff", "00ffCC"}, {"#ffff", "#ggg", ""}},
      {"rgbcolor", {"rgb(0, 128,255)", "rgb(1,2,3)"}, {"rgb(256,0,0)", "rgb(1,2)", "rgba(1,2,3,4)"}},
      {"ipv4", {"10.0.0.1"}, {"::1", "10.0.0"}},
      {"ipv6", {"::1"}, {"10.0.0.1"}},
      {"cidr", {"10.0.0.0/8", "fd00::/64"}, {"10.0.0.0", "10.0.0.0/33"}},
      {"byte", {"YQ=="}, {"%"}},
      {"password", {"", "any"}, {}},
      {"of-ours", {"", "any"}, {}},
  };
  for (const Case& c : cases) {
    CAPTURE(c.format);
    for (const char* text : c.good) CHECK_MESSAGE(api::has_format(c.format, text), text);
    for (const char* text : c.bad) CHECK_MESSAGE(!api::has_format(c.format, text), text);
  }
}
