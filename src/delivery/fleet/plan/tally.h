// Tally: gathers what was found at each site into a report in which nothing stands twice.
#pragma once

#include <map>
#include <set>

#include "delivery/fleet/plan/change.h"

namespace skerry::fleet {

class Tally {
 public:
  // Their numbers. Those that differ only by the site's name, or in values and amounts, are one; the first is shown.
  size_t note(const ApplicationChange& change, const std::string& site);
  size_t note(const Finding& finding, const std::string& site);

  struct Outcome {
    std::set<size_t> changes{}, findings{};
    bool operator<(const Outcome& other) const {
      return std::tie(changes, findings) < std::tie(other.changes, other.findings);
    }
  };
  void add_site(const std::string& name, Outcome outcome);

  Json report(const std::string& revision) const;

 private:
  struct Entry {
    std::string site{};  // the first
    size_t sites = 0;
    bool varies = false;
    Json shown{};
    std::vector<ObjectChange> objects{};
  };

  std::map<std::string, size_t> change_numbers_, finding_numbers_;
  std::vector<Entry> changes_, findings_;
  std::map<Outcome, std::vector<std::string>> sites_;
};

}  // namespace skerry::fleet
