// What a Fleet's status says about the objects of a commit that reach no site. Pure.
#pragma once

#include <span>

#include "delivery/fleet/commits/references.h"
#include "delivery/fleet/hub/site_record.h"

namespace skerry::fleet {

struct DeliveryReport {
  std::vector<std::string> undelivered{};  // The Fleet is not Complete while there are any.
  std::vector<std::string> unmatched{};    // selectors
  std::vector<std::string> notes{};

  // `sites` are sorted by name.
  static DeliveryReport of(const Remarks& remarks, std::vector<Target> targets,
                           std::span<const SiteRecord* const> sites);
  void add_to(Json& status) const;
};

}  // namespace skerry::fleet
