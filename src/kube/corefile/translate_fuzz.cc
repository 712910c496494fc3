#include "kube/api/dns_settings.h"
#include "kube/corefile/translate.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  skerry::Json as_override, as_server, as_zone_file;
  as_override["a.override"] = as_server["a.server"] = as_zone_file["db"] = text;
  as_zone_file["a.server"] = "example.org {\nfile db\n}";
  for (const skerry::Json& custom : {as_override, as_server, as_zone_file})
    if (const auto result = skerry::corefile::translate(custom, skerry::Json::object()))
      if (!skerry::api::DnsSettings::parse(result->data)) __builtin_trap();
  return 0;
}
