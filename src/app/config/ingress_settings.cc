#include "app/config/ingress_settings.h"

#include "app/config/floating_addresses.h"

namespace skerry::app {

Result<api::IngressSettings> ingress_settings(const Options& options) {
  const auto port = [&](const std::string& name) -> Result<uint16_t> {
    const int64_t number = options.number(name);
    if (number < 1 || number > UINT16_MAX)
      return Error(Reason::kBadRequest, name + ": it must be a port from 1 to 65535");
    for (const char* other : {"https-listen-port", "kubelet-port", "peer-port"})
      if (options.has(other) && options.number(other) == number)
        return Error(Reason::kBadRequest, name + ": " + other + " uses the same port. Change one of them");
    return static_cast<uint16_t>(number);
  };
  const auto ranges = [&](const std::string& name) -> Result<std::vector<IpRange>> {
    std::vector<IpRange> all;
    for (const std::string& text : options.list(name)) {
      const auto range = IpRange::parse(text);
      if (!range) return Error(Reason::kBadRequest, name + ": " + range.error().message);
      all.push_back(*range);
    }
    return all;
  };
  api::IngressSettings settings;
  settings.http_port = TRY(port("ingress-http-port"));
  settings.https_port = TRY(port("ingress-https-port"));
  if (settings.http_port == settings.https_port)
    return Error(Reason::kBadRequest, "ingress-https-port: ingress-http-port uses the same port. Change one of them");
  settings.proxy_protocol_from = TRY(ranges("ingress-proxy-protocol-from"));
  settings.forwarded_from = TRY(ranges("ingress-forwarded-from"));
  settings.access_log = options.flag("ingress-access-log");
  const FloatingAddresses floating = TRY(floating_addresses(options));
  settings.address = floating.ingress;
  settings.servers_hold_address = floating.are_shared();
  return settings;
}

}  // namespace skerry::app
