// Expander: finds everything that a site's applications would fetch, without a cluster.
//
// It does in memory what the site's controllers do: it renders an Application, translates the objects of Flux, Argo CD
// and k3s in the result, fetches the Sources that these make, and repeats that until nothing is new. The site still
// renders and translates everything itself, so a wrong guess here never changes an object.
//
// For one commit, and one thread at a time.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/expansion/trial_renderer.h"

namespace skerry::gitops {

// With the value "site" on an object, the hub neither fetches nor checks what the object refers to.
inline constexpr char kFetchAnnotation[] = "skerry.io/fetch";

// Whether the object is of a kind that makes or configures a Source or an Application.
bool refers_to_files(const Json& object);

// For Expansion::undelivered, after the subject.
std::string describe_left_out(const std::string& placeholder);

// An Application of kube-system with a supplied Source.
struct ExpansionRoot {
  std::string name{};
  Json spec{};
  std::vector<Json> objects{};              // if the hub has rendered it
  std::optional<source::Snapshot> files{};  // otherwise
};

struct Expansion {
  std::vector<Pin> pins{};  // sorted; a root that has files is among them, without an origin
  Facts facts{};

  // Each starts with the object that it is about.
  std::set<std::string> unfetched{};    // The pins are incomplete.
  std::set<std::string> broken{};       // A chart or a root cannot be rendered.
  std::set<std::string> undelivered{};  // A site will refuse it.
  std::set<std::string> notes{};
  std::map<std::string, Json> elsewhere{};  // generated Argo CD Applications for other clusters, with their destination
};

class Expander {
 public:
  // Only the clock of `context` is used.
  Expander(const client::AddOnContext& context, const render::Renderer& renderer, FetchForSites fetch,
           CollectFacts collect)
      : context_(context), fetch_(std::move(fetch)), renderer_(renderer, kinds_, std::move(collect)) {}

  // `api_versions`: those of the site's CRDs. `chart_configs`: the keys of its HelmChartConfigs.
  Expansion expand(const std::vector<ExpansionRoot>& roots, const std::vector<std::string>& api_versions,
                   const std::vector<std::string>& chart_configs = {});

 private:
  const client::AddOnContext& context_;
  const FetchForSites fetch_;
  const DeliveryKinds kinds_;
  TrialRenderer renderer_;
};

}  // namespace skerry::gitops
