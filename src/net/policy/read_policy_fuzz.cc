// Any JSON as a policy of each kind and as an identity: the plan is made, and says what judge() says.
#include <cassert>

#include "net/policy/authorization.h"
#include "net/policy/tables.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using namespace skerry::policy;
  const auto object = json::parse_json({reinterpret_cast<const char*>(data), size});
  if (!object) return 0;
  const IpAddress own = IpAddress::v4(0x0a2a0002), other = IpAddress::v4(0x0a2a0102);
  const Party pod{Party::Kind::kPod, "a", "web", {{"app", "web"}}, {own}, {{"http", kTcp + 80}}};
  Party peer = party_of_identity(json::find(*object, "peer"));
  peer.addresses = {other};
  Directory directory({&pod, &peer}, {}, {IpRange(own, 16)});
  directory.set_mesh({"a"});
  const Authorization authorization = read_authorization(*object, "a");
  Policies mesh;
  for (const Policy& policy : authorization.policies) mesh.push_back(&policy);
  if (const PodPlan planned = make_plan({&pod}, mesh, directory, dns_party({}))[0];
      planned.filters[kIn] && !planned.too_much)
    assert(planned.filters[kIn]->allows(other, 80) == judge(pod, kIn, peer, other, 80, mesh, directory).allowed);
  MeshState::from_json(*object).allows({other, own, 80});
  for (const Tier tier : {Tier::kAdmin, Tier::kNamespace, Tier::kBaseline}) {
    const Policy policy = read_policy(tier, *object);
    if (tier == Tier::kNamespace && policy.ns.empty()) continue;
    const auto plan = make_plan({&pod}, {&policy}, directory, dns_party({}));
    connection_table(plan, {"", {IpRange(own, 24)}, 53, {{&pod, "veth"}}});
    for (const Direction direction : {kIn, kOut})
      if (const auto& filter = plan[0].filters[direction]; filter && !plan[0].too_much)
        assert(filter->allows(other, 80) == judge(pod, direction, peer, other, 80, {&policy}, directory).allowed);
  }
  return 0;
}
