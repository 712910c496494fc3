#include "app/server/inventory_wiring.h"

#include "app/config/uplink_settings.h"
#include "delivery/inventory/budget.h"
#include "delivery/inventory/reporter.h"
#include "delivery/inventory/route.h"

namespace skerry::app {

void add_inventory_to_hub(fleet::HubOptions& hub, AddOnRow& row) {
  const auto slot = std::make_shared<inventory::Collector::Slot>("the hub's inventory");
  row.routes.push_back(inventory::inventory_route(slot));
  hub.features.emplace_back([slot](client::AddOnContext& context) -> Result<std::unique_ptr<fleet::HubFeature>> {
    return std::unique_ptr<fleet::HubFeature>(std::make_unique<inventory::Collector>(context, slot));
  });
}

void add_inventory_to_site(const Options& options, fleet::SiteOptions& site) {
  constexpr uint64_t kBudgetDivisor = 10;
  uint64_t bytes_per_day = inventory::kDefaultBytesPerDay;
  if (const auto terms = uplink_terms(options); terms && terms->budget) {
    const agent::ByteBudget& budget = *terms->budget;
    const auto begin = budget.begin(SystemClock().now());
    const auto days = static_cast<uint64_t>((budget.end(begin) - begin).count());
    bytes_per_day = std::min(bytes_per_day, budget.bytes / days / kBudgetDivisor);
  }
  site.features[inventory::kFeatureName] = inventory::make_reporter(bytes_per_day);
}

}  // namespace skerry::app
