#include "lib/http/blocking_connection.h"

#include <doctest/doctest.h>
#include <sys/socket.h>

#include "lib/http/http1_head.h"
#include "lib/http/range_request.h"

namespace skerry::http {
namespace {

constexpr milliseconds kBriefTimeout{5};

// Both ends of a local socket. `sent` is ready to be read at the near end.
struct PrefilledSocket {
  explicit PrefilledSocket(std::string_view sent) {
    int fds[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) == 0);
    near = Transport(fds[0]);
    far = Transport(fds[1]);
    REQUIRE(::send(far.fd(), sent.data(), sent.size(), 0) == std::ssize(sent));
  }
  BlockingConnection connect(const BlockingConnection::Options& options) { return {std::move(near), options}; }

  Transport near, far;
};

TEST_CASE("http1 head: a request has Host first and the other headers in order") {
  CHECK(format_request_head("CONNECT", "a:443", "a:443", {}) == "CONNECT a:443 HTTP/1.1\r\nHost: a:443\r\n\r\n");
  CHECK(format_request_head("GET", "/visit?site=a", "hub", {{"Site-Token", ""}, {"Connection", "Upgrade"}}) ==
        "GET /visit?site=a HTTP/1.1\r\nHost: hub\r\nSite-Token: \r\nConnection: Upgrade\r\n\r\n");
}

TEST_CASE("http1 head: only a complete head is consumed") {
  std::string input = "HTTP/1.1 100 Continue\r\n\r";
  CHECK(!take_response_head(input).value());
  input += "\nHTTP/1.1 101 OK\r\n\r\nother\r\n\r\n";
  CHECK(is_interim_response(take_response_head(input)->value()));
  CHECK(!is_interim_response(take_response_head(input)->value()));
  CHECK(input == "other\r\n\r\n");
  CHECK(take_response_head(input).error().is(Reason::kBadRequest));
}

TEST_CASE("blocking connection: a body ends where its framing says, and a truncated one is an error") {
  using Unframed = BlockingConnection::Unframed;
  const struct {
    std::string sent;
    Unframed unframed;
    std::string body, rest, error;
  } cases[] = {
      {"Content-Length: 2\r\n\r\nabcd", Unframed::kUntilEof, "ab", "cd", ""},
      {"Content-Length: 5\r\n\r\nabcd", Unframed::kUntilEof, "abcd", "", "unexpected EOF"},
      {"\r\nabcd", Unframed::kEmpty, "", "abcd", ""},
      {"\r\nabcd", Unframed::kUntilEof, "abcd", "", ""},
      {"Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\ncd", Unframed::kEmpty, "ab", "cd", ""},
      {"Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n", Unframed::kUntilEof, "a", "", "unexpected EOF"},
      {"Transfer-Encoding: chunked\r\n\r\n1\r\na\r\nx\r\n", Unframed::kEmpty, "a", "", "malformed chunk size"},
  };
  for (const auto& one : cases) {
    for (const bool read_ahead : {true, false}) {
      CAPTURE(one.sent);
      PrefilledSocket socket("HTTP/1.1 200 OK\r\n" + one.sent);
      socket.far.close();
      auto connection = socket.connect({.read_ahead = read_ahead});
      const ResponseHead head = connection.read_head(kBriefTimeout).value();
      std::string body;
      const Status read = connection.read_body(head.headers, one.unframed, kBriefTimeout, [&](std::string_view bytes) {
        body += bytes;
        return Status();
      });
      CHECK(body == one.body);
      CHECK((read ? "" : read.error().message) == one.error);
      CHECK(connection.read_exactly(one.rest.size(), kBriefTimeout).value() == one.rest);
    }
  }
}

TEST_CASE("blocking connection: without read-ahead, what follows the head stays in the socket") {
  PrefilledSocket socket("HTTP/1.1 200 OK\r\n\r\ninner");
  auto outer = socket.connect({.read_ahead = false});
  REQUIRE(outer.read_head(kBriefTimeout));
  CHECK(BlockingConnection(outer.release(), {}).read_exactly(5, kBriefTimeout).value_or("") == "inner");
}

TEST_CASE("blocking connection: limits and timeouts give the caller's errors") {
  PrefilledSocket socket("HTTP/1.1 200 OK\r\n");
  auto connection = socket.connect(
      {.max_head_bytes = 8, .errors = {.read_timeout = "read", .write_timeout = "write", .head_too_large = "large"}});
  CHECK(connection.read_head(kBriefTimeout).error().message == "large");
  CHECK(connection.read_exactly(100, kBriefTimeout).error().message == "read");
  CHECK(connection.read_exactly(100, SystemClock().mono()).error().is(Reason::kTimeout));
  CHECK(connection.write(std::string(16 << 20, 'x'), kBriefTimeout).error().message == "write");
  const auto refuse = [](std::string_view) -> Status { return Error(Reason::kInvalid, "sink"); };
  CHECK(connection.read_body({}, BlockingConnection::Unframed::kUntilEof, kBriefTimeout, refuse).error().message ==
        "sink");
}

TEST_CASE("blocking connection: a stop fails a read even if data is ready, and a wake-up only ends a wait") {
  PrefilledSocket signal("x"), stopped("data"), woken("data");
  CHECK(stopped.connect({.stop_fd = signal.near.fd()}).read_some(kBriefTimeout).error().message == "stopped");
  auto connection = woken.connect({});
  CHECK(connection.read_some(seconds(3600), signal.near.fd()).value());
  CHECK(!connection.read_some(seconds(3600), signal.near.fd()).value());
}

TEST_CASE("range request: only a resumed download names a range") {
  CHECK(!resume_from({}, 0).headers.has("Range"));
  const ClientRequest request = resume_from({}, 5'000'000'000);
  CHECK(std::string(request.headers.get("Range")) == "bytes=5000000000-");
  CHECK(std::string(request.headers.get("Accept-Encoding")) == "identity");
  CHECK(request.timeout.count() == 0);
}

}  // namespace
}  // namespace skerry::http
