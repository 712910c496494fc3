#include "net/certificates/settings.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/url.h"

namespace skerry::issuer {
namespace {

constexpr char kLetsEncrypt[] = "https://acme-v02.api.letsencrypt.org/directory";

// Names that no public authority certifies. Who trusts the cluster for these does not trust its tenants for his bank.
std::vector<std::string> private_domains() {
  return {"", "corp", "example", "home", "home.arpa", "internal", "lan", "local", "test"};
}

Error wrong_issuer(const std::string& name, const std::string& why) {
  return {Reason::kBadRequest, "issuer " + in_quotes(name) + ": " + why};
}

// False: there is no such field, or not with a value of this type.
bool read_field(IssuerSettings& issuer, const std::string& key, const Json& value) {
  using S = IssuerSettings;
  static constexpr std::pair<std::string_view, std::string S::*> kTexts[] = {
      {"name", &S::name},   {"directory", &S::directory}, {"email", &S::email},  {"caFile", &S::ca_file},
      {"proxy", &S::proxy}, {"challenge", &S::challenge}, {"keyID", &S::key_id}, {"macKey", &S::mac_key}};
  for (const auto& [name, member] : kTexts)
    if (key == name && value.is_string()) return issuer.*member = value.get<std::string>(), true;
  if (key == "ordersPerWeek" && value.is_number_integer()) return issuer.orders_per_week = value.get<int64_t>(), true;
  if (key != "domains" && key != "namespaces") return false;
  auto& list = key == "domains" ? issuer.domains : issuer.namespaces;
  list = json::strings(value);
  return !list.empty() && list.size() == value.size();
}

Result<IssuerSettings> read_issuer(const Json& entry) {
  IssuerSettings issuer{.name = json::str(entry, "name")};
  const auto wrong = [&](const std::string& why) { return wrong_issuer(issuer.name, why); };
  if (!is_dns_label(issuer.name)) return wrong("a name must consist of lowercase letters, digits and '-'");
  for (auto it = entry.begin(); it != entry.end(); ++it) {
    if (!read_field(issuer, it.key(), it.value())) return wrong(it.key() + " is unknown or has an invalid value");
    if (!entry.contains("directory") && it.key() != "name" && it.key() != "domains" && it.key() != "namespaces")
      return wrong(it.key() + " needs a directory");
  }
  for (const std::string& domain : issuer.domains)
    if (!domain.empty() && !is_dns_subdomain(domain)) return wrong(in_quotes(domain) + " is not a valid domain");
  if (!entry.contains("directory")) {
    if (issuer.domains.empty()) issuer.domains = private_domains();
    return issuer;
  }
  if (Url::parse(issuer.directory).value_or(Url{}).scheme != "https") return wrong("directory must be an https:// URL");
  if (issuer.challenge != kHttp01 && issuer.challenge != kTlsAlpn01) return wrong("challenge: http-01 or tls-alpn-01");
  if (!issuer.email.empty() && issuer.email.find('@') == std::string::npos)
    return wrong("email is not a valid address");
  if (issuer.orders_per_week < 1 || issuer.orders_per_week > 1000) return wrong("ordersPerWeek: 1 to 1000");
  issuer.mac_key = base64url_decode(issuer.mac_key).value_or("");
  if (issuer.key_id.empty() != issuer.mac_key.empty())
    return wrong("keyID and macKey (base64url) must be set together");
  return issuer;
}

}  // namespace

const IssuerSettings* Settings::find(std::string_view name) const {
  const auto it = std::ranges::find(issuers, name, &IssuerSettings::name);
  return it == issuers.end() ? nullptr : &*it;
}

Result<std::vector<IssuerSettings>> read_issuers(const Json& file, const std::string& acme_email) {
  if (!file.is_null() && !file.is_array()) return Error(Reason::kBadRequest, "it has to be a list of issuers");
  Settings all;
  for (const Json& entry : file) {
    IssuerSettings issuer = TRY(read_issuer(entry));
    if (all.find(issuer.name)) return wrong_issuer(issuer.name, "it is defined twice");
    if (issuer.email.empty()) issuer.email = acme_email;
    all.issuers.push_back(std::move(issuer));
  }
  if (!all.find(kClusterIssuer)) all.issuers.push_back({.name = kClusterIssuer, .domains = private_domains()});
  if (!all.find(kAcmeIssuer) && !acme_email.empty())
    all.issuers.push_back({.name = kAcmeIssuer, .directory = kLetsEncrypt, .email = acme_email});
  return std::move(all.issuers);
}

}  // namespace skerry::issuer
