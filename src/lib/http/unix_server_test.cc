#include "lib/http/unix_server.h"

#include <doctest/doctest.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <future>
#include <map>
#include <semaphore>
#include <thread>

#include "lib/http/client.h"
#include "lib/http/proxy.h"
#include "lib/http/upgrade.h"

using namespace skerry;
using namespace skerry::http;

namespace {

struct SocketFolder {
  std::string path;
  SocketFolder() {
    char name[] = "/tmp/skerry-unix-XXXXXX";
    path = mkdtemp(name);
  }
  ~SocketFolder() { std::filesystem::remove_all(path); }
};

Result<ClientResponse> ask_unix(const std::string& socket, const std::string& path, const std::string& method = "GET") {
  ClientOptions options;
  options.unix_path = socket;
  ClientRequest request;
  request.method = method;
  request.url = "http://localhost" + path;
  return Client(options).send(request);
}

}  // namespace

TEST_CASE("unix server: answers, streams and upgrades, each on a connection of its own") {
  SocketFolder folder;
  const std::string socket = folder.path + "/sock";
  std::promise<void> both;
  std::shared_future<void> asked_twice = both.get_future().share();
  std::atomic<int> waiting{0};
  UnixServer server(socket, [&](const Request& request, ResponseWriter& writer) {
    if (request.path == "/echo") {
      writer.headers().set("X-Query", request.query().get("a"));
      return writer.send(201, "text/plain", request.method + " " + std::string(request.headers.get("Host")));
    }
    if (request.path == "/together") {  // would wait for ever on one thread
      if (++waiting == 2) both.set_value();
      return writer.send(asked_twice.wait_for(std::chrono::seconds(30)) == std::future_status::ready ? 200 : 500,
                         "text/plain", std::string());
    }
    if (request.path == "/stream") {
      auto stream = writer.stream(200, "text/plain", 1 << 20);
      for (int i = 0; i < 3; ++i) stream->write(std::to_string(i));
      return stream->finish();
    }
    if (request.is_upgrade()) {
      writer.headers().set("Upgrade", "echo");
      auto stream = writer.upgrade(1 << 20);
      return stream->start({.on_data = [stream](std::string_view text) { stream->write(std::string(text)); }});
    }
  });
  REQUIRE(server.start());
  struct stat st {};
  REQUIRE(::stat(socket.c_str(), &st) == 0);
  CHECK((st.st_mode & 0777) == 0600);

  auto echo = ask_unix(socket, "/echo?a=b%20c");
  REQUIRE(echo);
  CHECK(echo->status == 201);
  CHECK(echo->body == "GET localhost");
  CHECK(echo->headers.get("X-Query") == "b c");
  CHECK(ask_unix(socket, "/echo", "DELETE")->body == "DELETE localhost");
  CHECK(ask_unix(socket, "/stream")->body == "012");
  CHECK(ask_unix(socket, "/silent")->status == 500);
  auto other = std::async(std::launch::async, [&] { return ask_unix(socket, "/together")->status; });
  CHECK(ask_unix(socket, "/together")->status == 200);
  CHECK(other.get() == 200);

  auto loop = std::make_shared<EventLoop>();
  REQUIRE(loop->start());
  ClientOptions options;
  options.unix_path = socket;
  auto upgraded = request_upgrade(
      loop, options,
      {.method = "POST", .url = "http://localhost/shell", .headers = {{"Connection", "Upgrade"}, {"Upgrade", "echo"}}});
  REQUIRE(upgraded);
  REQUIRE(upgraded->status == 101);
  std::promise<std::string> heard;
  std::promise<void> closed;
  upgraded->stream->start({.on_data = [&](std::string_view text) { heard.set_value(std::string(text)); },
                           .on_close = [&] { closed.set_value(); }});
  upgraded->stream->write(std::string("hello"));
  CHECK(heard.get_future().get() == "hello");
  server.stop();  // ends what has been taken over
  closed.get_future().get();
  loop->stop();
  CHECK(!std::filesystem::exists(socket));
  CHECK(!ask_unix(socket, "/echo"));
}

TEST_CASE("unix server: a socket that was left behind is replaced; a path that is too long is an error") {
  SocketFolder folder;
  const std::string socket = folder.path + "/sock";
  auto handler = [](const Request&, ResponseWriter& writer) { writer.send(200, "text/plain", std::string("here")); };
  UnixServer first(socket, handler);
  REQUIRE(first.start());
  UnixServer second(socket, handler);
  REQUIRE(second.start());
  CHECK(ask_unix(socket, "/")->body == "here");
  CHECK(!UnixServer(folder.path + "/" + std::string(120, 'x'), handler).start());
}

// Unix sockets have buffers of a fixed size, so one of these answers ends while the proxy still holds its last part.
TEST_CASE("proxy: a client that writes after the upstream has closed still gets all that the upstream sent") {
  SocketFolder folder;
  UnixServer upstream(folder.path + "/upstream", [](const Request& request, ResponseWriter& writer) {
    writer.headers().set("Upgrade", "bytes");
    auto stream = writer.upgrade(1 << 20);
    stream->start({});
    stream->write(std::string(std::stoul(request.path.substr(1)), 'x'));
    stream->close();
  });
  UnixServer front(folder.path + "/front", [&](const Request& request, ResponseWriter& writer) {
    proxy(request, writer, {.unix_path = folder.path + "/upstream"}, {.target = request.path});
  });
  REQUIRE(upstream.start());
  REQUIRE(front.start());
  auto loop = std::make_shared<EventLoop>();
  REQUIRE(loop->start());
  ClientOptions options;
  options.unix_path = folder.path + "/front";
  std::map<size_t, std::shared_ptr<ByteStream>> clients;
  for (size_t size = 128 << 10; size <= 640 << 10; size += 16 << 10) {
    UpgradeRequest request;
    request.url = "http://localhost/" + std::to_string(size);
    request.headers = {{"Connection", "Upgrade"}, {"Upgrade", "bytes"}};
    auto response = request_upgrade(loop, options, request);
    REQUIRE(response);
    REQUIRE(response->stream);
    clients[size] = response->stream;
  }
  // The pauses only make a fault more likely to show.
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  for (auto& [size, client] : clients) client->write(std::string("ping"));
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  for (auto& [size, client] : clients) {
    size_t received = 0;
    std::promise<void> closed;
    client->start({.on_data = [&](std::string_view bytes) { received += bytes.size(); },
                   .on_close = [&] { closed.set_value(); }});
    closed.get_future().wait();
    CHECK(received == size);
  }
  loop->stop();
}

// A proxy pauses its upstream until the client's stream has drained, and starts the two streams one after the other.
TEST_CASE("stream: a queue that has drained before start() is reported then") {
  SocketFolder folder;
  std::counting_semaphore<> drained(0);
  UnixServer server(folder.path + "/server", [&](const Request&, ResponseWriter& writer) {
    const auto stream = writer.hijack(1 << 20);
    stream->write(std::string("HTTP/1.1 101 Switching Protocols\r\n\r\n"));
    while (stream->pending() > 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    stream->start({.on_drain = [&] { drained.release(); }});
  });
  REQUIRE(server.start());
  auto loop = std::make_shared<EventLoop>();
  REQUIRE(loop->start());
  ClientOptions options;
  options.unix_path = folder.path + "/server";
  UpgradeRequest request;
  request.url = "http://localhost/";
  const auto response = request_upgrade(loop, options, request);
  REQUIRE(response);
  CHECK(drained.try_acquire_for(std::chrono::seconds(30)));
  loop->stop();
}

TEST_CASE("proxy: the upstream gets all that a client sent before it closed") {
  SocketFolder folder;
  std::atomic<size_t> received{0};
  std::counting_semaphore<> closed(0);
  UnixServer upstream(folder.path + "/upstream", [&](const Request&, ResponseWriter& writer) {
    writer.headers().set("Upgrade", "bytes");
    writer.upgrade(1 << 20)->start(
        {.on_data = [&](std::string_view bytes) { received += bytes.size(); }, .on_close = [&] { closed.release(); }});
  });
  UnixServer front(folder.path + "/front", [&](const Request& request, ResponseWriter& writer) {
    proxy(request, writer, {.unix_path = folder.path + "/upstream"}, {.target = "/"});
  });
  REQUIRE(upstream.start());
  REQUIRE(front.start());
  auto loop = std::make_shared<EventLoop>();
  REQUIRE(loop->start());
  ClientOptions options;
  options.unix_path = folder.path + "/front";
  for (size_t size = 1; size <= 512 << 10; size *= 2) {
    received = 0;
    auto response = request_upgrade(
        loop, options, {.url = "http://localhost/", .headers = {{"Connection", "Upgrade"}, {"Upgrade", "bytes"}}});
    REQUIRE(response);
    REQUIRE(response->stream);
    response->stream->start({});
    response->stream->write(std::string(size, 'x'));
    response->stream->close();
    REQUIRE(closed.try_acquire_for(std::chrono::seconds(60)));
    CHECK(received == size);
  }
  loop->stop();
}
