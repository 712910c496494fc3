// The cleaner of PodCertificateRequests, against the real API server.
#include "app/server/test_cluster.h"
#include "kube/api/pod_certificates.h"
#include "kube/auth/pod_keys.h"
#include "lib/base/strings.h"

using namespace skerry;

TEST_CASE("pod certificates: a request is deleted when it is 30 minutes old") {
  app::test::TestCluster cluster;
  const api::Gvr& requests = api::pod_certificates::kRequests;
  const auto create = [&](const char* name) {
    Json spec = json::object_of("signerName", "example.com/a", "stubPKCS10Request",
                                base64_encode(*auth::make_stub_request(*auth::make_pod_key("ED25519"))));
    for (const char* key : {"podName", "podUID", "serviceAccountName", "serviceAccountUID", "nodeName", "nodeUID"})
      spec[key] = "x";
    cluster.must_create(requests, json::object_of("apiVersion", requests.api_version(), "kind", "PodCertificateRequest",
                                                  "metadata", json::object_of("name", name), "spec", spec));
  };
  // The controllers' clock is ahead of the API server's, so they see each new request at that age.
  cluster.clock.ahead_s = 30 * 60 - 2;
  const MonoTime start = cluster.clock.mono();
  create("old");
  CHECK(cluster.eventually([&] { return cluster.get(requests, "old").is_null(); }));
  CHECK((cluster.clock.mono() - start >= seconds(1)));
}
