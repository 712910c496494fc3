#include "node/sync/pod_certificates.h"

#include <doctest/doctest.h>

#include "kube/api/pod_certificates.h"
#include "kube/auth/spiffe.h"
#include "lib/json/yaml.h"
#include "node/sync/test_server.h"
#include "node/sync/tokens.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

using std::chrono::hours;

struct SteppedClock final : Clock {
  std::atomic<int64_t> passed_s{1000}, wall_offset_s{0};
  WallTime now() const override { return WallTime(seconds(passed_s + wall_offset_s)); }
  MonoTime mono() const override { return MonoTime(seconds(passed_s)); }
};

// Answers each request at once, in 2027, and asks for a refresh after three hours.
struct InstantSigner final : client::Client {
  std::string decision = "Issued";
  bool is_reachable = true;
  int requests = 0;
  Result<api::Response> send(api::Request request) override {
    if (!is_reachable) return Error(Reason::kServiceUnavailable, "no route to host");
    if (request.verb == api::Verb::kCreate) ++requests;
    Json object = *json::parse_yaml(
        "{metadata: {name: r, uid: u, creationTimestamp: '2027-01-01T00:00:00Z'}, "
        "status: {beginRefreshAt: '2027-01-01T03:00:00Z', conditions: [{reason: Policy}]}}");
    object["status"]["conditions"][0]["type"] = decision;
    object["status"]["certificateChain"] = auth::make_spiffe_ca("any", WallTime())->cert_pem;
    api::Response answer;
    answer.object = api::Object::from_json(object);
    return answer;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override { return internal_error("none"); }
};

// One run of an agent. The controller is not started, so the test decides when it reconciles.
struct CertificateRun {
  CertificateRun(const TestFolder& folder, const Clock& clock, InstantSigner& signer)
      : life(folder, server),
        executor(1, clock),
        certificates({"node-1", signer, executor, *life.mirror, life.state, events, [](const std::string&) {}}) {
    server.objects[api::kNodes] = {test_object("Node", "", "node-1")};
    server.objects[api::kNamespaces] = {test_object("Namespace", "", "kube-system")};
    REQUIRE(life.mirror->start());
    REQUIRE(eventually([&] { return life.mirror->fresh(api::kNodes); }));
  }
  // Returns the pod's key or the error, once a request could have been created and answered.
  std::string key() {
    (void)certificates.get(pod, source);
    for (int step = 0; step < 2; ++step) (void)certificates.reconcile(PodCertificates::key(pod, source));
    const auto credential = certificates.get(pod, source);
    return credential ? credential->key_pem : credential.error().message;
  }

  const Json pod = test_object("Pod", "default", "p")->json();
  const Json source = json::object_of("signerName", "example.com/a", "keyType", "ED25519");
  TestServer server;
  TestLife life;
  client::EventRecorder events{server, life.uplink_work, "kubelet"};
  Executor executor;
  PodCertificates certificates;
};

}  // namespace

TEST_CASE("pod certificates: a node in 1970 refreshes on time, and again when its clock is set") {
  const TestFolder folder;
  SteppedClock clock;
  InstantSigner signer;
  CertificateRun run(folder, clock, signer);
  const std::string first = run.key();
  CHECK(first.starts_with("-----BEGIN PRIVATE KEY"));
  clock.passed_s += seconds(hours(3)).count() - 1;
  run.certificates.check_clock();
  CHECK(run.key() == first);
  clock.passed_s += 1;
  CHECK(run.key() != first);
  CHECK(signer.requests == 2);
  clock.wall_offset_s = 1'700'000'000;
  run.certificates.check_clock();
  (void)run.key();
  CHECK(signer.requests == 3);
}

TEST_CASE("pod certificates: an answer that is read a day late is replaced at once") {
  const TestFolder folder;
  SteppedClock clock;
  InstantSigner signer;
  CertificateRun run(folder, clock, signer);
  const client::Key key = PodCertificates::key(run.pod, run.source);
  CHECK_FALSE(run.certificates.get(run.pod, run.source));
  REQUIRE(run.certificates.reconcile(key));
  clock.passed_s += seconds(hours(24)).count();
  CHECK(run.certificates.reconcile(key).value().requeue_after == milliseconds(1));
  (void)run.key();
  CHECK(signer.requests == 2);
}

TEST_CASE("pod certificates: a denial is reported and retried, and takes no certificate away") {
  const TestFolder folder;
  SteppedClock clock;
  InstantSigner signer;
  CertificateRun run(folder, clock, signer);
  signer.decision = "Denied";
  CHECK(run.key().find("Denied (Policy)") != std::string::npos);
  (void)run.key();
  CHECK(signer.requests == 1);
  signer.decision = "Issued";
  clock.passed_s += 60;
  const std::string issued = run.key();
  CHECK(issued.starts_with("-----BEGIN PRIVATE KEY"));
  signer.decision = "Failed";
  clock.passed_s += seconds(hours(4)).count();
  CHECK(run.key() == issued);
  CHECK(signer.requests == 3);
}

TEST_CASE("pod certificates: a key survives a restart without the server, but not its pod") {
  const TestFolder folder;
  const SteppedClock clock;
  InstantSigner signer;
  const std::string first = CertificateRun(folder, clock, signer).key();
  signer.is_reachable = false;
  CertificateRun run(folder, clock, signer);
  CHECK(run.key() == first);

  Tokens tokens(signer, *run.life.mirror, run.life.state, run.executor);
  tokens.on_forget([&](const std::string& uid) { run.certificates.forget_pod(uid); });
  tokens.retain({"uid-p"});
  CHECK(run.key() == first);
  tokens.retain({});
  CHECK(run.key().starts_with("no certificate"));
  CHECK(run.life.state.list(state_keys::kTokens).empty());
}
