#include "kube/client/urgent_request.h"

#include <doctest/doctest.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "kube/client/remote_client.h"
#include "lib/base/metric_set.h"
#include "lib/http/server.h"

namespace skerry::client {
namespace {

// Answers every request with an object that has the server's name.
class NamedServer {
 public:
  enum class Mode : uint8_t { kAnswers, kSilent, kHoldsRequests, kUnavailable };

  NamedServer(std::string name, Mode mode) : name_(std::move(name)), mode_(mode) { REQUIRE(server_.start()); }
  ~NamedServer() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
      changed_.notify_all();
    }
    server_.stop();
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(server_.port()); }
  int requests() const { return requests_; }

 private:
  void serve(const http::Request& request, http::ResponseWriter& writer) {
    if (request.path.ends_with("/connect")) return writer.send(404, "application/json", std::string("{}"));
    std::unique_lock lock(mutex_);
    const bool is_probe = request.path == "/version";
    requests_ += is_probe ? 0 : 1;
    probes_ += is_probe ? 1 : 0;
    changed_.notify_all();
    if (mode_ == Mode::kSilent) changed_.wait(lock, [&] { return stopping_; });
    if (mode_ == Mode::kHoldsRequests && !is_probe) changed_.wait(lock, [&] { return stopping_ || probes_ >= 4; });
    writer.send(mode_ == Mode::kUnavailable ? 503 : 200, "application/json",
                R"({"metadata":{"name":")" + name_ + "\"}}");
  }

  const std::string name_;
  const Mode mode_;
  std::atomic<int> requests_{0};
  std::mutex mutex_;  // guards the three below
  std::condition_variable changed_;
  int probes_ = 0;
  bool stopping_ = false;
  http::Server server_{{},
                       [this](const http::Request& request, http::ResponseWriter& writer) { serve(request, writer); }};
};

Result<api::Response> get_urgently(const std::vector<std::string>& urls, milliseconds limit) {
  const SystemClock clock;
  RemoteOptions options;
  options.server = urls[0];
  options.thrifty = true;
  RemoteClient client(options, clock);
  client.set_servers(urls);
  // Without TLS, later requests wait until the first answer has shown whether they can share its connection.
  REQUIRE_FALSE(client.get(api::kPersistentVolumes, "", "connect"));
  api::Request request;
  request.gvr = api::kPersistentVolumes;
  request.name = "data";
  return send_urgently(client, request, clock, limit);
}

TEST_CASE("urgent request: it leaves silent servers for one that responds") {
  const NamedServer first("first", NamedServer::Mode::kSilent), second("second", NamedServer::Mode::kSilent),
      third("third", NamedServer::Mode::kAnswers);
  const Stopwatch stopwatch;
  const auto response = get_urgently({first.url(), second.url(), third.url()}, seconds(60));
  MESSAGE("answered after " << stopwatch.elapsed_s() << " s");
  REQUIRE(response);
  CHECK(response->object->meta().name == "third");
  CHECK(first.requests() == 1);
}

TEST_CASE("urgent request: it stays with a server that responds while it holds the request") {
  const NamedServer first("first", NamedServer::Mode::kHoldsRequests), second("second", NamedServer::Mode::kAnswers);
  const auto response = get_urgently({first.url(), second.url()}, seconds(60));
  REQUIRE(response);
  CHECK(response->object->meta().name == "first");
  CHECK(first.requests() == 1);
}

TEST_CASE("urgent request: it is repeated until its limit, and then returns the last error") {
  const NamedServer unavailable("unavailable", NamedServer::Mode::kUnavailable),
      silent("silent", NamedServer::Mode::kSilent);
  const auto refused = get_urgently({unavailable.url()}, seconds(2));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().http_code() == 503);
  CHECK(unavailable.requests() > 1);
  const auto unanswered = get_urgently({silent.url()}, seconds(1));
  REQUIRE_FALSE(unanswered);
  CHECK(unanswered.error().is(Reason::kTimeout));
}

}  // namespace
}  // namespace skerry::client
