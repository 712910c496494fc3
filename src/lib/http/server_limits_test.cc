#include <doctest/doctest.h>
#include <poll.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <mutex>
#include <thread>

#include "lib/http/client.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"
#include "lib/http/test_sockets.h"

using namespace skerry;
using namespace skerry::http;

TEST_CASE("server: the gate decides by the head alone, and only what it admits is read") {
  ServerOptions options;
  std::atomic<int> asked{0}, handled{0};
  options.gate = [&](Request& request, ResponseWriter& writer) {
    asked++;
    if (request.path == "/throw") throw std::runtime_error("x");
    if (request.path != "/good") return writer.send(401, "text/plain", std::string("who are you")), false;
    request.admitted = std::make_shared<const std::string>("alice");
    return true;
  };
  Server server(options, [&](const Request& request, ResponseWriter& writer) {
    handled++;
    auto who = std::static_pointer_cast<const std::string>(request.admitted);
    writer.send(200, "text/plain", (who ? *who : "nobody") + " " + request.body);
  });
  REQUIRE(server.start());

  for (const char* framing : {"Content-Length: 100000", "Transfer-Encoding: chunked"}) {
    CAPTURE(framing);
    int fd = connect_to(server.port());
    send_text(fd, std::string("POST /bad HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n") + framing + "\r\n\r\n");
    std::string answer = read_all(fd);  // ends: nothing of the body is waited for
    CHECK(answer.starts_with("HTTP/1.1 401 "));
    CHECK(answer.find("Connection: close") != answer.npos);
    ::close(fd);
  }
  CHECK(asked == 2);
  CHECK(handled == 0);
  int fd = connect_to(server.port());
  send_text(fd, "POST /throw HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n");
  CHECK(read_all(fd).starts_with("HTTP/1.1 500 "));
  ::close(fd);

  fd = connect_to(server.port());
  send_text(fd, "POST /good HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 6\r\n\r\n");
  CHECK(read_to(fd, "\r\n\r\n").starts_with("HTTP/1.1 100 "));
  send_text(fd, "abc");
  send_text(fd, "def");
  CHECK(read_to(fd, "def").find("alice abcdef") != std::string::npos);
  // The connection goes on; a body that comes with its head asks nobody.
  asked = 0;
  send_text(fd, "POST /bad HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi");
  CHECK(read_to(fd, "hi").find("nobody hi") != std::string::npos);
  CHECK(asked == 0);
  // Half of a body, and the client's end: no answer, no wait.
  send_text(fd, "POST /good HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nhalf");
  ::shutdown(fd, SHUT_WR);
  CHECK(read_all(fd) == "");
  ::close(fd);
}

TEST_CASE("server: empty lines before a request are few") {
  Server server({}, [](const Request&, ResponseWriter& writer) { writer.send(200, "text/plain", std::string("ok")); });
  REQUIRE(server.start());
  CHECK(raw(server.port(), "\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n").find(" 200 ") != std::string::npos);
  int fd = connect_to(server.port());
  for (int i = 0; i < 8; i++) send_text(fd, "\r\n");
  send_text(fd, "\r\n");
  CHECK(read_all(fd).starts_with("HTTP/1.1 400 "));
  ::close(fd);
}

TEST_CASE("server: new connections take the place of those that have asked nothing") {
  ServerOptions options;
  options.max_connections = 3;
  Server server(options,
                [](const Request&, ResponseWriter& writer) { writer.send(200, "text/plain", std::string("ok")); });
  REQUIRE(server.start());
  std::string_view ask = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
  int used = connect_to(server.port());
  send_text(used, ask);
  read_to(used, "ok");
  int silent = connect_to(server.port()), half = connect_to(server.port());
  send_text(half, "GET / HT");
  while (server.connections() < 3) std::this_thread::yield();
  int late = connect_to(server.port());
  send_text(late, ask);
  CHECK(read_to(late, "ok").find(" 200 ") != std::string::npos);
  pollfd gone[] = {{silent, POLLIN, 0}, {half, POLLIN, 0}};
  CHECK(::poll(gone, 2, 60'000) >= 1);  // an end: neither has been sent anything
  send_text(used, ask);
  CHECK(read_to(used, "ok").find(" 200 ") != std::string::npos);
  for (int fd : {used, silent, half, late}) ::close(fd);
}

TEST_CASE("server: when there are no places left, who has most of them loses some, whatever they do") {
  ServerOptions options;
  options.max_connections = 8;
  Server server(options, [](const Request& request, ResponseWriter& writer) {
    writer.belongs_to({request.path});
    if (request.raw_query == "stream") {
      writer.stream(200, "text/plain")->write(std::string("ok"));
    } else if (request.raw_query == "upgrade") {
      auto stream = writer.upgrade();
      stream->start({});
      stream->write(std::string("ok"));
    } else {
      writer.send(200, "text/plain", std::string("ok"));
    }
  });
  REQUIRE(server.start());
  std::vector<int> open;
  auto ask = [&](int fd, std::string_view target) {
    send_text(fd, "GET " + std::string(target) + " HTTP/1.1\r\nHost: x\r\n\r\n");
    return read_to(fd, "ok").find("ok") != std::string::npos;
  };
  auto connect = [&] { return open.emplace_back(connect_to(server.port())); };
  const int modest = connect();
  CHECK(ask(modest, "/modest"));
  for (int i = 0; i < 7; i++) CHECK(ask(connect(), i % 2 == 0 ? "/greedy?stream" : "/greedy?upgrade"));
  CHECK(server.cut_off() == 0);
  for (int i = 0; i < 3; i++) CHECK(ask(connect(), "/other?stream"));
  CHECK(server.cut_off() >= 3);
  CHECK(ask(modest, "/modest"));
  for (int fd : open) ::close(fd);
}

TEST_CASE("server: what waits in connections that were taken over counts, and their readers must read") {
  for (bool many : {true, false}) {
    CAPTURE(many);
    ServerOptions options;
    (many ? options.max_waiting_bytes : options.max_connections) = 1 << 20;
    options.write_timeout = std::chrono::seconds(many ? 600 : 1);
    std::mutex mutex;
    std::vector<std::shared_ptr<ByteStream>> streams;
    Server server(options, [&](const Request&, ResponseWriter& writer) {
      auto stream = writer.upgrade(64 << 20);
      stream->start({});
      stream->write(std::string(16 << 20, 'x'));
      std::lock_guard lock(mutex);
      streams.push_back(stream);
    });
    REQUIRE(server.start());
    std::vector<int> readers;
    for (int i = 0; i < (many ? 4 : 1); i++) {
      readers.push_back(connect_to(server.port()));
      send_text(readers.back(), "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      char byte;
      CHECK(::read(readers.back(), &byte, 1) == 1);
    }
    // Of many one may stay, as an answer may have any size.
    for (size_t closed = 0; closed < (many ? 3 : 1); std::this_thread::yield()) {
      std::lock_guard lock(mutex);
      closed = static_cast<size_t>(std::count_if(streams.begin(), streams.end(), [](auto& s) { return s->closed(); }));
    }
    for (int fd : readers) ::close(fd);
  }
}

TEST_CASE("server: bodies and answers that wait for their clients have one bound") {
  ServerOptions options;
  options.max_waiting_bytes = 1 << 20;
  options.max_body_bytes = 8 << 20;
  Server server(options, [](const Request& request, ResponseWriter& writer) {
    writer.send(200, "application/octet-stream", std::string(request.path == "/large" ? 16 << 20 : 2, 'x'));
  });
  REQUIRE(server.start());
  // Answers that nobody reads: of several only one stays.
  std::vector<int> readers;
  for (int i = 0; i < 4; i++) {
    readers.push_back(connect_to(server.port()));
    send_text(readers.back(), "GET /large HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    char byte;
    CHECK(::read(readers.back(), &byte, 1) == 1);
  }
  int whole = 0;
  for (int fd : readers) {
    whole += read_all(fd).size() > (16 << 20);
    ::close(fd);
  }
  CHECK(whole >= 1);
  CHECK(whole < 4);

  // Bodies that do not end: one of them is told to come again.
  const uint64_t cut_off = server.cut_off();
  std::vector<int> writers;
  for (int i = 0; i < 3; i++) {
    writers.push_back(connect_to(server.port()));
    send_text(writers.back(),
              "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4000000\r\n\r\n" + std::string(1500000, 'x'));
  }
  while (server.cut_off() == cut_off) std::this_thread::yield();
  int refused = 0;
  for (int fd : writers) {
    ::shutdown(fd, SHUT_WR);
    std::string answer = read_all(fd);
    refused += answer.starts_with("HTTP/1.1 429 ") && answer.find("Retry-After: 1") != answer.npos;
    ::close(fd);
  }
  CHECK(refused >= 1);
  CHECK(refused < 3);
}

TEST_CASE("server: what is urgent does not wait for busy threads") {
  ServerOptions options;
  options.max_threads = 1;
  options.urgent = [](const Request& request) { return request.path == "/readyz"; };
  std::promise<void> begun, go_on;
  Server server(options, [&](const Request& request, ResponseWriter& writer) {
    if (request.path == "/slow") {
      begun.set_value();
      go_on.get_future().wait();
    }
    writer.send(200, "text/plain", request.path);
  });
  REQUIRE(server.start());
  int slow = connect_to(server.port()), other = connect_to(server.port());
  send_text(slow, "GET /slow HTTP/1.1\r\nHost: x\r\n\r\n");
  begun.get_future().wait();
  send_text(other, "GET /other HTTP/1.1\r\nHost: x\r\n\r\n");
  CHECK(raw(server.port(), "GET /readyz HTTP/1.1\r\nHost: x\r\n\r\n").find("/readyz") != std::string::npos);
  go_on.set_value();
  CHECK(read_to(slow, "/slow").find(" 200 ") != std::string::npos);
  CHECK(read_to(other, "/other").find(" 200 ") != std::string::npos);
  ::close(slow);
  ::close(other);
}

TEST_CASE("server: what is urgent and finds its own threads busy takes any that gets free, and is done once") {
  constexpr int kUrgentThreads = 4;
  ServerOptions options;
  options.max_threads = 1;
  std::promise<void> ordinary_ends, urgent_end;
  const auto ended = urgent_end.get_future().share();
  std::atomic<int> begun{0}, asked{0}, done{0};
  options.urgent = [&](const Request& request) {
    asked += request.path == "/last";
    return request.path != "/ordinary";
  };
  Server server(options, [&](const Request& request, ResponseWriter& writer) {
    ++begun;
    if (request.path == "/ordinary") ordinary_ends.get_future().wait();
    else if (request.path == "/urgent") ended.wait();
    else ++done;
    writer.send(200, "text/plain", request.path);
  });
  REQUIRE(server.start());
  auto get = [&](std::string path) {
    return std::async(std::launch::async,
                      [&, path] { return raw(server.port(), "GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n"); });
  };
  std::vector<std::future<std::string>> slow;
  for (int i = 0; i <= kUrgentThreads; ++i) {
    slow.push_back(get(i == 0 ? "/ordinary" : "/urgent"));
    while (begun <= i) std::this_thread::yield();
  }
  auto last = get("/last");
  while (asked == 0) std::this_thread::yield();
  ordinary_ends.set_value();
  CHECK(last.wait_for(std::chrono::seconds(20)) == std::future_status::ready);
  urgent_end.set_value();
  slow.clear();
  CHECK(last.get().find("/last") != std::string::npos);
  server.stop();
  CHECK(done == 1);
}

TEST_CASE("server: whom others depend on does not wait for busy threads, as long as the certificate is good") {
  const TestCertificate ca = make_test_ca("ca");
  const TestCertificate shown = make_test_certificate(ca, "server", {}), node = make_test_certificate(ca, "n1", {});
  std::atomic<bool> good{true};
  std::atomic<int> asked{0};
  ServerOptions options;
  options.max_threads = 1;
  options.tls = ServerTls{shown.cert_pem, shown.key_pem, ca.cert_pem};
  options.known = [&](const PeerCertificate& peer) {
    ++asked;
    return good ? std::optional(Party{peer.common_name, true}) : std::nullopt;
  };
  options.urgent = [](const Request& request) { return request.path == "/readyz"; };
  std::promise<void> begun, go_on;
  std::atomic<bool> late{false};
  Server server(options, [&](const Request& request, ResponseWriter& writer) {
    if (request.path == "/slow") {
      begun.set_value();
      go_on.get_future().wait();
    }
    late = late || request.path == "/late";
    writer.send(200, "text/plain", request.path);
  });
  REQUIRE(server.start());
  auto get = [&](Client& client, const std::string& path) {
    ClientRequest request;
    request.url = "https://127.0.0.1:" + std::to_string(server.port()) + path;
    auto answer = client.send(request);
    return answer ? answer->body : answer.error().message;
  };
  ClientOptions plain, known;
  plain.tls.insecure = known.tls.insecure = true;
  known.tls.cert_pem = node.cert_pem;
  known.tls.key_pem = node.key_pem;
  Client stranger(plain), other(plain), friendly(known);
  auto slow = std::async(std::launch::async, [&] { return get(stranger, "/slow"); });
  begun.get_future().wait();
  CHECK(get(friendly, "/node") == "/node");
  good = false;
  const int before = asked;
  auto waits = std::async(std::launch::async, [&] { return get(friendly, "/late"); });
  while (asked == before) std::this_thread::yield();
  CHECK(get(other, "/readyz") == "/readyz");
  CHECK(!late);
  go_on.set_value();
  CHECK(slow.get() == "/slow");
  CHECK(waits.get() == "/late");
}
