#include "control/apiserver/join_credentials.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include "control/apiserver/test_server.h"

using namespace skerry;
using namespace skerry::apiserver;

TEST_CASE("joining: a certificate is renewed only for the machine that still has the name") {
  TestServer server((std::filesystem::temp_directory_path() / ("skerry-names-" + std::to_string(getpid()))).string());
  auto client = server.control_plane().client("test");
  SystemRandom random;
  JoinCredentials credentials(*client, TestServer::kJoinSecret, "own", server.clock(), random);
  const std::string first = "first-machine-password", second = "second-machine-password";
  api::UserInfo certificate;
  certificate.name = "system:node:n1";
  certificate.groups = {"system:nodes", "system:authenticated"};
  CHECK(credentials.admit(certificate, "n1", first).error().is(Reason::kForbidden));  // it never joined here
  auto token = credentials.authenticate("node", TestServer::kJoinSecret);
  REQUIRE(token);
  REQUIRE(credentials.admit(*token, "n1", first));
  CHECK(credentials.admit(certificate, "n1", first));
  CHECK(credentials.admit(certificate, "n1", second).error().is(Reason::kForbidden));
  CHECK(credentials.admit(certificate, "n1", "").error().is(Reason::kBadRequest));
  CHECK(credentials.admit(certificate, "n2", first).error().is(Reason::kUnauthorized));
  // Nobody has the Secret of this name, as somebody may have deleted it.
  CHECK(credentials.admit(*token, "own", first).error().message ==
        "node password rejected: the name \"own\" is that of the server's own node; choose another name");

  REQUIRE(client->remove(api::kSecrets, "kube-system", "n1.node-password.skerry"));
  CHECK(credentials.admit(certificate, "n1", first).error().message ==
        "node password rejected: the name \"n1\" no longer belongs to this machine; it can join again with a token");
  REQUIRE(credentials.admit(*token, "n1", second));
  CHECK(credentials.admit(certificate, "n1", first).error().is(Reason::kForbidden));
  CHECK(credentials.admit(certificate, "n1", second));
}

TEST_CASE("joining: a certificate is good for as long as its machine has the name") {
  TestServer server((std::filesystem::temp_directory_path() / ("skerry-names-" + std::to_string(getpid()))).string());
  auto client = server.control_plane().client("test");
  SystemRandom random;
  NodeNames names(*client, random);
  const auto held = [&](const std::string& name, const std::string& claim, WallTime issued = {}) {
    http::PeerCertificate certificate;
    certificate.common_name = name;
    certificate.not_after = issued + auth::kValidity;
    certificate.uid = claim;
    return is_name_held(server.registry(), certificate);
  };
  CHECK(held("system:admin", ""));
  CHECK(!held("system:node:n1", ""));
  const std::string first = *names.claim("n1", "first-machine-password");
  CHECK(*names.claim("n1", "first-machine-password") == first);
  CHECK(held("system:node:n1", first));
  CHECK(!held("system:node:n1", ""));
  CHECK(!held("system:node:n2", first));
  REQUIRE(names.take("n1", "second-machine-password"));
  CHECK(!held("system:node:n1", first));
  CHECK(held("system:node:n1", *names.check("n1", "second-machine-password")));

  // Certificates of older versions do not say the claim: those are good that were issued since it was made.
  const WallTime now = server.clock().now();
  REQUIRE(names.claim("n3", "another-machine-password"));
  CHECK(held("system:node:n3", "", now + std::chrono::seconds(1)));
  CHECK(!held("system:node:n3", "", now - std::chrono::hours(1)));
  REQUIRE(client->remove(api::kSecrets, "kube-system", "n3.node-password.skerry"));
  CHECK(!held("system:node:n3", "", now + std::chrono::seconds(1)));
}

TEST_CASE("joining: a name that k3s reserved needs its password, or is taken") {
  TestServer server((std::filesystem::temp_directory_path() / ("skerry-names-" + std::to_string(getpid()))).string());
  auto client = server.control_plane().client("test");
  SystemRandom random;
  NodeNames names(*client, random);
  const std::string password = "0123456789abcdef0123456789abcdef", other = "another-machine-password";
  const auto reserve = [&](const std::string& name, const std::string& hash) {
    Json secret;
    secret["metadata"]["name"] = name + ".node-password.k3s";
    secret["stringData"]["hash"] = hash;
    REQUIRE(client->create(api::kSecrets, "kube-system", secret));
  };
  reserve("n1",
          "$1:00f1e2d3c4b5a697:15:8:1:"
          "QGl2FYDWSnNFuq8pG2vUeSVm26J4tZWkCy+MDrM5ySRPia/+7maIKH4VRd+OJUOpelbZGQo4H45N9Sjpo7R/+g");
  bool has_spent_token = false;
  const auto refused = names.claim("n1", other, [&] {
    has_spent_token = true;
    return Status();
  });
  REQUIRE_FALSE(refused);
  CHECK(refused.error().is(Reason::kForbidden));
  CHECK(refused.error().message.ends_with("delete the secret kube-system/n1.node-password.k3s"));
  CHECK_FALSE(has_spent_token);
  CHECK(names.check("n1", password).error().is(Reason::kNotFound));  // Without a token, the hash is not computed.
  REQUIRE(names.claim("n1", password));
  REQUIRE(client->remove(api::kSecrets, "kube-system", "n1.node-password.skerry"));
  CHECK(names.claim("n1", other));

  reserve("n2", "unreadable");
  CHECK_FALSE(names.claim("n2", other));
  CHECK(names.take("n2", other));
  CHECK_FALSE(client->get(api::kSecrets, "kube-system", "n2.node-password.k3s"));
}
