#include "app/config/floating_addresses.h"

#include "app/config/settings.h"
#include "lib/base/machine_address.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

Result<IpAddress> floating_address(const Options& options, const std::string& setting) {
  if (!options.has(setting) || options.text(setting).empty()) return IpAddress();
  const auto invalid = [&](const std::string& why) { return Error(Reason::kBadRequest, setting + ": " + why); };
  const auto address = IpAddress::parse(options.text(setting));
  if (!address) return invalid(in_quotes(options.text(setting)) + " is not one IP address without a prefix length");
  if (!may_be_a_machine(*address) || address->unmapped() != *address || IpRange::parse("fe80::/10")->contains(*address))
    return invalid(address->str() + " cannot be announced. Choose an unused address in the nodes' subnet");
  for (const char* other : {"node-ip", "node-external-ip", "advertise-address"}) {
    const std::string list = options.has(other) ? options.text(other) : "";
    for (const std::string_view text : split(list, ','))
      if (IpAddress::parse(trim(text)).value_or(IpAddress()) == *address)
        return invalid(address->str() + " is also this machine's " + other + ". Choose an unused address");
  }
  const Networks ranges = TRY(networks(options));
  for (const auto* list : {&ranges.pods, &ranges.services})
    for (const IpRange& range : *list)
      if (range.contains(*address))
        return invalid(address->str() + " is in " + (list == &ranges.pods ? "cluster-cidr " : "service-cidr ") +
                       range.str() + ". Choose an unused address in the nodes' subnet");
  return *address;
}

}  // namespace

Result<FloatingAddresses> floating_addresses(const Options& options) {
  FloatingAddresses addresses;
  addresses.ingress = TRY(floating_address(options, "ingress-address"));
  addresses.api = TRY(floating_address(options, "api-address"));
  if (!addresses.api) return addresses;
  if (const std::string bound = options.text("bind-address");
      options.given("bind-address") && bound != "::" && (bound != "0.0.0.0" || !addresses.api.is_v4()))
    return Error(Reason::kBadRequest, "api-address: the API would not listen on " + addresses.api.str() +
                                          ", because bind-address is " + bound + ". Remove bind-address");
  if (addresses.are_shared() && options.flag("disable-agent"))
    return Error(Reason::kBadRequest,
                 "api-address: it must differ from ingress-address, because a server with disable-agent serves no "
                 "Ingresses");
  return addresses;
}

}  // namespace skerry::app
