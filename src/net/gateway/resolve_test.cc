#include "net/gateway/resolve.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"
#include "net/gateway/conditions.h"
#include "net/gateway/translate.h"

namespace skerry::gateway {
namespace {

// A class, the Gateway a/gate with its front, and Services named web and Secrets named key in every namespace.
struct Scene {
  explicit Scene(const std::string& listeners = "{name: l, port: 80, protocol: HTTP}", const std::string& more = "") {
    add("GatewayClass", "skerry", "controllerName: skerry.io/gateway");
    add("Gateway", "a/gate", "gatewayClassName: skerry, listeners: [" + listeners + "]" + more);
    world.check_certificate = [](const Json&) { return Status(); };
    world.find = [](const api::Gvr& gvr, const std::string& key) {
      if (key == "a/gateway-gate")
        return *json::parse_yaml(
            "{metadata: {labels: {skerry.io/of-gateway: x}, ownerReferences: [{kind: Gateway, uid: a/gate, controller: "
            "true}]}, spec: {clusterIPs: [10.43.0.9], ports: [{name: tcp-80, port: 80, nodePort: 30080}]}}");
      if (gvr == api::kNamespaces) return *json::parse_yaml("{metadata: {labels: {name: " + key + "}}}");
      return key.ends_with("/web") || key.ends_with("/key") ? *json::parse_yaml("{spec: {ports: [{port: 80}]}}")
                                                            : Json();
    };
  }

  void add(const std::string& kind, const std::string& key, const std::string& spec) {
    const auto [ns, name] = api::split_key(key);
    world.items.push_back({{},
                           *json::parse_yaml("{kind: " + kind + ", metadata: {namespace: '" + ns + "', name: " + name +
                                             ", uid: " + key + "}, spec: {" + spec + "}}")});
  }
  Json status(size_t item) const { return resolve(world, {}).statuses.at(&world.items[item]); }
  Json last() const { return status(world.items.size() - 1); }

  World world;
};

// The reasons of the conditions that tell of a fault.
std::string faults(const Json& holder) {
  std::string all;
  for (const Json& c : json::list_of(holder, "conditions"))
    if (const std::string reason = json::str(c, "reason"); reason != json::str(c, "type") && reason != "NoConflicts")
      all += (all.empty() ? "" : " ") + reason;
  return all;
}

TEST_CASE("gateway: what is said of a listener") {
  const std::string https = "{name: l, port: 443, protocol: HTTPS, tls: {certificateRefs: [";
  const std::pair<std::string, const char*> cases[] = {
      {"{name: l, port: 80, protocol: HTTP}, {name: m, port: 80, protocol: UDP}", ""},
      {"{name: l, port: 80, protocol: HTTP}, {name: m, port: 80, protocol: SCTP}", ""},
      {"{name: l, port: 80, protocol: SCTP}", "UnsupportedProtocol Invalid"},
      {"{name: l, port: 80, protocol: HTTP}, {name: m, port: 80, protocol: TCP}",
       "ProtocolConflict ProtocolConflict ProtocolConflict"},
      {"{name: l, port: 80, protocol: HTTP}, {name: m, port: 80, protocol: HTTP}",
       "HostnameConflict HostnameConflict HostnameConflict"},
      {"{name: l, port: 80, protocol: HTTP, allowedRoutes: {kinds: [{kind: TCPRoute}]}}", "InvalidRouteKinds Invalid"},
      {https + "{name: key}]}}", ""},
      {https + "{name: none}]}}", "InvalidCertificateRef Invalid"},
      {https + "{name: key, group: other}]}}", "InvalidCertificateRef Invalid"},
      {https + "{name: none, namespace: b}]}}", "RefNotPermitted Invalid"},
      {https + "{name: key}]}}, {name: m, port: 443, protocol: TLS, hostname: x, tls: {mode: Passthrough}}",
       "OverlappingHostnames"},
  };
  for (const auto& c : cases) {
    INFO(c.first);
    CHECK(faults(Scene(c.first).last()["listeners"][0]) == c.second);
  }
}

TEST_CASE("gateway: it is not programmed before the load balancer has decided on its address") {
  const std::string decided = "{conditions: [{type: skerry.io/LoadBalancer, reason: ";
  const struct {
    bool has_load_balancer, node_ready;
    std::string service_status, address;
  } cases[] = {{true, true, "{}", ""},
               {true, true, decided + "NodeAddresses}]}", ""},
               {true, true, decided + "NodeAddresses}], loadBalancer: {ingress: [{ip: 10.0.0.2}]}}", "10.0.0.2"},
               {true, false, decided + "NodeAddresses}]}", "10.43.0.9"},
               {true, true, decided + "PortTaken}]}", "10.43.0.9"},
               {false, true, "{}", "10.43.0.9"}};
  for (const auto& c : cases) {
    INFO(c.service_status);
    Scene scene;
    scene.world.has_load_balancer = c.has_load_balancer;
    scene.world.find = [&c, find = scene.world.find](const api::Gvr& gvr, const std::string& key) {
      Json object = find(gvr, key);
      if (key != "a/gateway-gate") return object;
      object["spec"]["ipFamilies"].push_back("IPv4");
      object["status"] = *json::parse_yaml(c.service_status);
      return object;
    };
    const std::vector<Machine> nodes{{"node", {IpAddress::v4(0x0a000002)}, c.node_ready}};
    Json status = resolve(scene.world, nodes).statuses.at(&scene.world.items[1]);
    CHECK(faults(status) == (c.address.empty() ? "AddressNotAssigned" : ""));
    CHECK(json::str(status["addresses"][0], "value") == c.address);
  }
}

TEST_CASE("gateway: what is said of a route") {
  const std::string parent = "parentRefs: [{name: gate, namespace: a}], ",
                    good = "{backendRefs: [{name: web, port: 80}]}";
  const struct {
    std::string kind, ns, spec, expected;
    int attached;
  } cases[] = {
      {"HTTPRoute", "a", parent + "hostnames: [x.y.shop], rules: [" + good + "]", "", 1},
      {"HTTPRoute", "a", parent + "hostnames: [shop]", "NoMatchingListenerHostname", 0},
      {"HTTPRoute", "a", "parentRefs: [{name: gate, port: 81}]", "NoMatchingParent", 0},
      {"HTTPRoute", "a", "parentRefs: [{name: gate}, {name: gate, sectionName: l}]", "", 1},
      {"HTTPRoute", "c", parent + "rules: []", "NotAllowedByListeners", 0},
      {"TCPRoute", "a", parent + "rules: []", "NotAllowedByListeners", 0},
      {"GRPCRoute", "b", parent + "rules: [{backendRefs: [{name: web, namespace: a, port: 80}]}]", "RefNotPermitted",
       1},
      {"HTTPRoute", "a", parent + "rules: [{backendRefs: [{name: web, port: 81}]}]", "BackendNotFound", 1},
      {"HTTPRoute", "a", parent + "rules: [{backendRefs: [{name: web, kind: Bucket}]}]", "InvalidKind", 1},
      {"HTTPRoute", "a", parent + "rules: [{backendRefs: [{name: gateway-gate, port: 80}]}]", "InvalidKind", 1},
      {"HTTPRoute", "a", parent + "rules: [{filters: [{type: ExternalAuth}]}]", "UnsupportedValue", 0},
      {"HTTPRoute", "a", parent + "rules: [{matches: [{path: {type: RegularExpression, value: '('}}]}, " + good + "]",
       "UnsupportedValue", 1},
  };
  for (const auto& c : cases) {
    INFO(c.spec);
    Scene scene(
        "{name: l, port: 80, protocol: HTTP, hostname: '*.shop', allowedRoutes: {namespaces: {from: Selector, "
        "selector: {matchExpressions: [{key: name, operator: In, values: [a, b]}]}}}}");
    scene.add(c.kind, c.ns + "/route", c.spec);
    CHECK(faults(scene.last()["parents"][0]) == c.expected);
    CHECK(scene.status(1)["listeners"][0]["attachedRoutes"] == c.attached);
  }
}

TEST_CASE("gateway: the Gateway's listeners win over those of its sets, and older sets over younger") {
  Scene scene("{name: l, port: 80, protocol: HTTP}", ", allowedListeners: {namespaces: {from: Same}}");
  const std::pair<const char*, const char*> sets[] = {{"a/", "''"}, {"a/", "x"}, {"a/", "x"}, {"b/", "y"}};
  for (const auto& [ns, host] : sets)
    scene.add("ListenerSet", ns + ("s" + std::to_string(scene.world.items.size())),
              "parentRef: {name: gate, namespace: a}, listeners: [{name: l, port: 80, protocol: HTTP, hostname: " +
                  std::string(host) + "}]");
  CHECK(faults(scene.status(1)) == "");
  CHECK(scene.status(1)["attachedListenerSets"] == 1);
  CHECK(faults(scene.status(2)) == "ListenersNotValid ListenersNotValid");
  CHECK(faults(scene.status(3)) == "");
  CHECK(faults(scene.status(4)) == "ListenersNotValid ListenersNotValid");
  CHECK(faults(scene.status(5)) == "NotAllowed NotAllowed");
}

TEST_CASE("gateway: a status that was written is not written again, and keeps what others have said") {
  Scene scene;
  scene.add("HTTPRoute", "a/route", "parentRefs: [{name: gate}]");
  scene.world.items[1].object["status"]["conditions"][0]["type"] = "example.com/Checked";
  scene.world.items[2].object["status"]["parents"][0]["controllerName"] = "example.com/other";
  for (size_t i : {1u, 2u}) scene.world.items[i].object["status"] = scene.status(i);
  scene.world.now = "later";
  CHECK(scene.status(1) == scene.world.items[1].status());
  CHECK(scene.status(2).is_null());
  CHECK(!json::entry_with(scene.status(1)["conditions"], "type", "example.com/Checked").is_null());
  CHECK(scene.world.items[2].status()["parents"].size() == 2);
}

TEST_CASE("gateway: a namespace that fills its room leaves room for others") {
  Scene scene("{name: l, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}");
  const std::string spec =
      "parentRefs: [{name: gate, namespace: a}], rules: [{name: " + std::string(200'000, 'x') + "}]";
  for (const char* key : {"b/one", "b/two", "b/three", "c/one"}) scene.add("HTTPRoute", key, spec);
  CHECK(faults(scene.status(4)["parents"][0]) == "UnsupportedValue");
  CHECK(faults(scene.status(5)["parents"][0]) == "");
}

TEST_CASE("gateway: what a namespace multiplies is counted") {
  SUBCASE("ports") {
    Scene scene;
    for (int g = 0; g < 4; g++) {
      std::string listeners;
      for (int i = 1; i <= 64; i++) listeners += "{protocol: TCP, port: " + std::to_string(i) + "}, ";
      scene.add("Gateway", "b/g" + std::to_string(g), "gatewayClassName: skerry, listeners: [" + listeners + "]");
    }
    CHECK(faults(scene.last()["listeners"][63]) == "PortUnavailable Invalid");
    scene.add("Gateway", "c/g", "gatewayClassName: skerry, listeners: [{protocol: TCP, port: 1}]");
    CHECK(faults(scene.last()["listeners"][0]) == "Pending");
  }
  SUBCASE("small values") {
    Scene scene;
    scene.add("HTTPRoute", "a/route", "parentRefs: [{name: gate}]");
    scene.world.items.back().object["spec"]["rules"][0]["sessionPersistence"]["x"] = Json(100'000, Json::object());
    CHECK(faults(scene.last()["parents"][0]) == "UnsupportedValue");
  }
  SUBCASE("filters") {
    Scene scene;
    scene.add("HTTPRoute", "a/route",
              "parentRefs: [{name: gate}], rules: [{filters: [{type: URLRewrite, urlRewrite: {hostname: " +
                  std::string(40'000, 'x') + "}}]}]");
    CHECK(faults(scene.last()["parents"][0]) == "UnsupportedValue");
  }
  SUBCASE("the contexts of policies") {
    Scene scene;
    for (int i = 0; i < 10; i++) {
      const std::string name = "s" + std::to_string(i);
      scene.add("BackendTLSPolicy", "a/" + name,
                "targetRefs: [{kind: Service, name: " + name +
                    "/web}], validation: {wellKnownCACertificates: System, subjectAltNames: [{hostname: x}]}");
      scene.add("HTTPRoute", "a/" + name,
                "parentRefs: [{name: gate}], rules: [{backendRefs: [{name: " + name + "/web, port: 80}]}]");
    }
    CHECK(faults(scene.status(3)["parents"][0]) == "");
    CHECK(faults(scene.last()["parents"][0]) == "UnsupportedValue");
  }
  SUBCASE("the names of certificates") {
    std::string references, listeners;
    for (int i = 0; i < 64; i++) references += "{name: " + std::string(250, 'x') + "/key}, ";
    for (int i = 0; i < 64; i++)
      listeners += "{protocol: HTTPS, port: 80, hostname: h" + std::to_string(i) + ", tls: {certificateRefs: [" +
                   references + "]}}, ";
    CHECK(json::dump(resolve(Scene(listeners).world, {}).served.at(0).plan).size() < 1'000'000);
  }
}

TEST_CASE("gateway: a backend whose policy cannot be followed gets nothing") {
  Scene scene;
  scene.add("HTTPRoute", "a/route", "parentRefs: [{name: gate}], rules: [{backendRefs: [{name: web, port: 80}]}]");
  for (const char* key : {"a/older", "a/younger"})
    scene.add(
        "BackendTLSPolicy", key,
        "targetRefs: [{kind: Service, name: web}], validation: {caCertificateRefs: [{kind: ConfigMap, name: no}]}");
  CHECK(faults(scene.status(3)["ancestors"][0]) == "NoValidCACertificate InvalidCACertificateRef");
  CHECK(faults(scene.status(4)["ancestors"][0]) == "Conflicted InvalidCACertificateRef");
  ingress::Translation made;
  translate(resolve(scene.world, {}).served.at(0).plan, Json(), made);
  CHECK(made.table.targets.empty());
}

TEST_CASE("gateway: what a policy protects is passed through, but not sent in the clear") {
  for (const std::string tls : {"mode: Passthrough", "certificateRefs: [{name: key}]"}) {
    Scene scene("{name: l, port: 443, protocol: TLS, tls: {" + tls + "}}");
    scene.add("BackendTLSPolicy", "a/p", "targetRefs: [{kind: Service, name: web}]");
    scene.add("TLSRoute", "a/route", "parentRefs: [{name: gate}], rules: [{backendRefs: [{name: web, port: 80}]}]");
    CHECK(faults(scene.last()["parents"][0]) == (tls.starts_with("mode") ? "" : "UnsupportedValue"));
  }
}

TEST_CASE("gateway: matches stand in the order of the specification, and equal ones by age") {
  // The namespace of each is its place.
  const char* matches[][2] = {
      {"n7", "{path: {value: /}}"},
      {"n8", "{}"},
      {"n6", "{queryParams: [{name: q, value: v}]}"},
      {"n4", "{headers: [{name: a, value: v}, {name: b, value: v}]}"},
      {"n5", "{headers: [{name: a, value: v}, {name: A, value: w}, {name: a, value: x}]}"},
      {"n3", "{method: GET}"},
      {"n2", "{path: {value: /longer}}"},
      {"n1", "{path: {type: RegularExpression, value: /.}}"},
      {"n0", "{path: {type: Exact, value: /}}"},
  };
  Scene scene("{name: l, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}");
  for (const auto& [ns, match] : matches)
    scene.add("HTTPRoute", std::string(ns) + "/r",
              "parentRefs: [{name: gate, namespace: a}], rules: [{matches: [" + std::string(match) + "]}]");
  ingress::Translation made;
  translate(resolve(scene.world, {}).served.at(0).plan, Json(), made);
  std::string order;
  for (const ingress::Route& route : made.table.sites.at(0).hosts.at("").routes) order += route.ns;
  CHECK(order == "n0n1n2n3n4n5n6n7n8");
  CHECK(made.table.doors.at(0).port.number == 30080);
}

}  // namespace
}  // namespace skerry::gateway
