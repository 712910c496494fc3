#include "net/ingress/endpoint_tracker.h"

#include <doctest/doctest.h>

#include <random>

#include "net/ingress/setup_builder.h"

namespace skerry::ingress {
namespace {

struct CountedObjects final : client::ObjectSource {
  void add_handler(Handler) override {}
  bool synced() const override { return true; }
  void on_synced(std::function<void()> f) override { f(); }
  api::ObjectPtr get(const std::string& key) const override {
    reads++;
    const auto found = objects.find(key);
    return found == objects.end() ? nullptr : found->second;
  }
  std::vector<api::ObjectPtr> all() const override {
    reads += objects.size();
    std::vector<api::ObjectPtr> list;
    for (const auto& entry : objects) list.push_back(entry.second);
    return list;
  }

  std::map<std::string, api::ObjectPtr> objects;
  mutable size_t reads = 0;
};

// The node's tracker and the proxy's builder, for Services s0, s1, ... with an Ingress each for two ports.
class TrackedServices {
 public:
  explicit TrackedServices(size_t count) {
    for (size_t n = 0; n < count; n++) add_service("s" + std::to_string(n));
  }

  void send_all(EndpointTracker& from, SetupBuilder& to) const {
    to.update({{"rules", rules_.json()}});
    to.update({{"endpoints", from.resolve_all(to.setup().table->targets, nullptr).endpoints}});
  }
  EndpointChanges send_changes() { return builder.update_endpoints(tracker.take_changes()); }

  // Without pods, it is deleted.
  bool set_slice(size_t slice, size_t service, const std::vector<uint32_t>& pods) {
    Json object =
        *json::parse_json(R"({"addressType": "IPv4", "ports": [{"name": "a", "port": 1}, {"name": "b", "port": 2}]})");
    object["metadata"] = {{"namespace", "shop"}, {"name", std::to_string(slice)}};
    object["metadata"]["labels"]["kubernetes.io/service-name"] = "s" + std::to_string(service);
    for (const uint32_t pod : pods)
      object["endpoints"].push_back({{"addresses", Json::array({IpAddress::v4(0x0a2a0000 + pod).str()})},
                                     {"conditions", {{"ready", pod % 3 != 0}, {"serving", true}}}});
    const std::string key = "shop/" + std::to_string(slice);
    const api::ObjectPtr before = slices.get(key), after = pods.empty() ? nullptr : api::Object::from_json(object);
    if (after) slices.objects[key] = after;
    else slices.objects.erase(key);
    return tracker.note_slice(before, after);
  }

  static SetupBuilder new_builder() {
    return SetupBuilder([](const Json&, Translation&) {});
  }

  CountedObjects services, slices;
  EndpointTracker tracker{services, slices};
  SetupBuilder builder = new_builder();

 private:
  void add_service(const std::string& name) {
    Json service = *json::parse_json(R"({"spec": {"ports": [{"name": "a", "port": 80}, {"name": "b", "port": 81}]}})");
    Json ingress;
    ingress["metadata"] = service["metadata"] = {{"namespace", "shop"}, {"name", name}};
    Json& rule = ingress["spec"]["rules"][0];
    rule["host"] = name;
    for (const std::string port : {"a", "b"}) {
      Json& path = rule["http"]["paths"].emplace_back();
      path["path"] = "/" + port;
      path["backend"]["service"] = {{"name", name}, {"port", {{"name", port}}}};
    }
    services.objects["shop/" + name] = api::Object::from_json(service);
    rules_.ingresses.push_back(std::move(ingress));
    rules_.owners[name] = "shop";
  }

  Rules rules_;
};

}  // namespace

TEST_CASE("endpoint tracker: after random changes the proxy has the endpoints that a new one would get") {
  for (unsigned seed = 0; seed < 10; seed++) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    TrackedServices cluster(4);
    cluster.send_all(cluster.tracker, cluster.builder);
    std::vector<std::vector<Endpoint>> in_proxy = cluster.builder.setup().endpoints;
    for (unsigned step = 0; step < 100; step++) {
      CAPTURE(step);
      for (unsigned i = 0; i <= step % 3; i++) {
        std::vector<uint32_t> pods(random() % 3);
        for (uint32_t& pod : pods) pod = static_cast<uint32_t>(random() % 10);
        const size_t slice = random() % 8, service = random() % 5;  // s4 has no Ingress
        cluster.set_slice(slice, service, pods);
      }
      for (const auto& [id, endpoints] : cluster.send_changes()) in_proxy.at(id) = endpoints;
      EndpointTracker tracker(cluster.services, cluster.slices);
      SetupBuilder builder = TrackedServices::new_builder();
      cluster.send_all(tracker, builder);
      REQUIRE((in_proxy == builder.setup().endpoints));
      REQUIRE((in_proxy == cluster.builder.setup().endpoints));
    }
  }
}

TEST_CASE("endpoint tracker: a change reads one Service and its slice, however many there are") {
  for (const uint32_t count : {10U, 1000U}) {
    TrackedServices cluster(count);
    for (uint32_t n = 0; n < count; n++) cluster.set_slice(n, n, {n});
    cluster.send_all(cluster.tracker, cluster.builder);
    CHECK_FALSE(cluster.set_slice(count, count, {1}));
    CHECK(cluster.set_slice(7, 7, {5000}));
    cluster.services.reads = cluster.slices.reads = 0;
    const EndpointChanges changes = cluster.send_changes();
    CHECK(cluster.services.reads + cluster.slices.reads == 2);
    REQUIRE(changes.size() == 2);
    CHECK(changes.begin()->second.at(0).address == IpAddress::v4(0x0a2a0000 + 5000));
    CHECK(cluster.send_changes().empty());
  }
}

}  // namespace skerry::ingress
