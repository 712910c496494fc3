#include "net/cni/secondary.h"

#include "lib/base/strings.h"
#include "lib/json/patch.h"
#include "net/cni/plugins.h"
#include "net/podnet/links.h"

namespace skerry::cni {
namespace {

Result<Json> configuration_of(const Json& definition) {
  Json config = TRY(json::parse_json(json::str(definition, {"spec", "config"})));
  if (config.is_object() && json::str(config, "name").empty())
    config["name"] = json::str(definition, {"metadata", "name"});
  // Plugins read older configurations alike, and the version only chooses the form of their result.
  if (config.is_object() && json::str(config, "cniVersion") < "0.3") config["cniVersion"] = "0.3.1";
  return parse_configuration(json::dump(config));
}

}  // namespace

Result<Json> plan_secondary(const Json& definition, const Json& request, std::string args) {
  Result<Json> list = configuration_of(definition);
  if (!list) return Error(Reason::kInvalid, "its spec.config is not a CNI configuration: " + list.error().message);
  if (const Json& more = json::find(request, "cni-args"); more.is_object())
    for (Json& plugin : (*list)["plugins"]) plugin = json::apply_merge_patch(Json{{"args", {{"cni", more}}}}, plugin);
  Json record;
  // Pod Security limits host ports, and does not see these.
  if (request.contains("portMappings")) return Error(Reason::kInvalid, "portMappings is not supported");
  for (const char* capability : {"ips", "mac", "bandwidth"})
    if (request.contains(capability)) record["offers"][capability] = request[capability];
  // Plugins read these from their arguments if the configuration lacks the capability.
  const std::string ips = join(json::strings(json::find(request, "ips")), ","), mac = json::str(request, "mac");
  if ((ips + mac).find_first_not_of("0123456789abcdefABCDEF.:/,-") != std::string::npos ||
      (ips.empty() && !json::find(request, "ips").empty()))
    return Error(Reason::kInvalid, "ips must be a list of addresses, and mac a hardware address");
  if (!ips.empty() && !has_capability(*list, "ips")) args += ";IP=" + ips;
  if (!mac.empty() && !has_capability(*list, "mac")) args += ";MAC=" + mac;
  record["args"] = std::move(args);
  record["list"] = std::move(*list);
  return record;
}

Status keep_ranges_on_eth0(const std::string& netns_path, const std::vector<IpRange>& ranges) {
  network::Links inside = TRY(network::Links::open(netns_path));
  const int eth0 = inside.find("eth0").value_or(network::LinkInfo()).index;
  const std::vector<network::RouteEntry> routes = TRY(inside.routes());
  for (const network::RouteEntry& route : routes)
    for (const IpRange& range : ranges)
      if (route.to.bits == 0 && route.index == eth0 && route.to.contains(range.address) &&
          std::ranges::count(routes, range, &network::RouteEntry::to) == 0)
        TRY(inside.replace_route({range, route.gateway, eth0}));
  return {};
}

Status set_default_routes(const std::string& netns_path, const std::string& interface, const Json& request) {
  for (const std::string& text : json::strings(json::find(request, "default-route"))) {
    const auto gateway = IpAddress::parse(text);
    if (!gateway) return Error(Reason::kInvalid, "default-route: " + in_quotes(text) + " is not an address");
    network::Links inside = TRY(network::Links::open(netns_path));
    TRY(inside.replace_route(
        {{gateway->first_of(0), 0}, *gateway, inside.find(interface).value_or(network::LinkInfo()).index}));
  }
  return {};
}

Json secondary_status(const std::string& network, const std::string& interface, const Json& result) {
  Json status = {{"name", network}, {"interface", interface}};
  for (const Json& ip : json::list_of(result, "ips")) {
    const std::string address = json::str(ip, "address");
    status["ips"].push_back(address.substr(0, address.find('/')));
  }
  for (const Json& link : json::list_of(result, "interfaces"))
    if (json::str(link, "name") == interface && link.contains("mac")) status["mac"] = link["mac"];
  return status;
}

}  // namespace skerry::cni
