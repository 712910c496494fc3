// CertificateSigningRequests from asking to using, against the real API server and controllers.
#include <doctest/doctest.h>
#include <unistd.h>

#include <thread>

#include "control/apiserver/test_server.h"
#include "control/controllers/manager.h"
#include "kube/auth/signing_request.h"
#include "kube/auth/test_request.h"
#include "kube/client/remote_client.h"
#include "lib/base/strings.h"

using namespace skerry;

namespace {

const api::Gvr kRequests{"certificates.k8s.io", "v1", "certificatesigningrequests"};
const api::Gvr kWhoAmI{"authentication.k8s.io", "v1", "selfsubjectreviews"};

struct Signers {
  apiserver::TestServer server{"/tmp/skerry-certificates-test." + std::to_string(::getpid())};
  std::unique_ptr<apiserver::LocalClient> admin = server.control_plane().client("admin");
  std::unique_ptr<apiserver::LocalClient> own = server.control_plane().client("system:kube-controller-manager");
  std::unique_ptr<controllers::Manager> manager;

  Signers() {
    controllers::ManagerOptions options;
    options.pki = &server.pki();
    manager = controllers::Manager::create(options, *own, server.executor(), server.clock(), server.catalog()).value();
    manager->start();
  }
  ~Signers() { manager->stop(); }

  Result<api::ObjectPtr> ask(client::Client& client, const std::string& name, const std::string& pem,
                             std::string_view signer, std::vector<std::string> usages) {
    return client.create(kRequests, "",
                         {{"apiVersion", "certificates.k8s.io/v1"},
                          {"kind", "CertificateSigningRequest"},
                          {"metadata", {{"name", name}}},
                          {"spec",
                           {{"signerName", signer},
                            {"request", base64_encode(pem)},
                            {"expirationSeconds", 3600},
                            {"usages", std::move(usages)}}}});
  }
  // What `kubectl certificate approve` and `deny` write.
  Result<api::ObjectPtr> decide(const std::string& name, const char* type) {
    Json request = admin->get(kRequests, "", name).value()->json();
    request["status"]["conditions"].push_back(
        {{"type", type}, {"status", "True"}, {"reason", "Kubectl"}, {"message", "by hand"}});
    return admin->update(kRequests, "", std::move(request), "approval");
  }
  // Once there is a certificate, or it has failed.
  Json done(const std::string& name) {
    for (int i = 0; i < 12000; ++i) {
      Json status = admin->get(kRequests, "", name).value()->json()["status"];
      if (status.contains("certificate")) return status;
      for (const Json& c : json::array_or_empty(json::find(status, "conditions")))
        if (c["type"] == "Failed") return status;
      std::this_thread::sleep_for(milliseconds(5));
    }
    FAIL("nothing became of " << name);
    return {};
  }
  client::RemoteOptions with(const std::string& cert_pem, const std::string& key_pem) {
    client::RemoteOptions options;
    options.server = server.url();
    options.tls.ca_pem = server.pki().server_ca().cert_pem();
    options.tls.cert_pem = cert_pem;
    options.tls.key_pem = key_pem;
    return options;
  }
};

const std::vector<std::string> kClientUse = {"digital signature", "key encipherment", "client auth"};

}  // namespace

TEST_CASE("certificates: one that was approved opens the API for who asked, and stays as it is") {
  Signers s;
  const auto made = auth::make_test_request("jane", {"dev"});
  REQUIRE(s.ask(*s.admin, "jane", made.pem, auth::kClientSigner, kClientUse));
  REQUIRE(s.decide("jane", "Approved"));
  const Json status = s.done("jane");
  CHECK(json::str(status["conditions"][0], "lastUpdateTime") != "");
  const std::string pem = base64_decode(json::str(status, "certificate")).value_or("");
  const auto info = auth::parse_certificate(pem);
  REQUIRE(info);
  CHECK(info->not_after - info->not_before == std::chrono::minutes(65));

  client::RemoteClient jane(s.with(pem, made.key_pem), s.server.clock());
  auto me = jane.create(kWhoAmI, "", {{"apiVersion", "authentication.k8s.io/v1"}, {"kind", "SelfSubjectReview"}});
  REQUIRE_MESSAGE(me, (me ? "" : me.error().message));
  const Json user = (*me)->json()["status"]["userInfo"];
  CHECK(user["username"] == "jane");
  CHECK(user["groups"] == Json{"dev", "system:authenticated"});
  CHECK(jane.list(api::kSecrets, "default").error().is(Reason::kForbidden));

  // Neither decision nor certificate can be taken back.
  Json request = s.admin->get(kRequests, "", "jane").value()->json();
  request["status"]["certificate"] = base64_encode(s.server.pki().admin().cert_pem);
  CHECK(s.admin->update_status(kRequests, "", request).error().is(Reason::kInvalid));
  auto denied = s.decide("jane", "Denied");
  REQUIRE_FALSE(denied);
  CHECK(denied.error().message.find("Approved and Denied conditions are mutually exclusive") != std::string::npos);
}

TEST_CASE("certificates: what the signer does not sign fails with its reason") {
  Signers s;
  const auto made = auth::make_test_request("jane", {});
  REQUIRE(s.ask(*s.admin, "serves", made.pem, auth::kClientSigner, {"server auth"}));
  REQUIRE(s.decide("serves", "Approved"));
  const Json failed = s.done("serves")["conditions"][1];
  CHECK(failed["reason"] == "SignerValidationFailure");
  CHECK(failed["message"] == "invalid usage for client certificate: server auth");

  auto refused = [&](const std::string& pem, std::string_view signer) {
    auto answer = s.ask(*s.admin, "refused", pem, signer, kClientUse);
    return answer ? "" : answer.error().message;
  };
  CHECK(refused(made.pem, "kubernetes.io/legacy-unknown").find("the legacy signerName is not allowed") !=
        std::string::npos);
  CHECK(refused(auth::make_test_request("a", {}, {}, true).pem, "example.com/a").find("not signed by its own key") !=
        std::string::npos);
  CHECK(refused(auth::make_test_request("a", {"system:masters"}).pem, auth::kClientSigner).find("is not allowed") !=
        std::string::npos);
}

TEST_CASE("certificates: a node renews its own by itself where it may, and never another's") {
  Signers s;
  // n1 has its name; nobody has n2.
  auto claim = s.admin->create(api::kSecrets, "kube-system",
                               {{"apiVersion", "v1"},
                                {"kind", "Secret"},
                                {"metadata", {{"name", auth::claim_secret("n1")}}},
                                {"data", {{"hash", ""}}}});
  REQUIRE(claim);
  const auto held = s.server.pki().issue_node_client("n1", (*claim)->meta().uid, s.server.clock());
  REQUIRE(held);
  client::RemoteClient node(s.with(held->cert_pem, held->key_pem), s.server.clock());
  const auto own = auth::make_test_request("system:node:n1", {"system:nodes"});
  auto other = s.ask(node, "other", auth::make_test_request("system:node:n2", {"system:nodes"}).pem,
                     auth::kKubeletClientSigner, kClientUse);
  REQUIRE_FALSE(other);
  CHECK(other.error().message.find("can only create a node CSR with CN=system:node:n1") != std::string::npos);

  REQUIRE(s.ask(node, "early", own.pem, auth::kKubeletClientSigner, kClientUse));
  REQUIRE(s.admin->create(
      {"rbac.authorization.k8s.io", "v1", "clusterrolebindings"}, "",
      {{"apiVersion", "rbac.authorization.k8s.io/v1"},
       {"kind", "ClusterRoleBinding"},
       {"metadata", {{"name", "renewal"}}},
       {"roleRef",
        {{"apiGroup", "rbac.authorization.k8s.io"},
         {"kind", "ClusterRole"},
         {"name", "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient"}}},
       {"subjects",
        Json::array({{{"apiGroup", "rbac.authorization.k8s.io"}, {"kind", "Group"}, {"name", "system:nodes"}}})}}));
  REQUIRE(s.ask(node, "own", own.pem, auth::kKubeletClientSigner, kClientUse));
  const Json status = s.done("own");
  CHECK(status["conditions"][0]["reason"] == "AutoApproved");
  const std::string pem = base64_decode(json::str(status, "certificate")).value_or("");
  client::RemoteClient renewed(s.with(pem, own.key_pem), s.server.clock());
  CHECK(renewed.list(api::kNodes));
  // Who loses the name loses what was renewed for it.
  REQUIRE(s.admin->remove(api::kSecrets, "kube-system", auth::claim_secret("n1")));
  CHECK(renewed.list(api::kNodes).error().is(Reason::kUnauthorized));
}
