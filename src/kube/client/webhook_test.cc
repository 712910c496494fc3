#include "kube/client/webhook.h"

#include <doctest/doctest.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <set>

#include "lib/base/strings.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"

using namespace skerry;
using namespace skerry::client;

namespace {

// A webhook on this machine that answers by its path.
struct HttpsWebhook {
  http::TestCertificate ca = http::make_test_ca("webhooks"),
                        own = http::make_test_certificate(ca, "hook", {}, {"hook.tools.svc"});
  std::mutex mutex;
  std::condition_variable changed;
  bool let_go = false;
  std::set<std::string> connections;
  std::string seen;  // path, query and Host of the last request
  std::unique_ptr<http::Server> server;

  HttpsWebhook() {
    http::ServerOptions options;
    options.tls = http::ServerTls{own.cert_pem, own.key_pem, ""};
    server = std::make_unique<http::Server>(
        options, [this](const http::Request& request, http::ResponseWriter& writer) { answer(request, writer); });
    REQUIRE(server->start());
  }
  ~HttpsWebhook() {
    {
      std::lock_guard lock(mutex);
      let_go = true;
    }
    changed.notify_all();
    server->stop();
  }
  void answer(const http::Request& request, http::ResponseWriter& writer) {
    std::unique_lock lock(mutex);
    connections.insert(request.remote_address);
    seen = request.target + " " + std::string(request.headers.get("Host"));
    changed.notify_all();
    if (request.path == "/hangs") changed.wait(lock, [this] { return let_go; });
    lock.unlock();
    if (request.path == "/fails") return writer.send(500, "text/plain", std::string("out of\ncoffee\n"));
    if (request.path == "/missing") return writer.send(404, "text/plain", std::string("404 page not found"));
    if (request.path == "/text") return writer.send(200, "text/plain", std::string("yes"));
    if (request.path == "/big") return writer.send(200, "application/json", std::string(1000, '1'));
    writer.send(200, "application/json", std::string(request.body));
  }

  void wait_for_request() {
    std::unique_lock lock(mutex);
    changed.wait(lock, [this] { return !seen.empty(); });
  }

  Json url(const std::string& path) const {
    return {{"url", "https://127.0.0.1:" + std::to_string(server->port()) + path},
            {"caBundle", base64_encode(ca.cert_pem)}};
  }
  Json service(const std::string& name) const {
    return {{"service", {{"namespace", "tools"}, {"name", name}, {"path", "/a/"}, {"port", 8443}}},
            {"caBundle", base64_encode(ca.cert_pem)}};
  }
  WebhookClient::Resolve resolve() const {
    return [this](const std::string& ns, const std::string& name, int port) -> Result<WebhookClient::Endpoint> {
      if (ns + "/" + name != "tools/hook" && name != "impostor")
        return Error(Reason::kNotFound, "service \"" + name + "\" not found");
      CHECK(port == 8443);
      return {{"127.0.0.1", server->port()}};
    };
  }
};

std::string fault_of(const Result<Json>& answer) { return answer ? "" : answer.error().message; }

}  // namespace

TEST_CASE("webhook client: by URL and by Service, on connections that are kept") {
  HttpsWebhook hook;
  WebhookClient client(hook.resolve());
  const std::string port = std::to_string(hook.server->port());
  for (int i = 0; i < 5; ++i) {
    const auto answer = client.call(hook.url("/x"), {{"n", i}}, std::chrono::seconds(30));
    REQUIRE_MESSAGE(answer, answer.error().message);
    CHECK(*answer == Json{{"n", i}});
  }
  CHECK(hook.seen == "/x?timeout=30s 127.0.0.1:" + port);
  CHECK(hook.connections.size() == 1);
  for (int i = 0; i < 5; ++i) CHECK(client.call(hook.service("hook"), Json::object(), std::chrono::seconds(30)));
  CHECK(hook.seen == "/a?timeout=30s hook.tools.svc:8443");
  CHECK(hook.connections.size() == 2);
}

TEST_CASE("webhook client: why there is no answer, in Kubernetes' words") {
  HttpsWebhook hook;
  WebhookClient client(hook.resolve());
  const auto call = [&](const Json& config, size_t bytes = 8 << 20) {
    return fault_of(client.call(config, Json::object(), std::chrono::seconds(30), bytes));
  };
  const std::string base = "Post \"https://127.0.0.1:" + std::to_string(hook.server->port());
  CHECK(call(hook.url("/fails")) ==
        R"(an error on the server ("out of\ncoffee") has prevented the request from succeeding)");
  CHECK(call(hook.url("/missing")) == "the server could not find the requested resource");
  CHECK(call(hook.url("/text")).starts_with("the webhook's response is not valid JSON: "));
  CHECK(call(hook.url("/big"), 999) == base + "/big?timeout=30s\": the response is too large");
  CHECK(call(hook.service("none")) == "Post \"https://none.tools.svc:8443/a?timeout=30s\": service \"none\" not found");
  Json stranger = hook.url("/x");
  stranger["caBundle"] = base64_encode(http::make_test_ca("another").cert_pem);
  CHECK(call(stranger) == base +
                              "/x?timeout=30s\": tls: failed to verify certificate: x509: certificate signed by "
                              "unknown authority");
  // Another Service's pods do not pass for it.
  CHECK(call(hook.service("impostor")).find("x509: certificate is not valid for this name") != std::string::npos);
  CHECK(fault_of(client.call(hook.url("/hangs"), Json::object(), std::chrono::seconds(1))) ==
        base + "/hangs?timeout=1s\": context deadline exceeded");
}

TEST_CASE("webhook client: who waits when it is stopped gets an Error, and who comes later") {
  HttpsWebhook hook;
  WebhookClient client(hook.resolve());
  Result<Json> answer = Json();
  {
    Thread waits("waits", [&] { answer = client.call(hook.url("/hangs"), Json::object(), std::chrono::seconds(600)); });
    hook.wait_for_request();
    client.stop();
  }
  CHECK(!answer);
  CHECK(!client.call(hook.url("/x"), Json::object(), std::chrono::seconds(600)));
}
