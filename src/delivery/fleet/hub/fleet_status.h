// Between a Fleet and the plan of its waves. Pure.
#pragma once

#include <span>
#include <string>

#include "delivery/fleet/commits/delivery_report.h"
#include "delivery/fleet/hub/site_record.h"

namespace skerry::fleet {

// Where the roll-out stands, after what the spec asks for: to give it up, or to try it again.
WaveState state_asked_for(const Json& fleet);

// `trouble`: why there is no newer commit, if there should be.
Json fleet_status(const Json& fleet, const WavePlan& plan, std::span<const SiteRecord* const> sites,
                  const std::string& trouble, const DeliveryReport& delivery = {});

// "0a1b2c3d4e5f" of a Source's "main@sha1:0a1b2c3d4e5f6...".
std::string fleet_revision(const std::string& of_source);

}  // namespace skerry::fleet
