#include "store/etcd/wire.h"

#include <doctest/doctest.h>

using namespace skerry;

TEST_CASE("etcd's errors: only what was surely not carried out is said to be so") {
  const struct {
    int status;
    const char* body;
    Reason reason;
  } cases[] = {
      {503, R"({"message":"etcdserver: request timed out"})", Reason::kTimeout},
      {503, R"({"message":"etcdserver: leader changed"})", Reason::kTimeout},
      {502, "null", Reason::kTimeout},
      {404, "null", Reason::kServiceUnavailable},
      {429, R"({"message":"etcdserver: mvcc: database space exceeded"})", Reason::kServiceUnavailable},
      {400, R"({"message":"etcdserver: mvcc: required revision has been compacted"})", Reason::kExpired},
      {400, R"({"message":"etcdserver: duplicate key given in txn request"})", Reason::kInternalError},
      {401, R"({"message":"etcdserver: invalid auth token"})", Reason::kUnauthorized},
  };
  for (const auto& c : cases) {
    CAPTURE(c.body);
    CHECK(etcd::error_of(c.status, *json::parse_json(c.body)).is(c.reason));
  }
}

TEST_CASE("etcd's messages are the same wherever the stream is cut") {
  const std::string stream =
      "{\"result\":{\"n\":\"1\"}}\n{\"result\":{\"n\":2}}\n{\"error\":{\"message\":\"no leader\"}}\n";
  for (size_t cut = 0; cut < stream.size(); ++cut) {
    etcd::Messages messages;
    int64_t seen = 0;
    const auto take = [&](const Json& result) {
      seen = seen * 10 + etcd::number(result, "n");
      return Status();
    };
    CHECK(messages.feed(stream.substr(0, cut), take));
    CHECK(messages.feed(stream.substr(cut), take).error().message == "etcd: no leader");
    CHECK(seen == 12);
  }
}
