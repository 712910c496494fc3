#include "kube/api/dns_settings.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  for (const char* key : {"upstreams", "stubDomains", "hosts", "rewrites"}) {
    skerry::Json map;
    map[key] = std::string(reinterpret_cast<const char*>(data), size);
    const auto settings = skerry::api::DnsSettings::parse(map);
    if (!settings) continue;
    for (const auto& [domain, servers] : settings->stub_domains)
      if (domain.empty() || servers.empty() || !servers[0].ip) __builtin_trap();
    for (const auto& [from, to] : settings->rewrites)
      if (from.empty() || to.empty() || to.size() > 253) __builtin_trap();
  }
  return 0;
}
