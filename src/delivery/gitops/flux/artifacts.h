// Artifacts: from a sourceRef or chartRef to the Sources that have its files.
//
// Every reference is checked here, so that nobody gains rights by one: a tenant's object refers only to its own
// namespace, and a tenant's source is followed only by what is applied as a ServiceAccount of that namespace.
#pragma once

#include "delivery/gitops/translate/dialect.h"
#include "kube/api/ignored_fields.h"

namespace skerry::gitops::flux {

struct Artifact {
  struct Part {
    std::string ns{}, name{};  // of a Source
    bool filter = false;       // .sourceignore applies
    std::string ignore{};
  };
  std::vector<Part> parts{};
  Json copy{};                  // null: it is the first part (delivery/render/flux_artifact.h)
  std::string chart_path{};     // of a chart
  Json chart_options{};         // of a chart, for spec.flux
  std::vector<Json> sources{};  // that the one who asked has to keep
};

class Artifacts {
 public:
  // `user` is the object that is being translated.
  Artifacts(Lookup& lookup, const Json& user, api::IgnoredFields& ignored)
      : lookup_(lookup), user_(user), ignored_(ignored) {}

  Result<Artifact> of_reference(const Json& holder, const Json& reference);
  Result<Artifact> of_source(const Json& source);
  // `spec` is that of a HelmChart, or spec.chart.spec of a HelmRelease.
  Result<Artifact> of_chart(const Json& holder, const api::FieldPlace& spec);

  // Makes an Application of the user follow the artifact. Adds the Sources that it needs to `out`.
  Status attach(const Artifact& artifact, Json& application_spec, std::vector<Json>& out);

 private:
  Result<Json> referred(const Json& holder, const Json& reference);
  Result<Artifact> of_repository(const Json& repository);
  Result<Artifact> of_external(const Json& external);
  Result<Artifact::Part> part_of(const Json& holder, const Json& reference);

  Lookup& lookup_;
  const Json& user_;
  api::IgnoredFields& ignored_;
};

// The Source with that spec, for a source object of Flux.
Json source_for(const Json& repository, const std::string& ns, const std::string& name, Json spec);
// Passes a request to reconcile on to a Source or Application, once. `prefix` says what kind of sync it is.
Status forward_request(Lookup& lookup, Json& generated, const std::string& request, const char* prefix = "");

}  // namespace skerry::gitops::flux
