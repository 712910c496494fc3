#include "ops/migrate/assess_ingresses.h"

#include "net/ingress/translate.h"
#include "ops/migrate/packaged.h"

namespace skerry::migrate {

Findings assess_ingresses(const ClusterFacts& cluster) {
  bool complete = cluster.is_complete(api::kIngressClasses) && cluster.is_complete(api::kDeployments);
  const auto find = [&](const api::Gvr& gvr, const std::string& key) {
    complete = complete && cluster.is_complete(gvr);
    return cluster.find(gvr, key);
  };
  const auto keys = [&](const api::Gvr& gvr) {
    complete = complete && cluster.is_complete(gvr);
    std::vector<std::string> all;
    for (const api::ObjectPtr& object : cluster.objects(gvr)) all.push_back(object->key());
    return all;
  };
  ingress::ResolvedReferences references({find, keys});

  std::vector<api::ObjectPtr> classes = cluster.objects(api::kIngressClasses);
  std::erase_if(
      classes, [&](const api::ObjectPtr& one) { return !replacement_of(cluster, api::kIngressClasses, *one).empty(); });
  const std::vector<api::ObjectPtr> ingresses = cluster.objects(api::kIngresses);
  const std::vector<Json> served = ingress::served_ingresses(ingresses, {.classes = ingress::own_classes(classes)});
  const ingress::Translation translation = ingress::translate(served, ingress::grant_hosts(served, {}), references);

  Findings findings;
  if (complete) {
    for (const ingress::Remark& remark : translation.remarks)
      findings.push_back({remark.reason == "NotHonoured" ? Verdict::kDiffers : Verdict::kBlocker, "Ingress",
                          subject_of(api::kIngresses, remark.ingress), remark.message});
  } else {
    for (const api::ObjectPtr& object : ingresses)
      findings.push_back({Verdict::kNotChecked, "Ingress", subject_of(api::kIngresses, object->key()),
                          "Some objects that Ingresses depend on could not be read."});
  }
  return findings;
}

}  // namespace skerry::migrate
