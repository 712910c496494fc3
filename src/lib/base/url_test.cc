#include "lib/base/url.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("url: its parts, and its authority as others write it") {
  const auto url = Url::parse("HTTPS://u:p%40@[::1]:6443/a/b?c=/d#e?f");
  REQUIRE(url);
  CHECK(url->scheme == "https");
  CHECK(url->user_info == "u:p%40");
  CHECK(url->host == "::1");
  CHECK(url->path == "/a/b");
  CHECK(url->query == "?c=/d");
  CHECK(url->authority() == "[::1]:6443");
  CHECK(Url::parse("http://a")->path.empty());
  CHECK(Url::parse("http://a?b")->query == "?b");
  CHECK(Url::parse("http://a")->port_or_default() == "80");
  CHECK(Url::parse("socks5://a")->port_or_default() == "1080");
  for (auto bad :
       {"", "a:80", "://a", "http://", "http://a:b", "http://a:123456", "http://[::1", "http://[::1]x", "http://a b"})
    CHECK_FALSE(Url::parse(bad).has_value());
  for (auto bracket : {"http://[[a]/", "http://a[b/", "http://a]/"}) CHECK_FALSE(Url::parse(bracket).has_value());
}
