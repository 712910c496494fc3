#include "app/config/site_access_settings.h"

#include "app/config/layout_settings.h"
#include "app/config/uplink_account.h"
#include "app/config/uplink_settings.h"
#include "delivery/site_access/route.h"
#include "delivery/site_access/site_end.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// Somebody is waiting for each request, so uplink-hours does not apply.
class AccessBudget final : public site_access::Budget {
 public:
  AccessBudget(const agent::UplinkTerms& terms, const Layout& layout, const Clock& clock)
      : account_(open_uplink_account(terms, layout, clock, nullptr)) {
    (void)os::make_dirs(layout.agent_dir(), 0700);  // for a server without a node; keep() reports a failure
  }
  ~AccessBudget() override { account_->keep(/*now=*/true); }

  Status check() override {
    account_->keep();
    const agent::UplinkAccount::Standing standing = account_->standing();
    if (!standing.used_up) return {};
    return Error(Reason::kForbidden, "this site's uplink-budget is used up (" + standing.message +
                                         "). Wait for the next period, or raise the budget on its server");
  }
  void count(uint64_t bytes) override { account_->count(bytes); }

 private:
  const std::shared_ptr<agent::UplinkAccount> account_;
};

std::string own_api_host(const Options& options) {
  const auto bound = IpAddress::parse(options.text("bind-address"));
  return bound && *bound != bound->first_of(0) ? bound->str() : "127.0.0.1";
}

}  // namespace

void add_access_to_sites(fleet::HubOptions& hub, AddOnRow& row) {
  const auto slot = std::make_shared<site_access::HubEndSlot>("the hub");
  row.routes.push_back(site_access::proxy_route(slot));
  hub.features.emplace_back([slot](client::AddOnContext& context) -> Result<std::unique_ptr<fleet::HubFeature>> {
    return std::unique_ptr<fleet::HubFeature>(std::make_unique<site_access::HubEnd>(context, slot));
  });
}

Status add_access_from_hub(const Options& options, fleet::SiteOptions& site) {
  const std::string level = options.text("hub-access");
  site_access::SiteSettings settings{.level = site_access::parse_level(level),
                                     .api_host = own_api_host(options),
                                     .api_port = static_cast<uint16_t>(options.number("https-listen-port"))};
  if (!level.empty() && !settings.level)
    return Error(Reason::kBadRequest, "hub-access: it must be none, read or full, not " + in_quotes(level));
  if (const agent::UplinkTerms terms = TRY(uplink_terms(options)); terms.budget)
    settings.open_budget = [terms, layout = layout_of(options)](const Clock& clock) {
      return std::make_shared<AccessBudget>(terms, layout, clock);
    };
  site.features[site_access::kFeatureName] = site_access::site_feature(std::move(settings));
  return {};
}

}  // namespace skerry::app
