// Webhooks through the whole server: one that never answers, and everybody else.
#include <doctest/doctest.h>
#include <unistd.h>

#include <condition_variable>
#include <mutex>

#include "control/apiserver/test_server.h"
#include "lib/base/strings.h"
#include "lib/http/client.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"

using namespace skerry;
using namespace skerry::apiserver;

namespace {

const api::Gvr kValidatingConfigurations{"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"};

// Takes requests and keeps them.
struct SilentWebhook {
  http::TestCertificate ca = http::make_test_ca("silent"), own = http::make_test_certificate(ca, "hook");
  std::mutex mutex;
  std::condition_variable changed;
  int waiting = 0;
  bool over = false;
  http::Server server;

  SilentWebhook()
      : server(options(), [this](const http::Request&, http::ResponseWriter&) {
          std::unique_lock lock(mutex);
          ++waiting;
          changed.notify_all();
          changed.wait(lock, [this] { return over; });
        }) {
    REQUIRE(server.start());
  }
  ~SilentWebhook() {
    end();
    server.stop();
  }
  http::ServerOptions options() const {
    http::ServerOptions o;
    o.tls = http::ServerTls{own.cert_pem, own.key_pem, ""};
    o.max_threads = 200;
    return o;
  }
  void end() {
    std::lock_guard lock(mutex);
    over = true;
    changed.notify_all();
  }
};

}  // namespace

TEST_CASE("webhooks: a hundred requests that wait for a dead one hold up neither others nor heartbeats nor watches") {
  SilentWebhook hook;
  TestServer server(
      (std::filesystem::temp_directory_path() / ("skerry-webhooks-" + std::to_string(getpid()))).string());
  auto component = server.control_plane().client("system:kube-controller-manager");
  const Json webhook = {{"name", "silent.example.com"},
                        {"clientConfig",
                         {{"url", "https://127.0.0.1:" + std::to_string(hook.server.port()) + "/"},
                          {"caBundle", base64_encode(hook.ca.cert_pem)}}},
                        {"rules", Json::array({{{"operations", Json::array({"CREATE"})},
                                                {"apiGroups", Json::array({""})},
                                                {"apiVersions", Json::array({"v1"})},
                                                {"resources", Json::array({"configmaps"})}}})},
                        {"timeoutSeconds", 30},
                        {"sideEffects", "None"},
                        {"admissionReviewVersions", Json::array({"v1"})}};
  auto made = component->create(kValidatingConfigurations, "",
                                {{"metadata", {{"name", "silent"}}}, {"webhooks", Json::array({webhook})}});
  REQUIRE_MESSAGE(made, made.error().message);

  http::ClientOptions options;
  options.tls.ca_pem = server.pki().server_ca().cert_pem();
  options.tls.cert_pem = server.pki().admin().cert_pem;
  options.tls.key_pem = server.pki().admin().key_pem;
  options.http2 = true;
  http::StreamClient admin(options);
  const auto request = [&](const std::string& path, const Json& body) {
    http::ClientRequest r;
    r.method = body.is_null() ? "GET" : "POST";
    r.url = server.url() + path;
    r.timeout = std::chrono::milliseconds(0);
    if (!body.is_null()) {
      r.headers.set("Content-Type", "application/json");
      r.body = make_bytes(json::dump(body));
    }
    return r;
  };
  std::mutex mutex;
  std::condition_variable changed;
  int ended = 0, refused = 0;
  bool watched = false;
  std::vector<std::unique_ptr<http::StreamClient::Handle>> handles;
  handles.push_back(admin.start(request("/api/v1/namespaces/default/secrets?watch=true", nullptr),
                                {.on_chunk = [&](std::string_view chunk) {
                                  std::lock_guard lock(mutex);
                                  watched |= chunk.find("\"seen\"") != chunk.npos;
                                  changed.notify_all();
                                }}));
  for (int i = 0; i < 100; ++i)
    handles.push_back(admin.start(
        request("/api/v1/namespaces/default/configmaps", {{"metadata", {{"name", "c" + std::to_string(i)}}}}),
        {.on_end = [&](Result<http::ClientResponse> response) {
          std::lock_guard lock(mutex);
          ++ended;
          refused += response && response->status == 500;
          changed.notify_all();
        }}));
  {
    std::unique_lock lock(hook.mutex);
    hook.changed.wait(lock, [&] { return hook.waiting == 100; });
  }
  // All of them wait now. The same user writes something else, a watcher hears of it, a node renews its lease.
  const auto secret = admin.send(request("/api/v1/namespaces/default/secrets", {{"metadata", {{"name", "seen"}}}}));
  REQUIRE(secret);
  CHECK(secret->status == 201);
  auto lease = component->create(api::kLeases, "kube-node-lease", {{"metadata", {{"name", "n"}}}});
  CHECK_MESSAGE(lease, lease.error().message);
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] { return watched; });
  CHECK(ended == 0);

  lock.unlock();
  server.control_plane().stop_webhooks();
  lock.lock();
  changed.wait(lock, [&] { return ended == 100; });
  CHECK(refused == 100);
  lock.unlock();
  handles.clear();
  hook.end();
}
