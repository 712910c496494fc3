#include "net/policy/view.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::policy {
namespace {

// A collection of a mirror that is stopped between each change and the call of its handlers.
struct SilentSource final : client::ObjectSource {
  std::map<std::string, api::ObjectPtr> objects;

  void add_handler(Handler /*handler*/) override {}
  bool synced() const override { return true; }
  void on_synced(std::function<void()> f) override { f(); }
  api::ObjectPtr get(const std::string& key) const override {
    return objects.contains(key) ? objects.at(key) : nullptr;
  }
  std::vector<api::ObjectPtr> all() const override {
    std::vector<api::ObjectPtr> list;
    list.reserve(objects.size());
    for (const auto& entry : objects) list.push_back(entry.second);
    return list;
  }
};

struct SilentMirror final : client::NodeSources {
  std::map<api::Gvr, SilentSource> collections;
  int revision = 0;

  void put(const api::Gvr& gvr, const std::string& ns, const std::string& name, const Json& spec) {
    const Json metadata = {{"namespace", ns}, {"name", name}, {"resourceVersion", std::to_string(++revision)}};
    collections[gvr].objects[api::make_key(ns, name)] =
        api::Object::from_json(Json{{"metadata", metadata}, {"spec", spec}});
  }

  client::ObjectSource& source(const api::Gvr& gvr) override { return collections[gvr]; }
  client::ObjectSource& add_source(const api::Gvr& gvr, const std::string& /*charter*/,
                                   client::CacheOptions /*options*/) override {
    return collections[gvr];
  }
  bool fresh(const api::Gvr& /*gvr*/) const override { return true; }
  void keep(const std::string& /*who*/, std::set<client::Reference> /*references*/,
            std::function<void()> /*changed*/) override {}
  Result<api::ObjectPtr> lookup(const client::Reference& /*reference*/) const override {
    return Error(Reason::kNotFound, "not found");
  }
};

}  // namespace

TEST_CASE("view: a starting pod's plan has the policies that the mirror has not reported yet") {
  SilentMirror mirror;
  const auto ignore = [] {};
  View view(mirror, "here", {*IpRange::parse("10.42.0.0/16")}, {}, ignore, ignore);
  const Party pod{.kind = Party::Kind::kPod, .ns = "shop", .name = "till", .addresses = {IpAddress::v4(0x0a2a0002)}};
  const auto is_open_at_start = [&] {
    view.include_unreported("shop");
    const auto filter = view.plan({&pod}).at(0).filters[kIn];
    return !filter || filter->allows(IpAddress::v4(0x0a2a0102), kTcp + 80);
  };
  const auto label_namespace = [&](const std::string& labels) {
    const auto space = api::Object::from_json(*json::parse_yaml("{metadata: {name: shop, labels: " + labels + "}}"));
    mirror.put(api::kNetworkIdentities, "", namespace_identity_name("shop"), identity_of_namespace(*space));
  };
  const Json deny = *json::parse_yaml("{podSelector: {}, policyTypes: [Ingress]}");
  const Json allow = *json::parse_yaml("{podSelector: {}, policyTypes: [Ingress], ingress: [{}]}");
  label_namespace("{}");
  REQUIRE(is_open_at_start());

  mirror.put(api::kNetworkPolicies, "shop", "rule", deny);
  CHECK_FALSE(is_open_at_start());
  mirror.put(api::kNetworkPolicies, "shop", "rule", allow);
  CHECK(is_open_at_start());
  mirror.put(api::kNetworkPolicies, "shop", "other", deny);
  CHECK(is_open_at_start());
  mirror.collections[api::kNetworkPolicies].objects.erase("shop/rule");
  CHECK_FALSE(is_open_at_start());

  mirror.collections[api::kNetworkPolicies].objects.clear();
  mirror.put(api::kAdminNetworkPolicies, "", "locked",
             *json::parse_yaml("{priority: 1, subject: {namespaces: {matchLabels: {locked: always}}},"
                               " ingress: [{action: Deny, from: [{namespaces: {}}]}]}"));
  CHECK(is_open_at_start());
  label_namespace("{locked: always}");
  CHECK_FALSE(is_open_at_start());

  view.include_unreported("shop");
  CHECK(view.is_plan_current());
}

}  // namespace skerry::policy
