#include "control/controllers/pod_certificates/spiffe_plan.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::controllers;

TEST_CASE("spiffe: a certificate has the whole lifetime and is refreshed early") {
  using std::chrono::hours;
  const WallTime now{seconds(1'800'000'000)};
  for (const auto& [lifetime, refresh] : std::initializer_list<std::pair<seconds, seconds>>{
           {hours(1), std::chrono::minutes(15)}, {hours(24), hours(3)}, {hours(91 * 24), hours(24)}}) {
    const SvidTimes times = svid_times(now, lifetime);
    CHECK((now - times.not_before == std::chrono::minutes(4)));
    CHECK((times.not_after - times.not_before == lifetime));
    CHECK((times.begin_refresh_at - times.not_before == refresh));
  }
}

TEST_CASE("spiffe: in 30 years, each CA is published long before it signs and outlasts what it signs") {
  using std::chrono::days;
  SpiffeCas cas;
  int created = 0;
  for (WallTime now; now < WallTime(days(30 * 365)); now += days(7)) {
    if (needs_new_spiffe_ca(cas, now)) {
      if (cas.size() == 2) {
        REQUIRE((cas.front().not_after < now));
        cas.erase(cas.begin());
      }
      cas.push_back({{}, now + kSpiffeCaLifetime});
      ++created;
    }
    const SpiffeCa& signer = spiffe_ca_for(cas, now + days(91));
    REQUIRE((signer.not_after >= now + days(91)));
    if (created > 1) REQUIRE((now - (signer.not_after - kSpiffeCaLifetime) > days(600)));
  }
  CHECK(created == 4);
}

TEST_CASE("spiffe: a denial names the field") {
  const Json pod = *json::parse_yaml(
      "{metadata: {uid: u}, spec: {serviceAccountName: s, nodeName: a,"
      " volumes: [{projected: {sources: [{podCertificate: {signerName: skerry.io/spiffe}}]}}]}}");
  Json without_source = pod;
  without_source["spec"].erase("volumes");
  const auto field = [](const char* change, const Json& found) {
    Json spec = *json::parse_yaml("{podUID: u, serviceAccountName: s, nodeName: a}");
    spec.merge_patch(*json::parse_yaml(change));
    const std::string message = svid_denial(spec, found).message;
    return message.substr(0, message.find(':'));
  };
  CHECK(field("{}", pod) == "");
  CHECK(field("{}", Json()) == "spec.podUID");
  CHECK(field("{serviceAccountName: admin}", pod) == "spec.serviceAccountName");
  CHECK(field("{}", without_source) == "spec.signerName");
  CHECK(field("{maxExpirationSeconds: 86401}", pod) == "spec.maxExpirationSeconds");
  CHECK(field("{nodeName: b}", pod) == "spec.nodeName");
  CHECK(field("{unverifiedUserAnnotations: {a.io/b: c}}", pod) == "spec.unverifiedUserAnnotations[a.io/b]");
}
