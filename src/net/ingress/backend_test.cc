#include "net/ingress/backend.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::ingress;

TEST_CASE("backend: a pod that was not reached gets one caller at a time until it is") {
  Backend backend;
  backend.set_endpoints({{*IpAddress::parse("10.0.0.1"), 80}, {*IpAddress::parse("10.0.0.2"), 80}});
  const PodPtr lost = backend.pods[0];
  MonoTime now{};
  const auto of_ten = [&] {
    int chosen = 0;
    for (int i = 0; i < 10; i++) chosen += backend.choose("", now) == lost;
    return chosen;
  };
  CHECK(of_ten() == 5);
  lost->note_unreached(now);
  CHECK(of_ten() == 0);
  now += seconds(10);
  CHECK(of_ten() == 1);
  lost->note_reached();
  CHECK(of_ten() == 5);
}

TEST_CASE("backend: after a failure, a pod on another node is tried before the lost pod's neighbours") {
  Backend backend;
  std::vector<Endpoint> endpoints;
  for (const char* address : {"10.42.0.2", "10.42.0.3", "10.42.0.4", "10.42.1.2"})
    endpoints.push_back({*IpAddress::parse(address), 80});
  backend.set_endpoints(endpoints);
  const MonoTime now{};
  const PodPtr lost = backend.choose("", now);
  lost->note_unreached(now);
  CHECK(backend.choose("", now, lost.get()) == backend.pods[3]);
  backend.pods[3]->note_unreached(now);
  CHECK(backend.choose("", now, lost.get()) == backend.pods[1]);
  CHECK(backend.has_alternative_to(*backend.pods[1], now));
  backend.pods[2]->note_unreached(now);
  CHECK(!backend.has_alternative_to(*backend.pods[1], now));
}
