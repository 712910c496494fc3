// The Prometheus metrics of sites. Pure.
#pragma once

#include <map>
#include <string>

#include "delivery/alerts/alert.h"
#include "lib/base/exposition.h"

namespace skerry::alerts {

void add_site_metrics(const std::map<std::string, SiteCondition>& sites, Exposition& out);

}  // namespace skerry::alerts
