// Prometheus' relabeling rules, as a ServiceMonitor writes them. Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/base/regex_groups.h"
#include "lib/json/json.h"
#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

bool is_label_name(std::string_view name);

class Relabeler {
 public:
  // Invalid names the field, which begins with `path`.
  static Result<Relabeler> parse(const Json& rules, const std::string& path);
  // False if a rule drops the target or sample.
  bool apply(Labels& labels) const;

 private:
  struct Rule {
    std::string action{}, separator{}, target{}, replacement{};
    std::vector<std::string> sources{};
    GroupedRegex pattern{};
    uint64_t modulus = 0;

    bool apply(Labels& labels) const;
    void replace(const std::string& value, Labels& labels) const;
    void map_names(Labels& labels) const;
  };
  static Result<Rule> parse_rule(const Json& spec, const std::string& path);

  std::vector<Rule> rules_;
};

}  // namespace skerry::telemetry
