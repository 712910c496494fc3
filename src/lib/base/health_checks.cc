#include "lib/base/health_checks.h"

#include <algorithm>

namespace skerry {
namespace {

constexpr MetricSpec kHealthCheckResults{"kubernetes_healthchecks_total", "Results of requested health checks.",
                                         "name,status,type"};

bool applies_to(const HealthChecks::Check& check, std::string_view endpoint) {
  return check.live || endpoint != "livez";
}

bool excludes(const HealthChecks::Request& request, std::string_view name) {
  return std::ranges::find(request.excluded, name) != request.excluded.end();
}

}  // namespace

HealthChecks::HealthChecks(std::span<const Alias> aliases) : aliases_(aliases) {
  add({"ping", [] { return Status(); }, true});
}

bool HealthChecks::is_excluded(const Check& check, const Request& request) const {
  return excludes(request, check.name) || std::ranges::any_of(aliases_, [&](const Alias& alias) {
           return alias.check == check.name && !alias.startup_step && excludes(request, alias.name);
         });
}

std::vector<std::string> HealthChecks::names_of(const Check& check, const Request& request) const {
  const bool applies = applies_to(check, request.endpoint);
  std::vector<std::string> names;
  if (applies) names.push_back(check.name);
  for (const Alias& alias : aliases_)
    if (alias.check == check.name && (applies || alias.startup_step)) names.emplace_back(alias.name);
  std::erase_if(names, [&](const std::string& name) { return !request.only.empty() && name != request.only; });
  return names;
}

HealthChecks::Response HealthChecks::serve(const Request& request) {
  std::string lines;
  bool passed = true;
  for (const Check& check : checks_) {
    const std::vector<std::string> names = names_of(check, request);
    if (names.empty()) continue;
    const bool excluded = is_excluded(check, request);
    Status status;
    if (!excluded && applies_to(check, request.endpoint)) {
      status = check.run();
      results_.count(kHealthCheckResults, {check.name, status ? "success" : "error", request.endpoint});
    }
    for (const std::string& name : names) {
      if (excluded || excludes(request, name)) {
        lines += "[+]" + name + " excluded: ok\n";
      } else if (status) {
        lines += "[+]" + name + " ok\n";
      } else {
        lines += "[-]" + name + " failed: " + status.error().message + "\n";
        passed = false;
      }
    }
  }
  if (lines.empty()) return {404, "404 page not found\n"};
  if (!passed) return {500, lines + request.endpoint + " check failed\n"};
  return {200, request.verbose ? lines + request.endpoint + " check passed\n" : "ok"};
}

void HealthChecks::write(Exposition& out, std::span<const std::string_view> endpoints) const {
  for (const Check& check : checks_) {
    const int passed = check.run() ? 1 : 0;
    for (std::string_view endpoint : endpoints)
      if (applies_to(check, endpoint))
        out.add("kubernetes_healthcheck", {{"name", check.name}, {"type", std::string(endpoint)}}, passed);
  }
  results_.write(out);
}

}  // namespace skerry
