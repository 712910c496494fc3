#include "ops/migrate/assess_cluster.h"

#include <set>

#include "kube/api/api_service.h"
#include "kube/api/catalog.h"
#include "kube/api/custom_kind.h"
#include "ops/migrate/assess_ingresses.h"
#include "ops/migrate/assess_object.h"
#include "ops/migrate/packaged.h"
#include "ops/migrate/replicated_data.h"

namespace skerry::migrate {
namespace {

void add_custom_kinds(const ClusterFacts& cluster, api::Catalog& catalog, Findings& findings) {
  for (const api::ObjectPtr& crd : cluster.objects(api::kCustomResourceDefinitions)) {
    const Json value = crd->json();
    const auto rows = api::rows_of_definition(crd, 0);
    if (rows &&
        catalog.set_custom(json::str(value, {"spec", "group"}), json::str(value, {"spec", "names", "plural"}), *rows))
      continue;
    findings.push_back(
        {Verdict::kBlocker, "NotServed", subject_of(api::kCustomResourceDefinitions, crd->key()),
         "Skerry cannot serve the CRD: " + (rows ? "a built-in kind has its name" : rows.error().message)});
  }
}

// Discovery may leave out an aggregated API that is down.
void add_unavailable_apis(const ClusterFacts& cluster, Findings& findings) {
  for (const auto& [api_version, error] : cluster.discovery_errors)
    findings.push_back({Verdict::kNotChecked, "Unreadable", api_version, "Discovery failed: " + error});
  for (const api::ObjectPtr& service : cluster.objects(api::kApiServices))
    if (const auto remote = api::remote_api(service->json()); remote && !remote->available)
      findings.push_back({Verdict::kNotChecked, "Unreadable", subject_of(api::kApiServices, service->key()),
                          "The aggregated API is not available."});
}

Finding unknown_resource(const ClusterFacts& cluster, const api::Gvr& gvr) {
  if (cluster.is_complete(api::kCustomResourceDefinitions) && cluster.is_complete(api::kApiServices))
    return {Verdict::kBlocker, "NotServed", gvr.group_resource(),
            "The resource has objects, but Skerry does not serve it in " + gvr.api_version() + "."};
  return {Verdict::kNotChecked, "Unreadable", gvr.group_resource(),
          "The resource's CRD or APIService could not be read."};
}

void assess_collection(const ClusterFacts& cluster, const Collection& collection, const api::Resource& row,
                       const std::set<std::string>& reported, Findings& findings) {
  size_t working = 0;
  for (const auto& [key, object] : collection.objects) {
    const std::string subject = subject_of(collection.gvr, key);
    if (const std::string_view replacement = replacement_of(cluster, collection.gvr, *object); !replacement.empty()) {
      findings.push_back({Verdict::kReplaced, "Packaged", subject, std::string(replacement)});
      continue;
    }
    const Findings own = assess_object(cluster, row, *object);
    findings.insert(findings.end(), own.begin(), own.end());
    if (own.empty() && !reported.contains(subject)) ++working;
  }
  if (working > 0 && collection.error.empty())
    findings.push_back({Verdict::kWorks, "Accepted",
                        row.group_resource() + " (" + std::to_string(working) + " of " +
                            std::to_string(collection.objects.size()) + ")",
                        "Skerry accepts these objects as they are."});
}

}  // namespace

Findings assess_cluster(const ClusterFacts& cluster) {
  if (!cluster.error.empty())
    return {{Verdict::kNotChecked, "Unreadable", "cluster", "The API could not be read: " + cluster.error}};
  Findings findings = assess_ingresses(cluster);
  add_unavailable_apis(cluster, findings);
  api::Catalog catalog;
  add_custom_kinds(cluster, catalog, findings);
  std::set<std::string> reported;
  for (const Finding& finding : findings) reported.insert(finding.subject);

  for (const auto& [name, collection] : cluster.collections) {
    if (!collection.error.empty())
      findings.push_back({Verdict::kNotChecked, "Unreadable", name, "The list failed: " + collection.error});
    if (const api::ResourcePtr row = catalog.find(collection.gvr))
      assess_collection(cluster, collection, *row, reported, findings);
    else if (!collection.objects.empty()) findings.push_back(unknown_resource(cluster, collection.gvr));
  }
  if (const std::string subject = find_replicated_data(cluster); !subject.empty())
    findings.push_back({Verdict::kDiffers, "ManualRollback", subject,
                        "Its operator may record which copy of the data is current. Once Skerry has run, k3s returns "
                        "only through `skerry migrate rollback --force`."});
  return findings;
}

}  // namespace skerry::migrate
