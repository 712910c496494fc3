#include "app/config/tls_settings.h"

#include "lib/base/strings.h"
#include "lib/tls/policy.h"

namespace skerry::app {

Status use_tls_settings(const Options& options) {
  if (!options.has("tls-min-version")) return {};
  const std::string version = options.text("tls-min-version");
  const bool is_tls13 = version == "1.3" || version == "VersionTLS13";
  if (!is_tls13 && version != "1.2" && version != "VersionTLS12")
    return Error(Reason::kBadRequest, "tls-min-version: it must be 1.2 or 1.3, not " + in_quotes(version));
  tls_policy::set({is_tls13, options.flag("tls-legacy-ciphers")});
  return {};
}

}  // namespace skerry::app
