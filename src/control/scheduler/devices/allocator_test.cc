#include "control/scheduler/devices/allocator.h"

#include <doctest/doctest.h>

#include "control/scheduler/devices/binding.h"
#include "control/scheduler/devices/ledger.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::scheduler {
namespace {

Json device_yaml(const std::string& text) {
  auto value = json::parse_yaml(text);
  REQUIRE_MESSAGE(value, text);
  return *value;
}

// Requests are written short: of the class "any", called r0, r1, ...; a list is a firstAvailable.
struct DeviceShelf {
  void slice(const std::string& name, const std::string& more) {
    Json spec = device_yaml("{driver: x.io, nodeName: n1, pool: {name: p, generation: 1, resourceSliceCount: 1}}");
    spec.merge_patch(device_yaml("{" + more + "}"));
    inventory.set_slice(name, spec);
  }
  static Json wish(Json spec) {
    spec.emplace("deviceClassName", "any");
    if (spec.contains("cel")) spec["selectors"][0]["cel"]["expression"] = spec["cel"];
    return spec;
  }
  // The devices that the claim gets and keeps, or why not.
  std::string claim(const std::string& requests, const std::string& more = "") {
    Json devices = device_yaml("{" + more + "}");
    for (const Json& given : device_yaml("[" + requests + "]")) {
      Json request = {{"name", "r" + std::to_string(devices["requests"].size())}};
      if (given.is_object()) request["exactly"] = wish(given);
      for (const Json& choice : json::array_or_empty(given)) request["firstAvailable"].push_back(wish(choice));
      devices["requests"].push_back(request);
    }
    const Json object = {{"metadata", {{"namespace", "d"}, {"name", "c"}}}, {"spec", {{"devices", devices}}}};
    const auto demand = DemandReader().read(object, [&](const std::string& name) { return json::find(classes, name); });
    if (!demand) return demand.error().message;
    const std::vector<DeviceDemand> demands{*demand};
    const auto choice =
        allocate_devices(demands, inventory, device_yaml("metadata: {name: n1, labels: {rack: a}}"), steps);
    if (!choice) return choice.error().is(Reason::kConflict) ? "none" : choice.error().message;
    last = allocation_of(demands, 0, *choice, "n1", random);
    inventory.take(last);
    std::vector<std::string> names;
    for (const Json& result : last["devices"]["results"]) names.push_back(json::str(result, "device"));
    return join(names, " ");
  }

  DeviceInventory inventory;
  Json classes = device_yaml(R"-({any: {}, fast: {spec: {config: [opaque: {driver: class}],
      selectors: [cel: {expression: "has(device.attributes['x.io'].fast)"}]}}})-");
  Json last;
  uint64_t steps = kDeviceStepsOfPod;
  SeededRandom random{1};
};

constexpr const char* kThreeDevices = R"(devices: [
    {name: a, attributes: {numa: {int: 0}, v: {version: 1.2.0}}, capacity: {memory: {value: 1Gi}}},
    {name: b, attributes: {numa: {int: 1}, v: {version: 1.10.0}, o.io/kind: {string: k}}, capacity: {memory: {value: 2Gi}}},
    {name: c, attributes: {x.io/numa: {int: 1}, v: {version: 1.2.0}, fast: {bool: true}}, capacity: {memory: {value: 4Gi}}}])";

}  // namespace

TEST_CASE("device allocator: what a claim gets of three free devices") {
  const struct {
    std::string requests, gets, more = "";
  } cases[] = {
      {"", ""},
      {"{}", "a"},
      {"{count: 2}, {}", "a b c"},
      {"{count: 2}, {count: 2}", "none"},
      {"{count: 9223372036854775807}", "none"},
      {"{allocationMode: All}", "a b c"},
      {"{allocationMode: All, cel: 'false'}", "none"},
      {"{deviceClassName: fast}", "c"},
      {"{deviceClassName: gone}", "request r0: device class gone does not exist"},
      {R"-({cel: "device.driver == 'x.io' && 'kind' in device.attributes['o.io']"})-", "b"},
      {R"-({cel: "device.attributes['x.io'].v.isGreaterThan(semver('1.9.0'))"})-", "b"},
      {R"-({cel: "cel.bind(c, device.capacity['x.io'], c.memory.compareTo(quantity('3Gi')) > 0)"})-", "c"},
      {R"-({cel: "device.attributes['x.io'].fast"})-", "claim d/c: selector #0: CEL runtime error: no such key: fast"},
      {R"-({cel: "dyn(device).other"})-", "claim d/c: selector #0: CEL runtime error: no such key: other"},
      {R"-({}, {cel: "device.attributes['x.io'].numa == 0"})-", "b a"},
      {"{capacity: {requests: {memory: 2Gi}}}", "b"},
      {"{capacity: {requests: {cores: 1}}}", "none"},
      {"[{name: many, count: 3}, {name: few}]", "a b c"},
      {"[{name: many, count: 3}, {name: few}], {}", "a b"},
      {"{count: 2}", "b c", "constraints: [matchAttribute: x.io/numa]"},
      {"{count: 3}", "none", "constraints: [distinctAttribute: x.io/numa]"},
      {"{}", "b", "constraints: [matchAttribute: o.io/kind]"},
      {"{}, [name: s], {}", "a c b", "constraints: [{matchAttribute: x.io/v, requests: [r0, r1]}]"},
      {"{adminAccess: true}, {adminAccess: true}", "a b"},
  };
  for (const auto& c : cases) {
    DeviceShelf shelf;
    shelf.slice("s", kThreeDevices);
    CHECK_MESSAGE(shelf.claim(c.requests, c.more) == c.gets, c.requests);
  }
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: what is taken is only for administrators, who take nothing") {
  slice("s", kThreeDevices);
  CHECK(claim("{}") == "a");
  const Json first = last;
  CHECK(claim("{allocationMode: All}") == "none");
  CHECK(claim("{allocationMode: All, adminAccess: true}") == "a b c");
  CHECK(claim("{}") == "b");
  inventory.give_back(first);
  CHECK(claim("{count: 2}") == "a c");
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: an allocation says where it holds and how it is configured") {
  slice("s", kThreeDevices);
  CHECK(claim("[{name: s, deviceClassName: fast}, {name: t}]", "config: [{requests: [r0/t]}, {requests: [r0]}]") ==
        "c");
  CHECK(last == device_yaml(R"({
      devices: {results: [{request: r0/s, driver: x.io, pool: p, device: c}],
                config: [{source: FromClass, requests: [r0/s], opaque: {driver: class}}, {source: FromClaim, requests: [r0]}]},
      nodeSelector: {nodeSelectorTerms: [matchFields: [{key: metadata.name, operator: In, values: [n1]}]]}})"));
  const std::string rack = "{nodeSelectorTerms: [matchExpressions: [{key: rack, operator: In, values: [a]}]]}";
  slice("s",
        "nodeName: null, perDeviceNodeSelection: true, devices: [{name: far, nodeName: n2}, {name: net, allNodes: "
        "true}, {name: rack, nodeSelector: " +
            rack + "}]");
  CHECK(claim("{}") == "net");
  CHECK(!last.contains("nodeSelector"));
  CHECK(claim("{}") == "rack");
  CHECK(last["nodeSelector"] == device_yaml(rack));
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: a pool counts in its newest generation, once that is whole") {
  const std::string next = "pool: {generation: 2, resourceSliceCount: 2}, ";
  slice("old", "devices: [name: a, name: b]");
  slice("foreign", "nodeName: n2, pool: {generation: 9}, devices: [name: f]");
  CHECK(claim("{}") == "a");
  slice("one", next + "devices: [name: c]");
  CHECK(claim("{}") == "none");
  slice("two", next + "devices: [name: c]");
  CHECK(claim("{}") == "none");
  slice("two", next + "devices: [name: d]");
  CHECK(claim("{allocationMode: All}") == "c d");
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: taints keep off who does not tolerate them") {
  slice(
      "s",
      "devices: [{name: a, taints: [{key: hot, effect: NoSchedule}]}, {name: b, taints: [{key: old, effect: None}]}]");
  CHECK(claim("{}") == "b");
  CHECK(claim("{}") == "none");
  CHECK(claim("{tolerations: [{key: hot, operator: Exists}]}") == "a");
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: parts of one device share its counters") {
  const auto part = [](const std::string& name, const std::string& size) {
    return "{name: " + name + ", consumesCounters: [{counterSet: card, counters: {memory: {value: " + size + "}}}]},";
  };
  slice("c", "pool: {resourceSliceCount: 2}, sharedCounters: [{name: card, counters: {memory: {value: 8Gi}}}]");
  slice("d", "pool: {resourceSliceCount: 2}, devices: [" + part("whole", "8Gi") + part("left", "4Gi") +
                 part("right", "4Gi") + "]");
  CHECK(claim("{count: 2}") == "left right");
  CHECK(claim("{}") == "none");
  inventory.give_back(last);
  CHECK(claim("{}") == "whole");
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: a device that can be shared serves until its capacity is used up") {
  slice("s", R"(devices: [{name: nic, allowMultipleAllocations: true, capacity: {
      rate: {value: 10G, requestPolicy: {default: 1G, validRange: {min: 1G, step: 2G, max: 7G}}},
      queues: {value: 16, requestPolicy: {default: 1, validValues: [1, 4]}}}}])");
  CHECK(claim("{capacity: {requests: {rate: 8G}}}") == "none");
  CHECK(claim("{capacity: {requests: {queues: 5}}}") == "none");
  CHECK(claim("{count: 2}") == "none");
  CHECK(claim("{capacity: {requests: {rate: 6G, queues: 2}}}") == "nic");
  CHECK(last["devices"]["results"][0]["consumedCapacity"] == device_yaml("{rate: 7G, queues: '4'}"));
  CHECK(claim("{}, {}, {}, {}") == "none");
  CHECK(claim("{}, {}, {capacity: {requests: {rate: -5G}}}") == "nic nic nic");
  CHECK(claim("{}") == "none");
}

TEST_CASE_FIXTURE(DeviceShelf, "device allocator: a search without end is given up") {
  std::string devices, requests = "{}";
  for (int i = 0; i < 30; ++i) devices += "name: d" + std::to_string(i) + ",", requests += ", {}";
  slice("s", "devices: [" + devices + "]");
  CHECK(claim(requests) == "timed out trying to allocate devices");
  CHECK(steps == kDeviceStepsOfPod - kDeviceStepsOnNode);
}

TEST_CASE("device ledger: a device is taken from the decision on, without a gap and not twice") {
  const Json allocation = device_yaml("devices: {results: [{driver: d, pool: p, device: a}]}");
  DeviceLedger ledger;
  const auto taken = [&] { return ledger.inventory().use_of("d/p/a").whole; };
  ledger.see("c", 1, nullptr);
  ledger.hold("c", allocation);
  CHECK(taken() == 1);
  SUBCASE("given up") { ledger.let_go("c"); }
  SUBCASE("deleted meanwhile") {
    ledger.forget("c");
    ledger.let_go("c");
  }
  SUBCASE("the pod is seen before the claim") {
    ledger.wrote("c", 3);
    ledger.let_go("c");
    ledger.see("c", 2, nullptr);
    CHECK(taken() == 1);
    ledger.see("c", 4, nullptr);
  }
  SUBCASE("the claim is seen first") {
    ledger.see("c", 3, allocation);
    CHECK(taken() == 1);
    ledger.wrote("c", 3);
    ledger.let_go("c");
    CHECK(taken() == 1);
    ledger.see("c", 4, nullptr);
  }
  CHECK(taken() == 0);
}

TEST_CASE("device binding: a pod waits for the conditions of its devices, for ten minutes") {
  const auto after = [](const std::string& minutes, const std::string& condition) {
    const Json claim =
        device_yaml(R"(status: {allocation: {allocationTimestamp: '2026-01-01T00:00:00Z', devices: {results: [
        {device: a, bindingConditions: [Up], bindingFailureConditions: [Lost]}]}},
        devices: [{device: a, conditions: [{status: 'True', type: )" +
                    condition + "}]}]}");
    return device_binding(claim, *parse_rfc3339("2026-01-01T00:" + minutes + ":00Z"));
  };
  CHECK(after("09", "Other") == DeviceBinding::kWaiting);
  CHECK(after("11", "Other") == DeviceBinding::kFailed);
  CHECK(after("11", "Up") == DeviceBinding::kReady);
  CHECK(after("01", "Lost") == DeviceBinding::kFailed);
}

}  // namespace skerry::scheduler
