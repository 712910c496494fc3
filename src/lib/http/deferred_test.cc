// ResponseWriter::defer(): requests that are answered after their handler has returned.
#include <doctest/doctest.h>

#include <atomic>
#include <future>

#include "lib/base/guarded.h"
#include "lib/http/server.h"
#include "lib/http/test_sockets.h"

namespace skerry::http {
namespace {

// A server with one seat, which defers whatever it can below /defer.
struct DeferringServer {
  DeferringServer() : server({.max_threads = 1}, std::bind_front(&DeferringServer::handle, this)) {
    REQUIRE(server.start());
  }
  ~DeferringServer() {
    for (const int client : clients) ::close(client);
  }

  void handle(const Request& request, ResponseWriter& writer) {
    ++handled;
    writer.headers().add("X-Early", "set");
    if (request.path != "/defer" || !writer.can_defer())
      return writer.send(200, "text/plain", "at once " + request.body + ".");
    auto response = writer.defer();
    *deferred.lock() = std::move(response);
  }
  int ask(const std::string& path) {
    clients.push_back(connect_to(server.port()));
    send_text(clients.back(), "POST " + path + " HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbody");
    return clients.back();
  }
  std::unique_ptr<DeferredResponse> take() {
    while (!*deferred.lock()) sleep_for(milliseconds(1));
    return std::move(*deferred.lock());
  }

  std::atomic<int> handled{0};
  Guarded<std::unique_ptr<DeferredResponse>> deferred;
  std::vector<int> clients;
  Server server;
};

TEST_CASE_FIXTURE(DeferringServer, "deferred response: it keeps its headers, and its seat until it is destroyed") {
  const int first = ask("/defer");
  auto response = take();
  const int second = ask("/other");
  response->writer().send(201, "text/plain", "later " + response->request().body + ".");
  const std::string answer = read_to(first, "later body.");
  CHECK(answer.starts_with("HTTP/1.1 201 "));
  CHECK(answer.find("X-Early: set") != answer.npos);
  sleep_for(milliseconds(100));
  CHECK(handled == 1);
  response.reset();
  CHECK(read_to(second, "body.").ends_with("at once body."));
}

TEST_CASE_FIXTURE(DeferringServer, "deferred response: a request that is handled again cannot be deferred twice") {
  const int client = ask("/defer");
  take()->handle_again();
  const std::string answer = read_to(client, "body.");
  CHECK(answer.ends_with("at once body."));
  CHECK(answer.find("X-Early") == answer.rfind("X-Early"));
  CHECK(handled == 2);
}

TEST_CASE_FIXTURE(DeferringServer, "deferred response: without an answer the client gets 500") {
  const int client = ask("/defer");
  take();
  CHECK(read_to(client, "\r\n\r\n").starts_with("HTTP/1.1 500 "));
}

TEST_CASE_FIXTURE(DeferringServer, "deferred response: the server's stop waits for it") {
  const int client = ask("/defer");
  auto response = take();
  auto stopped = std::async(std::launch::async, [this] { server.stop(); });
  CHECK(stopped.wait_for(milliseconds(100)) == std::future_status::timeout);
  response->writer().send(200, "text/plain", std::string("in time."));
  response.reset();
  stopped.wait();
  CHECK(read_all(client).ends_with("in time."));
}

}  // namespace
}  // namespace skerry::http
