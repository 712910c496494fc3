#include "delivery/gitops/flux/status.h"

#include <doctest/doctest.h>

#include "kube/api/pod.h"

namespace skerry::gitops::flux {
namespace {

TEST_CASE("flux status: a GitRepository reports the verification with Flux's reasons") {
  const auto verified = [](const char* holds, const char* reason, const char* message) {
    Json source;
    source["metadata"]["generation"] = 1;
    source["spec"]["git"]["verify"]["mode"] = "TagAndCommit";
    source["status"] = {{"observedGeneration", 1}, {"revision", "v1@sha1:ab"}, {"signer", "SHA256:key"}};
    source["status"]["conditions"][0] = {
        {"type", "Ready"}, {"status", holds}, {"reason", reason}, {"message", message}};
    const Json shown = {{"status", source_status({{"kind", "GitRepository"}}, source, WallTime())}};
    CHECK(json::str(api::find_condition(shown, "Ready"), "reason") == reason);
    const Json& condition = api::find_condition(shown, "SourceVerified");
    return json::str(condition, "status") + " " + json::str(condition, "reason");
  };
  CHECK(verified("True", "Succeeded", "") == "True Succeeded");
  CHECK(verified("False", "VerificationFailed", "the commit ab is not signed") == "False InvalidCommitSignature");
  CHECK(verified("False", "VerificationFailed", "the tag v1 is not signed") == "False InvalidTagSignature");
}

}  // namespace
}  // namespace skerry::gitops::flux
