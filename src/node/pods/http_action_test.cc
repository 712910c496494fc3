#include "node/pods/http_action.h"

#include <doctest/doctest.h>

TEST_CASE("http action: a path is read as a URL reference if it is one, and literally otherwise") {
  const std::pair<const char*, const char*> rows[] = {
      {"", "/"},
      {"healthz", "/healthz"},
      {"?full=1", "/?full=1"},
      {"/a b/\xc3\xbc?x=%2F&y=[1]#top", "/a%20b/%C3%BC?x=%2F&y=[1]"},
      {"/a%2Fb/../c", "/a%2Fb/../c"},
      {"/redirect?to=http://other/", "/redirect?to=http://other/"},
      {"http://localhost:8080/ready?x", "/ready?x"},
      {"//other/ready", "/ready"},
      {"/100%?x", "/100%25%3Fx"},
      {"/a\r\nb", "/a%0D%0Ab"},
  };
  for (const auto& row : rows) CHECK(skerry::agent::request_target_of(row.first) == row.second);
}
