// Requests, limits and claims, of containers and of the pod as a whole.
#include "kube/api/pod.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr std::string_view kPagesPrefix = "hugepages-";
constexpr const char* kCountedObjects =
    "pods resourcequotas services replicationcontrollers secrets configmaps persistentvolumeclaims services.nodeports "
    "services.loadbalancers";

bool is_foreign_resource(std::string_view name) {
  return name.find('/') != name.npos && name.find("kubernetes.io/") == name.npos;
}

void check_asked_amount(const Spot& amount) {
  const std::string_view name = amount.name();
  check_amount(amount);
  if (!name.starts_with(kPagesPrefix)) return;
  const auto page = Quantity::parse(name.substr(kPagesPrefix.size()));
  if (!page || page->value() <= 0 || page->milli_value() % 1000 != 0 || amount.amount().value() % page->value() != 0)
    amount.invalid((amount.text() + " is not positive integer multiple of ").append(name));
}

void check_requests_and_limits(const Spot& resources, const Spot& limits, bool of_pod) {
  const Spot requests = resources["requests"];
  bool pages = false, cpu_or_memory = false;
  for (const Spot* amounts : {&limits, &requests})
    for (const Spot& amount : *amounts) {
      check_resource_name(amount, amount.name(), of_pod);
      check_asked_amount(amount);
      pages |= amount.name().starts_with(kPagesPrefix);
      cpu_or_memory |= is_among(amount.name(), "cpu memory");
    }
  for (const Spot& request : requests) {
    const Spot limit = limits.key(request.name());
    const bool exact = is_exact_resource(request.name());
    if (!limit && exact) limits.required("Limit must be set for non overcommitable resources");
    if (limit && (exact ? request.amount() != limit.amount() : request.amount() > limit.amount()))
      request.told_at(requests).invalid((exact ? "must be equal to " : "must be less than or equal to ") +
                                        std::string(request.name()) + " limit of " + limit.text());
  }
  if (pages && !cpu_or_memory) resources.forbidden("HugePages require cpu or memory");
}

void warn_of_fractions(const Spot& amounts) {
  for (const char* name : {"memory", "ephemeral-storage"}) warn_of_fractional_bytes(amounts.key(name));
}

Texts check_declared_claims(const Spot& claims) {
  Texts names;
  for (const Spot& claim : claims) {
    const Spot existing = claim["resourceClaimName"], made = claim["resourceClaimTemplateName"];
    if (claim["name"].need(dns_label_problem)) claim["name"].unique(names);
    if (existing && made)
      claim.invalid("at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified");
    if (!existing && !made) claim.invalid("must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
    existing.allow(dns_subdomain_problem);
    made.allow(dns_subdomain_problem);
  }
  return names;
}

// A claim is used as a whole, or request by request.
void check_used_claims(const Spot& claims, const Texts& declared) {
  Texts whole, in_part;
  std::set<std::string> requests;
  for (const Spot& claim : claims) {
    const Spot request = claim["request"];
    const std::string& name = claim["name"].text();
    if (!claim["name"].told_at(claim).need()) continue;
    request.allow(dns_label_problem);
    if (whole.contains(name) || (!request && in_part.contains(name))) claim.duplicate(name);
    else if (const auto [key, fresh] = requests.insert(name + "/" + request.text()); !fresh) claim.duplicate(*key);
    (request ? in_part : whole).insert(name);
    if (declared.contains(name)) continue;
    claim.errors().add(
        "FieldValueNotFound", claim.path(),
        "Not found: " + in_quotes(name) + ": must be one of the names in pod.spec.resourceClaims" +
            (declared.empty() ? " which is empty"
                              : ": " + join(std::vector<std::string>(declared.begin(), declared.end()), ", ")));
  }
}

void check_shared_resources(const Spot& resources, const Spot& spec) {
  const Spot limits = resources["limits"];
  resources.forbid_all("claims", "claims may not be set for Resources at pod-level");
  check_requests_and_limits(resources, limits, true);
  for (const Spot& amounts : {resources["requests"], limits})
    for (const auto& [name, total] : containers_total(spec.json(), amounts.name()))
      if (const Spot own = amounts.key(name);
          own && own.amount() < total && (amounts.name() == "requests" || name.starts_with(kPagesPrefix)))
        own.invalid("must be greater than or equal to aggregate container " + std::string(amounts.name()) + " of " +
                    total.to_string());
  for (const Spot& container : spec["containers"].told_at(resources["containers"]))
    for (const Spot& limit : container["resources.limits"].told_at(container))
      if (const Spot most = limits.key(limit.name()); most && limit.amount() > most.amount())
        limit["limits"].invalid_text(limit.text(), "must be less than or equal to pod limits of " + most.text());
}

}  // namespace

bool is_device_resource(std::string_view name) {
  return is_foreign_resource(name) && !name.starts_with("requests.") &&
         is_qualified_name("requests." + std::string(name));
}

bool is_exact_resource(std::string_view name) { return is_foreign_resource(name) || name.starts_with(kPagesPrefix); }

std::string any_resource_problem(std::string_view name) {
  if (!is_qualified_name(name)) return qualified_name_problem(name);
  const bool known =
      name.find('/') != name.npos || name.starts_with(kPagesPrefix) || name.starts_with("requests.hugepages-") ||
      is_among(name,
               "cpu memory ephemeral-storage storage requests.cpu requests.memory requests.ephemeral-storage "
               "requests.storage limits.cpu limits.memory limits.ephemeral-storage") ||
      is_among(name, kCountedObjects);
  return known ? "" : "must be a standard resource type or fully qualified";
}

void check_resource_name(const Spot& amount, std::string_view name, bool of_pod) {
  const bool known = amount.check(any_resource_problem, name);
  if (is_pod_level_resource(name)) return;
  if (of_pod) {
    if (known) amount.errors().not_supported(amount.path(), name, {"cpu", kPagesPrefix, "memory"});
  } else if (name.find('/') == name.npos && name != "ephemeral-storage") {
    amount.invalid_text(name, "must be a standard resource for containers");
  } else if (is_foreign_resource(name) && !is_device_resource(name)) {
    amount.invalid_text(name, "doesn't follow extended resource name standard");
  }
}

void check_amount(const Spot& amount) {
  const std::string_view name = amount.name();
  amount.not_negative();
  if ((is_device_resource(name) || is_among(name, kCountedObjects)) && amount.amount().milli_value() % 1000 != 0)
    amount.invalid("must be an integer");
}

void check_overhead(const Spot& overhead) {
  check_requests_and_limits(overhead, overhead.told_at(overhead["limits"]), false);
}

void warn_of_fractional_bytes(const Spot& amount) {
  if (!amount) return;
  if (const Quantity bytes = amount.amount(); bytes != Quantity::units(bytes.value()))
    amount.warn("fractional byte value " + in_quotes(amount.text()) + " is invalid, must be an integer");
}

void check_pod_resources(const Spot& spec) {
  const Texts claims = check_declared_claims(spec["resourceClaims"]);
  for (const char* list : kContainerLists)
    for (const Spot& container : spec[list]) {
      const Spot resources = container["resources"];
      if (resources.empty()) continue;
      check_requests_and_limits(resources, resources["limits"], false);
      check_used_claims(resources["claims"], claims);
      warn_of_fractions(resources["limits"]);
      warn_of_fractions(resources["requests"]);
    }
  if (const Spot resources = spec["resources"]) {
    check_shared_resources(resources, spec);
    check_used_claims(resources["claims"], claims);
  }
  if (const Spot overhead = spec["overhead"]) {
    check_overhead(overhead);
    warn_of_fractions(overhead);
  }
}

}  // namespace skerry::api
