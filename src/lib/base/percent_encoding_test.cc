#include "lib/base/percent_encoding.h"

#include <doctest/doctest.h>

TEST_CASE("percent encoding: paths and header keys each keep their own punctuation") {
  const std::string_view text = "aZ0 !#$%&'(*+,-./:;=?@^_`|~\n\xff";
  CHECK(skerry::url_encode_path(text) == "aZ0%20%21%23$%25&%27%28%2A+,-./:;=%3F@%5E_%60%7C~%0A%FF");
  CHECK(skerry::url_encode_header_key(text) == "aZ0%20!#$%25&'%28*+%2C-.%2F%3A%3B%3D%3F%40^_`|~%0A%FF");
}
