#include <doctest/doctest.h>
#include <httplib.h>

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
