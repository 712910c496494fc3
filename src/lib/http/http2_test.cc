#include <doctest/doctest.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "lib/http/proxy.h"
#include "lib/http/test_http2.h"

using namespace skerry;
using namespace skerry::http;

namespace {

void echo(const Request& request, ResponseWriter& writer) {
  writer.headers().set("X-Host", std::string(request.headers.get("host")));
  writer.send(200, "text/plain", request.method + " " + request.path + " " + request.body);
}

// Keeps the streams of GET /watch; answers everything else at once.
struct Watches {
  std::mutex mutex;  // guards the next
  std::vector<std::shared_ptr<ResponseStream>> streams;
  std::atomic<int> closed{0};

  void operator()(const Request& request, ResponseWriter& writer) {
    if (request.path != "/watch") return echo(request, writer);
    std::lock_guard l(mutex);  // the client may hear of the stream before it stands there
    auto stream = writer.stream(200, "application/json", 64 << 20);
    stream->on_close([this] { closed++; });
    streams.push_back(std::move(stream));
  }
  void write(const std::string& text) {
    std::lock_guard l(mutex);
    for (auto& stream : streams) stream->write(text);
  }
  size_t count() {
    std::lock_guard l(mutex);
    return streams.size();
  }
};

template <class F>
void eventually(F&& done) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!done() && std::chrono::steady_clock::now() < until) std::this_thread::yield();
  CHECK(done());
}

}  // namespace

TEST_CASE("http2: many requests at once, with bodies, and answers of any size") {
  Http2TestServer server({}, [](const Request& request, ResponseWriter& writer) {
    if (request.path == "/large") return writer.send(200, "image/png", std::string(5 << 20, 'x'));
    if (request.path == "/none") return writer.send(204, "", std::string());
    if (request.path == "/throw") throw std::runtime_error("x");
    if (request.path == "/upgrade") return writer.upgrade()->start({});
    echo(request, writer);
  });
  Http2TestClient client(server.connect());
  const std::string body(100'000, 'b');
  std::vector<int32_t> echoes;
  const int32_t large = client.ask("GET", "/large");
  for (int i = 0; i < 50; i++) echoes.push_back(client.ask("POST", "/a%20b", {}, &body));
  for (int32_t id : echoes) {
    const auto& answer = client.answer(id);
    CHECK(answer.status == 200);
    CHECK(answer.body == "POST /a b " + body);
    CHECK(answer.headers.get("x-host") == "x");
    CHECK(answer.headers.get("content-length") == std::to_string(answer.body.size()));
  }
  CHECK(client.answer(large).body.size() == 5 << 20);
  const auto head = client.answer(client.ask("HEAD", "/a"));
  CHECK(head.headers.get("content-length") == "8");
  CHECK(head.body == "");
  CHECK(client.answer(client.ask("GET", "/none")).status == 204);
  CHECK(client.answer(client.ask("GET", "/throw")).status == 500);
  CHECK(client.answer(client.ask("GET", "/upgrade")).status == 400);
  CHECK(client.answer(client.ask("GET", "/%zz")).status == 400);
}

TEST_CASE("http2: spaces and tabs around a header's value are removed, in requests and in responses") {
  Http2TestServer server({}, [](const Request& request, ResponseWriter& writer) {
    writer.headers().set("X-Padded", " a b\t");
    writer.send(200, "text/plain", "[" + std::string(request.headers.get("x-value")) + "]");
  });
  Http2TestClient client(server.connect());
  const auto ask = [&](const char* path, const char* value) {
    Headers headers;
    headers.add("x-value", value);
    return client.answer(client.ask("GET", path, headers));
  };
  CHECK(ask("/", "Bearer ").body == "[Bearer]");
  CHECK(ask("/", "\t a  b \t").body == "[a  b]");
  CHECK(ask("/", " ").body == "[]");
  CHECK(ask("/", "a").headers.get("x-padded") == "a b");
  CHECK(ask("/ ", "a").error == NGHTTP2_PROTOCOL_ERROR);
}

TEST_CASE("http2: streams live on without a thread, end one by one, and tell when they are drained or gone") {
  std::atomic<int> drained{0};  // outlives the server, which may count to its end
  Watches watches;
  Http2TestServer server({}, std::ref(watches));
  Http2TestClient client(server.connect());
  std::vector<int32_t> ids;
  for (int i = 0; i < 100; i++) ids.push_back(client.ask("GET", "/watch"));
  REQUIRE(client.until([&] { return client.answers[ids.back()].status == 200; }));
  eventually([&] { return watches.count() == 100; });
  for (auto& stream : watches.streams) stream->on_drain([&] { drained++; });
  watches.write("one\n");
  for (int32_t id : ids) CHECK(client.until([&] { return client.answers[id].body == "one\n"; }));
  eventually([&] { return drained == 100; });
  // One is cancelled, one finished, one cut off; the others go on.
  nghttp2_submit_rst_stream(client.session, 0, ids[0], NGHTTP2_CANCEL);
  client.send();
  eventually([&] { return watches.closed == 1; });
  auto of = [&](int32_t id) {  // which of the server's streams: by what only it is sent
    for (auto& stream : watches.streams) {
      const std::string before = client.answers[id].body;
      stream->write(std::string("?"));
      if (stream->closed()) continue;
      server.on_loop([] {});
      client.answer(client.ask("GET", "/"));
      if (client.answers[id].body != before) return stream;
    }
    return std::shared_ptr<ResponseStream>();
  };
  of(ids[1])->finish();
  CHECK(client.answer(ids[1]).error == NGHTTP2_NO_ERROR);
  of(ids[2])->abort();
  CHECK(client.answer(ids[2]).error == NGHTTP2_INTERNAL_ERROR);
  eventually([&] { return watches.closed == 3; });
  watches.write("two\n");
  CHECK(client.until([&] { return client.answers[ids[99]].body.ends_with("two\n"); }));
}

TEST_CASE("http2: the gate decides by the head alone about bodies that are not small") {
  ServerOptions options;
  std::atomic<int> asked{0}, handled{0};
  options.max_body_bytes = 200'000;
  options.gate = [&](Request& request, ResponseWriter& writer) {
    asked++;
    if (request.path != "/good") return writer.send(401, "text/plain", std::string("who are you")), false;
    request.admitted = std::make_shared<const std::string>("alice");
    return true;
  };
  Http2TestServer server(options, [&](const Request& request, ResponseWriter& writer) {
    handled++;
    writer.send(200, "text/plain", (request.admitted ? "known " : "unknown ") + std::to_string(request.body.size()));
  });
  Http2TestClient client(server.connect());
  const std::string large(150'000, 'x'), small = "hi", too_large(300'000, 'x');
  CHECK(client.answer(client.ask("POST", "/bad", {}, &large)).status == 401);
  CHECK(handled == 0);
  CHECK(client.answer(client.ask("POST", "/good", {}, &large)).body == "known 150000");
  CHECK(asked == 2);
  CHECK(client.answer(client.ask("POST", "/bad", {{"content-length", "2"}}, &small)).body == "unknown 2");
  CHECK(asked == 2);
  CHECK(client.answer(client.ask("POST", "/good", {}, &too_large)).status == 413);
  CHECK(client.answer(client.ask("POST", "/good", {{"content-length", "300000"}}, &too_large)).status == 413);
}

TEST_CASE("http2: heads and bodies that are too large or too late are refused, and the others go on") {
  ServerOptions options;
  options.max_head_bytes = 20'000;
  options.body_timeout = std::chrono::seconds(1);
  Http2TestServer server(options, echo);
  Http2TestClient client(server.connect());
  const std::string half = "half";
  const int32_t late = client.ask("POST", "/", {{"content-length", "9"}}, &half, false);
  CHECK(client.answer(client.ask("GET", "/", {{"a", std::string(15'000, 'a')}, {"b", std::string(15'000, 'b')}}))
            .status == 431);
  Headers many;
  for (int i = 0; i < 250; i++) many.add("a", "b");
  CHECK(client.answer(client.ask("GET", "/", many)).status == 431);
  CHECK(client.answer(late).status == 408);
  CHECK(client.answer(client.ask("GET", "/")).status == 200);
}

TEST_CASE("http2: a stream whose reader takes nothing is cut, a connection that takes nothing is closed") {
  for (bool windows : {true, false}) {
    CAPTURE(windows);
    ServerOptions options;
    options.write_timeout = std::chrono::seconds(1);
    Watches watches;
    Http2TestServer server(options, std::ref(watches));
    Http2TestClient client(server.connect(), windows);
    if (windows) {  // the stream's is small and stays so, as it never becomes half empty
      nghttp2_settings_entry none{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 0};
      nghttp2_submit_settings(client.session, 0, &none, 1);
    }
    const int32_t slow = client.ask("GET", "/watch");
    REQUIRE(client.until([&] { return client.answers[slow].status == 200; }));
    eventually([&] { return watches.count() == 1; });
    watches.write(std::string(1 << 20, 'x'));
    if (windows) {
      CHECK(client.answer(slow).error == NGHTTP2_CANCEL);
      CHECK_FALSE(client.said_goodbye);
    } else {
      CHECK_FALSE(client.until([] { return false; }));
      CHECK(client.said_goodbye);
    }
    eventually([&] { return watches.closed == 1; });
  }
}

TEST_CASE("http2: floods end the connection: of cancelled requests, pings, settings and continued heads") {
  Http2TestServer server({}, echo);
  auto frame = [](size_t size, char type, char flags, uint32_t stream, const std::string& payload) {
    std::string bytes{static_cast<char>(size >> 16), static_cast<char>(size >> 8), static_cast<char>(size), type,
                      flags};
    for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(stream >> shift);
    return bytes + payload;
  };
  // Sends as long as somebody takes it; the answers are not read.
  auto flood = [&](const std::function<std::string(uint32_t)>& next) {
    Http2TestClient client(server.connect());
    client.send();
    for (uint32_t i = 0; i < 10'000'000; i++) {
      const std::string bytes = next(i);
      if (::send(client.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL) < 0) return true;
    }
    return false;
  };
  const std::string head = "\x82\x84\x87\x41\x01x";  // GET, /, https, x
  CHECK(flood([&](uint32_t i) {
    const uint32_t id = 2 * i + 1;
    return frame(head.size(), 1, 5, id, head) + frame(4, 3, 0, id, std::string("\0\0\0\x8", 4));
  }));
  CHECK(flood([&](uint32_t) { return frame(8, 6, 0, 0, "pingping"); }));
  CHECK(flood([&](uint32_t) { return frame(0, 4, 0, 0, ""); }));
  CHECK(flood([&](uint32_t i) { return i == 0 ? frame(head.size(), 1, 1, 1, head) : frame(0, 9, 0, 1, ""); }));
  Http2TestClient client(server.connect());
  CHECK(client.answer(client.ask("GET", "/")).status == 200);
}

TEST_CASE("http2: a request that follows the last stream of a GOAWAY in the same read reaches no handler") {
  std::atomic<int> posts{0};
  {
    Http2TestServer server({}, [&](const Request& request, ResponseWriter& writer) {
      posts += request.method == "POST";
      echo(request, writer);
    });
    Http2TestClient client(server.connect());
    REQUIRE(client.answer(client.ask("GET", "/")).status == 200);
    const std::string cancel_first("\0\0\4\3\0\0\0\0\1\0\0\0\x8", 13);
    const std::string post_third("\0\0\6\1\5\0\0\0\3\x83\x84\x87\x01\x01x", 15);
    std::string bytes;
    for (int i = 0; i < 1100; i++) bytes += cancel_first;
    bytes += post_third;
    REQUIRE(::send(client.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size()));
    CHECK_FALSE(client.until([] { return false; }));
    CHECK(client.said_goodbye);
  }
  CHECK(posts == 0);
}

TEST_CASE("http2: there are no more streams at once than the client was told") {
  Watches watches;
  Http2TestServer server({}, std::ref(watches));
  Http2TestClient client(server.connect());
  client.answer(client.ask("GET", "/"));
  CHECK(nghttp2_session_get_remote_settings(client.session, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS) ==
        Http2Connection::kMaxStreams);
  for (uint32_t i = 0; i < Http2Connection::kMaxStreams + 10; i++) client.ask("GET", "/watch");
  auto answered = [&] {
    return std::count_if(client.answers.begin(), client.answers.end(), [](auto& a) { return a.second.status == 200; });
  };
  client.until([&] { return answered() == Http2Connection::kMaxStreams + 1; });
  CHECK(watches.count() == Http2Connection::kMaxStreams);
  watches.streams[0]->finish();  // makes room for one
  client.until([&] { return answered() == Http2Connection::kMaxStreams + 2; });
  CHECK(watches.count() == Http2Connection::kMaxStreams + 1);
}

TEST_CASE("http2: heads of which HPACK makes much out of little have a bound, for one connection and for all") {
  ServerOptions options;
  options.max_waiting_bytes = 2 << 20;
  options.body_timeout = seconds(2);  // ends those that there was room for
  Http2TestServer server(options, echo);
  const std::string nothing;
  Headers large{{"content-length", "5"}};
  for (int i = 0; i < 15; i++) large.add("a", std::string(3900, 'a'));  // the table remembers the first
  size_t most = 0, refused = 0;
  std::vector<std::unique_ptr<Http2TestClient>> clients;
  for (int i = 0; i < 8; i++) {
    auto& client = *clients.emplace_back(std::make_unique<Http2TestClient>(server.connect()));
    client.answer(client.ask("GET", "/"));
    std::vector<int32_t> waiting;
    for (int j = 0; j < 100; j++) waiting.push_back(client.ask("POST", "/", large, &nothing, false));
    client.until([&] { return client.answers[waiting.back()].ended; });
    for (int32_t id : waiting) refused += client.answers[id].error == NGHTTP2_REFUSED_STREAM;
    if (i == 0) CHECK(refused >= 80);  // 1 MB is 17 of them
    server.on_loop([&] { most = std::max(most, server.shared->waiting_bytes); });
  }
  CHECK(most > 1 << 20);
  CHECK(most < 4 << 20);
  CHECK(server.shared->cut_off > 0);
  Http2TestClient other(server.connect());
  CHECK(other.answer(other.ask("GET", "/")).status == 200);
  clients.clear();
  eventually([&] {
    size_t left = 1;
    server.on_loop([&] { left = server.shared->waiting_bytes; });
    return left == 0;
  });
}

TEST_CASE("http2: what waits is counted by request, and who holds most loses it") {
  ServerOptions options;
  options.max_waiting_bytes = 1 << 20;
  Watches watches;
  Http2TestServer server(options, [&](const Request& request, ResponseWriter& writer) {
    writer.belongs_to({std::string(request.headers.get("who"))});
    watches(request, writer);
  });
  Http2TestClient client(server.connect(), false);
  std::vector<int32_t> ids;
  for (int i = 0; i < 4; i++) ids.push_back(client.ask("GET", "/watch", {{"who", "greedy"}}));
  client.until([&] { return client.answers[ids[3]].status == 200; });
  eventually([&] { return watches.count() == 4; });
  watches.write(std::string(2 << 20, 'x'));
  Http2TestClient other(server.connect());
  eventually([&] {  // of several one may stay, as an answer may have any size
    CHECK(other.answer(other.ask("GET", "/", {{"who", "modest"}})).status == 200);
    return watches.closed >= 3;
  });
  CHECK(server.shared->cut_off >= 3);
}

TEST_CASE("http2: a proxied answer comes as the upstream frames it") {
  Server upstream({}, [](const Request& request, ResponseWriter& writer) {
    if (request.path == "/chunks") {
      auto stream = writer.stream(200, "text/plain");
      for (int i = 0; i < 100; i++) stream->write(std::string(1000, 'c'));
      return stream->finish();
    }
    if (request.path == "/cut") {
      auto stream = writer.stream(200, "text/plain");
      stream->write(std::string(1000, 'c'));
      stream->wait_pending_at_most(0);  // half an answer, not none
      return stream->abort();
    }
    echo(request, writer);
  });
  REQUIRE(upstream.start());
  Http2TestServer server({}, [&](const Request& request, ResponseWriter& writer) {
    ProxyOptions options;
    options.target = request.raw_path;
    proxy(request, writer,
          Upstream{.host = "127.0.0.1", .port = request.path == "/nowhere" ? uint16_t(1) : upstream.port()}, options);
  });
  Http2TestClient client(server.connect());
  const std::string body = "body";
  CHECK(client.answer(client.ask("POST", "/a", {}, &body)).body == "POST /a body");
  CHECK(client.answer(client.ask("GET", "/chunks")).body == std::string(100'000, 'c'));
  CHECK(client.answer(client.ask("HEAD", "/a")).headers.get("content-length") == "8");
  CHECK(client.answer(client.ask("GET", "/cut")).error != NGHTTP2_NO_ERROR);
  CHECK(client.answer(client.ask("GET", "/nowhere")).status == 503);
}

TEST_CASE("http2: a server that stops says which requests it has taken") {
  Watches watches;
  Http2TestServer server({}, std::ref(watches));
  Http2TestClient busy(server.connect()), idle(server.connect());
  const int32_t watch = busy.ask("GET", "/watch");
  busy.until([&] { return busy.answers[watch].status == 200; });
  eventually([&] { return watches.count() == 1; });
  server.on_loop([&] {
    server.shared->draining = true;
    const std::vector<Connection*> open(server.shared->open.begin(), server.shared->open.end());
    for (Connection* connection : open) connection->drain();
  });
  CHECK_FALSE(idle.until([] { return false; }));
  CHECK(idle.said_goodbye);
  watches.write("last");
  CHECK(busy.until([&] { return busy.answers[watch].body == "last"; }));
  CHECK(busy.said_goodbye);
}
