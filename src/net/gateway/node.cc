#include "net/gateway/node.h"

#include "kube/api/gateway.h"
#include "lib/base/strings.h"
#include "net/gateway/translate.h"
#include "net/ingress/client_tls.h"
#include "net/ingress/proxy_main.h"

namespace skerry::gateway {
namespace {

using api::GatewayCharter;

client::Reference reference_to(const api::Gvr& gvr, const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  return {gvr, ns, name};
}

void follow_charter(client::NodeSources& mirror, const std::function<void()>& changed) {
  mirror.source(api::kServices)
      .add_handler([&mirror, changed](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        if (!GatewayCharter::stands_in(after ? *after : *before)) return;
        const GatewayCharter charter = GatewayCharter::of(after);
        std::set<client::Reference> kept;
        for (const std::string& key : charter.plans) kept.insert(reference_to(api::kConfigMaps, key));
        for (const std::string& key : charter.secrets) kept.insert(reference_to(api::kSecrets, key));
        mirror.keep("Gateways", std::move(kept), changed);
        changed();
      });
}

Json read_plans(client::NodeSources& mirror, const std::function<api::ObjectPtr(const client::Reference&)>& find) {
  const auto data_of = [&](const api::Gvr& gvr, const std::string& key) -> Json {
    const api::ObjectPtr object = key.empty() ? nullptr : find(reference_to(gvr, key));
    return object ? json::find(object->json(), "data") : Json();
  };
  Json plans = Json::array();
  for (const std::string& key : GatewayCharter::of(mirror.source(api::kServices).get(GatewayCharter::kKey)).plans)
    if (const auto plan = json::parse_json(json::str(data_of(api::kConfigMaps, key), kPlanField))) {
      const Json own = data_of(api::kSecrets, json::str(*plan, "clientCertificate"));
      const auto part = [&](const char* name) { return base64_decode(json::str(own, name)).value_or(""); };
      // It may have grown since the server saw it.
      const bool fits = ingress::check_chain_size(part("tls.crt"), part("tls.key")).has_value();
      plans.push_back({{"plan", *plan}, {"clientCertificate", fits ? own : Json()}});
    }
  return plans;
}

void add_plans(const Json& plans, ingress::Translation& into) {
  for (const Json& one : json::array_or_empty(plans))
    translate(json::find(one, "plan"), json::find(one, "clientCertificate"), into);
}

}  // namespace

ingress::Entrance::Guest make_guest(client::NodeSources& mirror) {
  return {[&mirror](const std::function<void()>& changed) { follow_charter(mirror, changed); },
          [&mirror](const auto& find) { return read_plans(mirror, find); }, add_plans};
}

int proxy_main(const std::vector<std::string>& args) { return ingress::proxy_main(args, add_plans); }

}  // namespace skerry::gateway
