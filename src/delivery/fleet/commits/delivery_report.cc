#include "delivery/fleet/commits/delivery_report.h"

#include <algorithm>

#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostListedRemarks = 100, kLongestListedRemark = 400;

Json listed_remarks(const std::vector<std::string>& remarks) {
  Json list = Json::array();
  for (const std::string& remark : remarks)
    if (list.size() < kMostListedRemarks) list.push_back(short_line(remark, kLongestListedRemark));
  if (remarks.size() > list.size()) list.push_back("and " + std::to_string(remarks.size() - list.size()) + " more");
  return list;
}

std::string first_remark(const std::vector<std::string>& remarks) {
  return short_line(remarks.front(), kLongestListedRemark) +
         (remarks.size() > 1 ? " (and " + std::to_string(remarks.size() - 1) + " more)" : "");
}

}  // namespace

DeliveryReport DeliveryReport::of(const Remarks& remarks, std::vector<Target> targets,
                                  std::span<const SiteRecord* const> sites) {
  DeliveryReport report{.undelivered = {remarks.undelivered.begin(), remarks.undelivered.end()},
                        .notes = {remarks.notes.begin(), remarks.notes.end()}};
  for (const auto& entry : remarks.targets) targets.push_back(entry.second);
  for (const Target& target : targets) {
    const auto is_selected = [&](const SiteRecord* site) { return target.selector.matches(site->labels); };
    const std::string remark = target.subject + ": " + target.why_not;
    if (!target.selector.empty()) {
      if (!sites.empty() && std::ranges::none_of(sites, is_selected)) report.unmatched.push_back(remark);
    } else if (!std::ranges::binary_search(sites, target.site, {},
                                           [](const SiteRecord* site) -> const std::string& { return site->name; })) {
      report.undelivered.push_back(remark);
    }
  }
  return report;
}

void DeliveryReport::add_to(Json& status) const {
  std::string message = json::str(status, "message");
  if (!undelivered.empty()) {
    status["undelivered"] = listed_remarks(undelivered);
    if (status["state"] == "Complete") status["state"] = "Degraded";
    message += "; not delivered: " + first_remark(undelivered);
  }
  if (!unmatched.empty()) message += "; " + first_remark(unmatched);
  status["message"] = message;
  std::vector<std::string> all = unmatched;
  all.insert(all.end(), notes.begin(), notes.end());
  if (!all.empty()) status["notes"] = listed_remarks(all);
}

}  // namespace skerry::fleet
