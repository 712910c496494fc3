#include "control/apiserver/unfinished_write.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "control/apiserver/test_server.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/http/client.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kRivalClients = 12;

struct RivalClients {
  // Each client sends one request at the same time. Returns their status codes, sorted.
  std::vector<int> send(const std::string& method, const std::string& name, const std::function<Json(size_t)>& body) {
    std::vector<int> codes(kRivalClients);
    {
      std::vector<Thread> threads;
      threads.reserve(kRivalClients);
      for (size_t i = 0; i < kRivalClients; ++i)
        threads.emplace_back("client", [&, i] {
          http::ClientRequest request;
          request.method = method;
          request.url = server.url() + "/api/v1/namespaces/default/configmaps" + name;
          request.headers.set("Content-Type", method == "PATCH" ? "application/merge-patch+json" : "application/json");
          request.body = make_bytes(json::dump(body(i)));
          if (const auto response = client.send(request)) codes[i] = response->status;
        });
    }
    std::ranges::sort(codes);
    return codes;
  }
  static std::vector<int> one_then(int first, int others) {
    std::vector<int> codes(kRivalClients, others);
    codes[0] = first;
    return codes;
  }
  http::ClientOptions options() {
    http::ClientOptions options;
    options.tls.ca_pem = server.pki().server_ca().cert_pem();
    options.tls.cert_pem = server.pki().admin().cert_pem;
    options.tls.key_pem = server.pki().admin().key_pem;
    return options;
  }

  test_support::TempDir dir;
  TestServer server{dir.path() + "/server"};
  http::Client client{options()};
};

TEST_CASE_FIXTURE(RivalClients,
                  "unfinished write: of concurrent writes to one object, none is lost or wrongly refused") {
  for (int round = 0; round < 10; ++round) {
    const std::string name = "rivals-" + std::to_string(round);
    const auto stored = [&] { return server.registry().find(api::kConfigMaps, "default", name)->json(); };
    REQUIRE(send("POST", "", [&](size_t) { return Json{{"metadata", {{"name", name}}}}; }) == one_then(201, 409));
    CHECK(send("PATCH", "/" + name, [](size_t i) {
            return Json{{"data", {{std::to_string(i), "x"}}}};
          }) == one_then(200, 200));
    const Json seen = stored();
    CHECK(seen["data"].size() == kRivalClients);
    CHECK(send("PUT", "/" + name, [&](size_t i) {
            return Json{{"metadata", seen["metadata"]}, {"data", {{"winner", std::to_string(i)}}}};
          }) == one_then(200, 409));
  }
}

}  // namespace
}  // namespace skerry::apiserver
