// Installation: what Argo CD would read from its own namespace for one object: repositories, clusters and projects.
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

inline constexpr char kArgoNamespace[] = "argocd";
inline constexpr char kArgoApiVersion[] = "argoproj.io/v1alpha1";

// Of the generated objects: kube-system, and for a tenant's object its own.
std::string argo_translation_namespace(const Json& object);

class ArgoInstallation {
 public:
  static Result<ArgoInstallation> read(const Json& object, Lookup& lookup);

  // Adds the Source for a repository, and the Secret that it needs, unless `out` has them. Gives its name.
  Result<std::string> add_source(const std::string& url, const std::string& revision, const std::string& chart,
                                 Translation& out) const;
  // Each is {name, server, labels, annotations, local}. `local`: it is this cluster.
  Result<std::vector<Json>> clusters() const;
  // This cluster as its hub names it. Null: the hub has sent no Argo CD objects.
  const Json& site() const { return site_; }
  // Its spec, with `name`. Null for a project `default` that does not exist, which permits everything.
  Result<Json> project(const std::string& name) const;

 private:
  ArgoInstallation(const Json& object, Lookup& lookup);
  Json repository(const std::string& url) const;
  Result<Json> credentials(const std::string& url, const Json& repository) const;

  Lookup& lookup_;
  bool by_tenant_;
  std::string own_namespace_, home_, target_;  // the object's; Argo CD's; that of the generated objects
  std::vector<Json> secrets_;                  // {type, labels, annotations, data}, decoded
  Json site_;
};

}  // namespace skerry::gitops
