// An agent's watch of Services, over HTTPS against the real API server.
#include <doctest/doctest.h>

#include <future>

#include "control/apiserver/test_server.h"
#include "kube/client/remote_client.h"
#include "lib/base/testing/temp_dir.h"

namespace skerry {
namespace {

struct WatchedServices {
  std::vector<Json> objects;
  uint64_t wire_bytes = 0;
};

// Until the last Service, or an error.
WatchedServices watch_services(const client::RemoteOptions& options, const std::string& revision) {
  const SystemClock clock;
  client::RemoteClient node(options, clock);
  api::Request request;
  request.gvr = api::kServices;
  request.options.resource_version = revision;
  WatchedServices watched;
  std::promise<void> ended;
  auto watch = node.watch(request, [&](std::span<const api::WatchEvent> events) {
    for (const api::WatchEvent& event : events) {
      watched.objects.push_back(event.object->json());
      if (event.type == api::EventType::kError || event.object->meta().name == "last") ended.set_value();
    }
  });
  REQUIRE(watch);
  REQUIRE(ended.get_future().wait_for(seconds(120)) == std::future_status::ready);
  watch->reset();
  watched.wire_bytes = node.wire_bytes();
  return watched;
}

TEST_CASE("node watch: an agent gets the same Services and errors in fewer bytes than another client") {
  const test_support::TempDir dir;
  apiserver::TestServer server(dir / "server");
  const auto admin = server.control_plane().client("test");
  const auto claim = admin->create(api::kSecrets, "kube-system", {{"metadata", {{"name", auth::claim_secret("n1")}}}});
  REQUIRE(claim);
  constexpr size_t kServices = 500;
  for (size_t i = 1; i <= kServices; ++i)
    REQUIRE(admin->create(api::kServices, "default",
                          {{"metadata",
                            {{"name", i == kServices ? "last" : "s" + std::to_string(i)},
                             {"annotations", {{"note", std::string(i * 10, 'x')}}}}},
                           {"spec", {{"clusterIP", "None"}}}}));
  const auto identity = server.pki().issue_node_client("n1", (*claim)->meta().uid, server.clock());
  REQUIRE(identity);
  client::RemoteOptions options;
  options.server = server.url();
  options.tls.ca_pem = server.pki().server_ca().cert_pem();
  options.tls.cert_pem = identity->cert_pem;
  options.tls.key_pem = identity->key_pem;
  options.connect_timeout = seconds(30);
  const std::string revision = std::to_string((*claim)->meta().revision);

  const WatchedServices plain = watch_services(options, revision);
  options.thrifty = true;
  const WatchedServices compressed = watch_services(options, revision);
  CHECK(plain.objects.size() >= kServices);
  const bool are_equal = compressed.objects == plain.objects;
  CHECK(are_equal);
  CHECK(compressed.wire_bytes < plain.wire_bytes / 4);
  CHECK(json::str(watch_services(options, "999999999999").objects.at(0), "reason") == "Expired");
}

}  // namespace
}  // namespace skerry
