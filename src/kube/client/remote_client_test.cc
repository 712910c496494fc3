#include <doctest/doctest.h>

#include <condition_variable>
#include <mutex>

#include "kube/client/remote_client.h"
#include "kube/client/request_url.h"
#include "kube/client/watch_parser.h"
#include "lib/http/server.h"

using namespace skerry;
using namespace skerry::client;

TEST_CASE("request url: paths and parameters of every verb") {
  api::Request r;
  r.gvr = api::kDeployments;
  r.ns = "default";
  r.name = "web";
  r.subresource = "status";
  CHECK(request_target(r) == "/apis/apps/v1/namespaces/default/deployments/web/status");
  api::Request w;
  w.verb = api::Verb::kWatch;
  w.gvr = api::kPods;
  w.options.label_selector = "a=b,c!=d";
  w.options.resource_version = "12";
  w.options.allow_bookmarks = true;
  CHECK(request_target(w) ==
        "/api/v1/pods?watch=1&labelSelector=a%3Db%2Cc%21%3Dd&resourceVersion=12&allowWatchBookmarks=true");
  api::Request d;
  d.verb = api::Verb::kDelete;
  d.gvr = api::kNamespaces;
  d.name = "x/../y";
  d.options.propagation_policy = "Foreground";
  d.options.grace_period_s = 0;
  CHECK(request_target(d) == "/api/v1/namespaces/x%2F..%2Fy");
  Json body = *json::parse_json(request_body(d));
  CHECK(body["gracePeriodSeconds"] == 0);
  CHECK(body["propagationPolicy"] == "Foreground");
  CHECK_FALSE(body.contains("preconditions"));
}

TEST_CASE("watch parser: events split anywhere, in the usual and in another form") {
  std::string text = R"({"type":"ADDED","object":{"metadata":{"name":"a","resourceVersion":"5"}}})"
                     "\n"
                     R"({"object":{"metadata":{"name":"b","resourceVersion":"6"}},"type":"DELETED"})"
                     "\n";
  for (size_t cut = 0; cut <= text.size(); ++cut) {
    WatchParser parser;
    auto one = parser.feed(std::string_view(text).substr(0, cut));
    REQUIRE(one);
    auto two = parser.feed(std::string_view(text).substr(cut));
    REQUIRE(two);
    one->insert(one->end(), two->begin(), two->end());
    REQUIRE(one->size() == 2);
    CHECK((*one)[0].object->meta().name == "a");
    CHECK((*one)[1].type == api::EventType::kDeleted);
    CHECK((*one)[1].object->meta().revision == 6);
  }
  WatchParser parser;
  CHECK_FALSE(parser.feed("{\"type\":\"ADDED\"}\n"));
  CHECK_FALSE(parser.feed("not json\n"));
}

TEST_CASE("remote client: a certificate that is not yet valid, on a clock from before this executable: the clock") {
  const WallTime built = *parse_rfc3339("2026-12-17T00:00:00Z"), after = built + seconds(5);
  const Error tls(Reason::kServiceUnavailable, "SSL certificate problem: certificate is not yet valid");
  CHECK(blame_clock(tls, WallTime(seconds(9)), built)
            .message.starts_with("this machine's clock is wrong: it says 1970-01-01T00:00:09Z; "));
  CHECK(blame_clock(tls, after, built).message == tls.message);
  CHECK(blame_clock({Reason::kTimeout, "i/o timeout"}, WallTime{}, built).message == "i/o timeout");
}

TEST_CASE("remote client: an answer that is late ends no watch") {
  std::mutex mutex;  // guards all below
  std::condition_variable changed;
  std::shared_ptr<http::ResponseStream> watched;
  int knocks = 0, events = 0, ends = 0;
  bool done = false;
  const auto eventually = [&](auto&& condition) {
    std::unique_lock l(mutex);
    return changed.wait_for(l, seconds(60), condition);
  };
  http::Server server({}, [&](const http::Request& request, http::ResponseWriter& writer) {
    std::unique_lock l(mutex);
    if (request.path == "/version") {
      ++knocks;
      writer.send(200, "application/json", std::string("{}"));
    } else if (request.raw_query.find("watch=1") != std::string::npos) {
      watched = writer.stream(200, "application/json");
    } else {
      changed.wait(l, [&] { return done; });
    }
    changed.notify_all();
  });
  REQUIRE(server.start());
  SystemClock clock;
  RemoteOptions options;
  options.server = "http://127.0.0.1:" + std::to_string(server.port());
  options.connect_timeout = seconds(30);
  options.timeout = seconds(3);
  RemoteClient client(options, clock);
  api::Request r;
  r.gvr = api::kPods;
  auto watch = client.watch(r, [&](std::span<const api::WatchEvent> news) {
    std::lock_guard l(mutex);
    ++(news.empty() ? ends : events);
    changed.notify_all();
  });
  REQUIRE(watch);

  CHECK_FALSE(client.get(api::kPods, "default", "slow"));
  CHECK(eventually([&] { return knocks > 0; }));
  watched->write(
      make_bytes("{\"type\":\"ADDED\",\"object\":{\"metadata\":{\"name\":\"a\",\"resourceVersion\":\"5\"}}}\n"));
  CHECK(eventually([&] { return events + ends > 0; }));
  CHECK(events == 1);
  CHECK(client.reachable());
  {
    std::lock_guard l(mutex);
    done = true;
    changed.notify_all();
  }
  watch->reset();
  server.stop();
}
