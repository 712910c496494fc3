#include "net/ingress/setup_builder.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::ingress;

namespace {

Rules rules_for_service(const std::string& service) {
  Json ingress = *json::parse_json(R"({"metadata": {"namespace": "shop", "name": "front"},
      "spec": {"defaultBackend": {"service": {"port": {"number": 80}}}}})");
  ingress["spec"]["defaultBackend"]["service"]["name"] = service;
  return {.ingresses = {ingress}};
}

}  // namespace

TEST_CASE("rules: they are read back as they were written") {
  Rules rules = rules_for_service("web");
  rules.owners = {{"shop.example", "shop"}};
  rules.challenges = {{"http-01", "shop.example", "token", "thumbprint"}};
  rules.settings = {.http_port = 8080, .forwarded_from = {*IpRange::parse("10.0.0.0/8")}, .access_log = true};
  const Rules read = Rules::from_json(*json::parse_json(json::dump(rules.json())));
  CHECK(read.ingresses == rules.ingresses);
  CHECK(read.owners == rules.owners);
  CHECK(read.challenges == rules.challenges);
  CHECK(read.settings == rules.settings);
}

TEST_CASE("setup builder: an update keeps the parts that it leaves out") {
  SetupBuilder builder([](const Json&, Translation&) {});
  builder.update({{"rules", rules_for_service("web").json()}});
  const Setup first = builder.setup();
  REQUIRE(first.table->targets.size() == 1);
  CHECK(first.table->doors.size() == 2);

  const std::vector<Endpoint> pods{{*IpAddress::parse("10.42.0.7"), 8080, true}};
  Json endpoints;
  endpoints[endpoints_key(first.table->targets[0])] = endpoints_to_json(pods);
  builder.update({{"endpoints", endpoints}});
  CHECK(builder.setup().table == first.table);
  CHECK(builder.setup().endpoints[0] == pods);

  builder.update({{"endpoints", Json::object()}});
  CHECK(builder.setup().endpoints[0] == pods);

  builder.update({{"rules", rules_for_service("web").json()}, {"endpoints", endpoints}});
  CHECK(builder.setup().tallies == first.tallies);

  builder.update({{"rules", rules_for_service("other").json()}, {"endpoints", endpoints}});
  CHECK(builder.setup().endpoints[0].empty());
}
