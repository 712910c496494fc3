#include "app/config/issuer_settings.h"

#include <algorithm>

#include "kube/api/ingress.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/yaml.h"
#include "net/certificates/issuer.h"
#include "net/certificates/plan.h"

namespace skerry::app {
namespace {

Result<std::vector<issuer::IssuerSettings>> issuers_of(const std::string& path, const std::string& email) {
  Json file;
  if (!path.empty()) file = TRY(in_file(path, json::parse_yaml(TRY(auth::read_secret_file(path)))));
  return issuer::read_issuers(file, email);
}

}  // namespace

Result<issuer::Settings> issuer_settings(const Options& options) {
  const std::string email = options.text("acme-email");
  if (!email.empty() && email.find('@') == std::string::npos)
    return Error(Reason::kBadRequest, "acme-email: " + in_quotes(email) + " is not an email address");
  auto issuers = issuers_of(options.text("issuers-file"), email);
  if (!issuers) return Error(Reason::kBadRequest, "issuers-file: " + issuers.error().message);
  return issuer::Settings{std::move(*issuers), options.text("cluster-domain")};
}

AddOnRow issuer_row(const Options& options) {
  AddOnRow row{.name = "issuer", .kinds = {api::kIngresses}, .any_definition = true, .wakes = issuer::may_wish};
  if (std::ranges::count(options.list("disable"), "gateway") == 0) row.kinds.push_back(issuer::gateways_gvr());
  row.waking_kinds = 2;
  row.make = [settings = issuer_settings(options)](auto& context) -> Result<std::unique_ptr<client::AddOn>> {
    if (!settings) return settings.error();
    return issuer::make_issuer(context, *settings);
  };
  return row;
}

}  // namespace skerry::app
