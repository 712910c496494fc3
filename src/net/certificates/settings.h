// Which issuers there are, and for whom: the administrator's word (docs/networking/tls-certificates.md).
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::issuer {

inline constexpr char kClusterIssuer[] = "cluster", kAcmeIssuer[] = "acme";
inline constexpr char kHttp01[] = "http-01", kTlsAlpn01[] = "tls-alpn-01";

struct IssuerSettings {
  std::string name{};
  std::vector<std::string> domains{};     // these and all below them; "": names without a dot. None: any
  std::vector<std::string> namespaces{};  // none: any

  std::string directory{};  // of ACME; empty: it is an authority of the cluster's own
  std::string email{}, ca_file{}, proxy{};
  std::string challenge = kHttp01;
  std::string key_id{}, mac_key{};  // external account binding; the key's bytes
  int64_t orders_per_week = 20;     // of each namespace, beside renewals
};

struct Settings {
  std::vector<IssuerSettings> issuers{};
  std::string cluster_domain{};  // names of Services are nobody's to claim by an Ingress

  const IssuerSettings* find(std::string_view name) const;
};

// Those of the file (a list, or null), then "cluster" and, with an address, "acme", unless the file has their names.
Result<std::vector<IssuerSettings>> read_issuers(const Json& file, const std::string& acme_email);

}  // namespace skerry::issuer
