#include <doctest/doctest.h>
#include <httplib.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <set>
#include <thread>

#include "lib/http/client.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"

using namespace skerry;
using namespace skerry::http;

namespace {

// A server over TLS that keeps the streams of /watch?<name>.
struct Fixture {
  std::mutex mutex;  // guards the two below
  std::map<std::string, std::shared_ptr<ResponseStream>> streams;
  std::set<std::string> clients;  // by address and port
  std::atomic<int> closed{0};
  TestCertificate ca = make_test_ca("ca"), own = make_test_certificate(ca, "server");
  TestCertificate alice = make_test_certificate(ca, "alice"), bob = make_test_certificate(ca, "bob");
  Server server{server_options(), [this](const Request& request, ResponseWriter& writer) { answer(request, writer); }};
  const bool started = server.start().has_value();
  const std::string url = "https://127.0.0.1:" + std::to_string(server.port());

  ServerOptions server_options() const {
    ServerOptions options;
    options.tls = ServerTls{own.cert_pem, own.key_pem, ca.cert_pem};
    return options;
  }
  ClientTls client_tls(const TestCertificate& who) const {
    ClientTls tls;
    tls.ca_pem = ca.cert_pem;
    tls.cert_pem = who.cert_pem;
    tls.key_pem = who.key_pem;
    return tls;
  }
  void answer(const Request& request, ResponseWriter& writer) {
    std::lock_guard l(mutex);
    clients.insert(request.remote_address);
    if (request.path == "/empty") return writer.send(204, "", std::string());
    if (request.path != "/watch")
      return writer.send(200, "text/plain",
                         request.peer->common_name + std::string(request.headers.get("Authorization")) + request.body);
    auto stream = streams[request.raw_query] = writer.stream(200, "text/plain", 64 << 20);
    stream->on_close([this] { closed++; });
  }
  std::shared_ptr<ResponseStream> stream(const std::string& name) {
    std::lock_guard l(mutex);
    return streams[name];
  }
  size_t connections() {
    std::lock_guard l(mutex);
    return clients.size();
  }
  ClientRequest request(const std::string& path) const {
    ClientRequest r;
    r.url = url + path;
    r.timeout = std::chrono::milliseconds(0);
    return r;
  }
};

sockaddr_in loopback(int port) { return {AF_INET, htons(static_cast<uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}}; }

sockaddr_in listen_on_loopback(int socket) {
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof address;
  REQUIRE(::bind(socket, reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  REQUIRE(::listen(socket, 8) == 0);
  return address;
}

// Relays one connection in small segments through a small buffer, which keeps the client's socket full.
class NarrowLink {
 public:
  explicit NarrowLink(int server_port) : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const int segment = 1400, buffer = 16 << 10;
    REQUIRE(setsockopt(listener_, IPPROTO_TCP, TCP_MAXSEG, &segment, sizeof segment) == 0);
    REQUIRE(setsockopt(listener_, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof buffer) == 0);
    address_ = listen_on_loopback(listener_);
    relay_ = std::thread([this, server_port] { relay(loopback(server_port)); });
  }
  ~NarrowLink() {
    ::shutdown(listener_, SHUT_RDWR);
    relay_.join();
    ::close(listener_);
  }

  std::string url() const { return "https://127.0.0.1:" + std::to_string(ntohs(address_.sin_port)); }
  // Of the client, which is in this process and has connected.
  void set_send_buffer(int bytes) const {
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
      const int fd = std::stoi(entry.path().filename());
      sockaddr_in peer{};
      socklen_t size = sizeof peer;
      if (getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) == 0 && peer.sin_port == address_.sin_port)
        REQUIRE(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes) == 0);
    }
  }

 private:
  static void copy(int from, int to) {
    char bytes[512];
    for (ssize_t n = 0; (n = ::read(from, bytes, sizeof bytes)) > 0;)
      if (::send(to, bytes, static_cast<size_t>(n), MSG_NOSIGNAL) != n) break;
    ::shutdown(to, SHUT_RDWR);
  }
  void relay(const sockaddr_in& to) const {
    const int client = ::accept(listener_, nullptr, nullptr), server = ::socket(AF_INET, SOCK_STREAM, 0);
    ::shutdown(listener_, SHUT_RDWR);  // a second connection is refused
    if (client >= 0 && ::connect(server, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0) {
      const std::jthread back([&] { copy(server, client); });
      copy(client, server);
    }
    ::close(client);
    ::close(server);
  }

  const int listener_;
  sockaddr_in address_{};
  std::thread relay_;
};

template <class F>
void eventually(F&& done) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!done() && std::chrono::steady_clock::now() < until) std::this_thread::yield();
  CHECK(done());
}

}  // namespace

TEST_CASE("stream client: everything shares one connection, and who takes long delays nobody else") {
  Fixture f;
  StreamClient client({.tls = f.client_tls(f.alice)});
  constexpr int kWatches = 200;
  std::atomic<int> heads{0}, ends{0};
  std::vector<std::atomic<size_t>> bytes(kWatches);
  std::promise<void> go_on;
  std::shared_future<void> may_go_on = go_on.get_future().share();
  std::vector<std::unique_ptr<StreamClient::Handle>> handles;
  // libcurl takes it that there may be 100 at once, until it has heard from the server.
  CHECK(client.send(f.request("/"))->body == "alice");
  for (int i = 0; i < kWatches; i++)
    handles.push_back(client.start(f.request("/watch?" + std::to_string(i)),
                                   {.on_head = [&](const ClientResponse& r) { heads += r.status == 200; },
                                    .on_chunk =
                                        [&, i](std::string_view chunk) {
                                          if (i == 0) may_go_on.wait();
                                          bytes[static_cast<size_t>(i)] += chunk.size();
                                        },
                                    .on_end = [&](Result<ClientResponse> r) { ends += r.has_value(); }}));
  eventually([&] { return heads == kWatches; });
  f.stream("0")->write(std::string(20 << 20, 'x'));
  for (int i = 0; i < kWatches; i++) f.stream(std::to_string(i))->write(std::string("event"));
  for (int i = 1; i < kWatches; i++) eventually([&] { return bytes[static_cast<size_t>(i)] == 5; });
  ClientRequest post = f.request("/");
  post.method = "POST";
  post.body = make_bytes(std::string(1 << 20, 'b'));
  std::vector<std::future<Result<ClientResponse>>> answers;
  for (int i = 0; i < 20; i++) answers.push_back(std::async(std::launch::async, [&] { return client.send(post); }));
  for (auto& answer : answers) CHECK(answer.get()->body == "alice" + *post.body);
  CHECK(f.connections() == 1);
  CHECK(bytes[0] == 0);
  go_on.set_value();
  eventually([&] { return bytes[0] == (20 << 20) + 5; });

  handles[1].reset();  // the server hears of it at once
  eventually([&] { return f.closed == 1; });
  f.stream("2")->finish();
  eventually([&] { return ends == 1; });
  CHECK(f.connections() == 1);
}

TEST_CASE("stream client: a stream that the server breaks off says nothing of the others") {
  Fixture f;
  StreamClient client({.tls = f.client_tls(f.alice)});
  std::promise<Error> broken;
  std::atomic<bool> ended{false};
  std::atomic<int> heads{0};
  auto head = [&](const ClientResponse&) { heads++; };
  auto one = client.start(f.request("/watch?1"), {head, {}, [&](auto r) { broken.set_value(r.error()); }});
  auto two = client.start(f.request("/watch?2"), {head, {}, [&](auto) { ended = true; }});
  eventually([&] { return heads == 2; });
  f.stream("1")->abort();
  CHECK(broken.get_future().get().is(Reason::kTimeout));
  CHECK(client.send(f.request("/"))->body == "alice");
  CHECK_FALSE(ended);
}

TEST_CASE("stream client: forgotten connections end what runs; a new certificate or token takes a new one") {
  Fixture f;
  StreamClient client({.tls = f.client_tls(f.alice)});
  std::promise<Error> forgotten;
  std::atomic<int> heads{0};
  auto watch = client.start(f.request("/watch"), {.on_head = [&](const ClientResponse&) { heads++; },
                                                  .on_end = [&](auto r) { forgotten.set_value(r.error()); }});
  eventually([&] { return heads == 1; });
  client.forget_connections();
  CHECK(forgotten.get_future().get().is(Reason::kServiceUnavailable));
  CHECK(client.send(f.request("/"))->body == "alice");
  CHECK(f.connections() == 2);
  client.set_tls(f.client_tls(f.bob));
  client.set_bearer_token("token");
  CHECK(client.send(f.request("/"))->body == "bobBearer token");
  ClientRequest anew = f.request("/");
  anew.new_connection = true;
  CHECK(client.send(anew)->status == 200);
  CHECK(f.connections() == 4);
  client.close();
  CHECK(client.send(anew).error().is(Reason::kServiceUnavailable));
  CHECK(f.connections() == 4);
}

TEST_CASE("stream client: watches that begin together do not wait for each other") {
  Fixture f;
  StreamClient client({.tls = f.client_tls(f.alice)});
  std::atomic<int> begun{0};
  std::vector<std::unique_ptr<StreamClient::Handle>> watches;
  for (const std::string name : {"a", "b", "c"})
    watches.push_back(client.start(f.request("/watch?" + name), {.on_head = [&](const ClientResponse&) { begun++; }}));
  eventually([&] { return begun == 3; });
  CHECK(f.connections() == 1);
}

TEST_CASE("stream client: requests time out behind a handshake that never ends") {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address = listen_on_loopback(listener);
  StreamClient client({.tls = {.insecure = true}});
  ClientRequest request;
  request.url = "https://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  const auto connecting = client.start(request, {});
  // It depends on timing whether a round reaches the case in curl-waiting-timeout.patch.
  for (int round = 0; round < 10; ++round) {
    std::atomic<int> failed{0};
    std::vector<std::unique_ptr<StreamClient::Handle>> waiting;
    for (int i = 0; i < 100; ++i) {
      request.timeout = std::chrono::milliseconds(100 + 3 * i);
      waiting.push_back(
          client.start(request, {.on_end = [&](const Result<ClientResponse>& end) { failed += end ? 0 : 1; }}));
    }
    eventually([&] { return failed == 100; });
  }
  ::close(listener);
}

TEST_CASE("stream client: a cancelled stream ends at the server") {
  Fixture f;
  StreamClient client({.tls = f.client_tls(f.alice)});
  std::promise<void> begun;
  const auto watch =
      client.start(f.request("/watch?1"), {.on_head = [&](const ClientResponse&) { begun.set_value(); }});
  begun.get_future().wait();
  watch->cancel();
  eventually([&] { return f.closed == 1; });
}

TEST_CASE("stream client: callbacks may cancel their own stream; handles may outlive the client") {
  Fixture f;
  std::unique_ptr<StreamClient::Handle> one, two;
  {
    StreamClient client({.tls = f.client_tls(f.alice)});
    std::promise<void> cancelled;
    std::atomic<bool> two_ended{false};
    std::promise<void> has_handle;
    one = client.start(f.request("/watch?1"), {.on_head = [&](const ClientResponse&) {
                         has_handle.get_future().wait();
                         one->cancel();
                         cancelled.set_value();
                       }});
    has_handle.set_value();
    cancelled.get_future().wait();
    std::promise<void> begun;
    two = client.start(f.request("/watch?2"),
                       {[&](const ClientResponse&) { begun.set_value(); }, {}, [&](auto) { two_ended = true; }});
    begun.get_future().wait();
    CHECK_FALSE(two_ended);
  }
  two.reset();
}

TEST_CASE("stream client: a server that knows only HTTP/1.1 is given a connection for each") {
  const TestCertificate ca = make_test_ca("old"), own = make_test_certificate(ca, "server");
  char path[] = "/tmp/skerry-test-XXXXXX";
  REQUIRE(::mkdtemp(path));
  auto write = [&](const char* name, const std::string& text) {
    const std::string file = std::string(path) + name;
    std::ofstream(file) << text;
    return file;
  };
  const std::string certificate = write("/cert", own.cert_pem), key = write("/key", own.key_pem);
  httplib::SSLServer peer(certificate.c_str(), key.c_str());
  std::filesystem::remove_all(path);
  REQUIRE(peer.is_valid());
  std::atomic<int> watching{0};
  std::promise<void> end;
  auto ended = end.get_future().share();
  // Text it would compress, and keep for later.
  peer.Get("/watch", [&](const httplib::Request&, httplib::Response& r) {
    r.set_chunked_content_provider("image/png", [&](size_t offset, httplib::DataSink& sink) {
      if (offset == 0) return watching++, sink.write("event", 5);
      ended.wait();
      return sink.done(), true;
    });
  });
  peer.Get("/", [](const httplib::Request&, httplib::Response& r) { r.set_content("hi", "text/plain"); });
  const int port = peer.bind_to_any_port("127.0.0.1");
  REQUIRE(port > 0);
  std::jthread listening([&] { peer.listen_after_bind(); });

  ClientTls tls;
  tls.ca_pem = ca.cert_pem;
  StreamClient client({.tls = tls});
  ClientRequest request;
  request.url = "https://127.0.0.1:" + std::to_string(port) + "/watch";
  std::atomic<int> events{0}, ends{0};
  std::vector<std::unique_ptr<StreamClient::Handle>> handles;
  for (int i = 0; i < 5; i++)
    handles.push_back(client.start(request, {{}, [&](std::string_view) { events++; }, [&](auto) { ends++; }}));
  eventually([&] { return events == 5; });
  CHECK(watching == 5);
  request.url = "https://127.0.0.1:" + std::to_string(port) + "/";
  CHECK(client.send(request)->body == "hi");
  end.set_value();
  eventually([&] { return ends == 5; });
  peer.stop();
}

// The server allows a burst of a thousand resets. After that it ends the connection, and libcurl repeats requests.
TEST_CASE("stream client: requests that have ended are not reset, so that thousands share one connection") {
  Fixture f;
  StreamClient client({.tls = f.client_tls(f.alice)});
  for (int i = 0; i < 4000; i++) {
    ClientRequest post = f.request(i % 2 == 0 ? "/" : "/empty");
    post.method = "POST";
    post.body = make_bytes("piece");
    REQUIRE(client.send(post));
  }
  CHECK(f.connections() == 1);
}

TEST_CASE("stream client: requests arrive whole and watches go on while the socket is full") {
  Fixture f;
  const NarrowLink link(f.server.port());
  const std::string url = link.url();
  StreamClient client({.tls = f.client_tls(f.alice)});
  std::atomic<size_t> watched{0};
  std::atomic<bool> watch_ended{false};
  const auto watch = client.start({.url = url + "/watch?w", .timeout = {}},
                                  {.on_chunk = [&](std::string_view chunk) { watched += chunk.size(); },
                                   .on_end = [&](const Result<ClientResponse>&) { watch_ended = true; }});
  eventually([&] { return f.stream("w") != nullptr; });
  constexpr size_t kRounds = 24, kAtOnce = 60, kEventBytes = 1000;
  for (size_t round = 0; round < kRounds; round++) {
    link.set_send_buffer(static_cast<int>(4 + round) << 10);  // so that it is full at different frames
    std::vector<std::string> bodies(kAtOnce), answers(kAtOnce);
    std::vector<std::promise<std::string>> errors(kAtOnce);
    std::vector<std::unique_ptr<StreamClient::Handle>> handles;
    for (size_t i = 0; i < kAtOnce; i++) {
      // libcurl buffers frames below 1 KiB, such as the last one here, and sends larger ones directly.
      const size_t size = i % 10 == 0 ? 0 : i % 4 * (16 << 10) + 900;
      while (bodies[i].size() < size) bodies[i] += std::to_string(bodies[i].size() + i);
      ClientRequest request{.url = url + "/", .timeout = std::chrono::seconds(60)};
      if (size > 0) request.method = "POST", request.body = make_bytes(bodies[i]);
      const auto ended = [&, i](const Result<ClientResponse>& r) { errors[i].set_value(r ? "" : r.error().message); };
      handles.push_back(client.start(
          request, {.on_chunk = [&, i](std::string_view chunk) { answers[i] += chunk; }, .on_end = ended}));
      f.stream("w")->write(std::string(kEventBytes, 'e'));
    }
    for (size_t i = 0; i < kAtOnce; i++) {
      REQUIRE(errors[i].get_future().get() == "");
      REQUIRE(answers[i] == "alice" + bodies[i]);
    }
  }
  eventually([&] { return watch_ended || watched == kRounds * kAtOnce * kEventBytes; });
  CHECK(!watch_ended);
}
