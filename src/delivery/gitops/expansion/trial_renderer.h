// TrialRenderer: renders an Application without its cluster, and keeps only what an expansion needs of the result.
// Sites that have the same inputs share one rendering. For one commit, and one thread at a time.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/inputs.h"
#include "delivery/gitops/expansion/fetch_request.h"
#include "delivery/gitops/expansion/memory_cluster.h"

namespace skerry::gitops {

// What the caller wants to know of all rendered objects, such as their images: pairs of a name and a value.
using Facts = std::set<std::pair<std::string, std::string>>;
using CollectFacts = std::function<void(const Json& object, Facts& facts)>;

struct TrialRendering {
  Status status{};
  bool is_chart = false;
  bool is_certain = true;  // false: it depends on something that only the site has
  bool is_empty = false;
  bool reads_withheld = false;          // withheld_files.h
  std::vector<std::string> left_out{};  // the placeholders of missing submodules that it has reached

  std::vector<Json> objects{};             // those of DeliveryKinds
  std::set<std::string> api_versions{};    // that its CRDs define, as in render::Cluster
  std::set<std::string> administrators{};  // the ServiceAccounts that it binds to cluster-admin
  Facts facts{};
  std::set<tree::Digest> contents{};  // of the media files that were read
  std::vector<std::pair<source::Origin, Result<FetchResult>>> remotes{};
};
using TrialPtr = std::shared_ptr<const TrialRendering>;

// Pictures, videos and the like, which a repository has for its readers.
bool is_media_file(const tree::File& file);

class TrialRenderer {
 public:
  TrialRenderer(const render::Renderer& renderer, const DeliveryKinds& kinds, CollectFacts collect)
      : renderer_(renderer), kinds_(kinds), collect_(std::move(collect)) {}

  struct Job {
    const Json& application;
    const tree::Tree& files;
    MemoryCluster& cluster;
    const std::set<std::string>& api_versions;  // for a second attempt
    std::function<Result<FetchResult>(const source::Origin&)> fetch;
    bool has_site_inputs = false;  // The site adds values that the Application does not name.
  };
  // A chart that has referred to nothing and has had no facts for 32 sites is assumed to be the same for the others.
  TrialPtr render(const Job& job);
  void take(Json object, TrialRendering& into) const;
  // Between expansions, because these compare renderings by their addresses.
  void trim();

 private:
  struct Repeats {
    size_t count = 0;
    bool varies = false;
    TrialPtr last{};
  };

  TrialPtr cached(const Job& job, const Inputs& inputs, bool lacks_inputs,
                  const std::vector<std::string>& api_versions);
  TrialRendering attempt(const Job& job, Inputs inputs, bool lacks_inputs,
                         const std::vector<std::string>& api_versions);
  void define_missing_variables(const tree::Tree& files, render::Recipe& recipe, const render::Cluster& cluster) const;
  Status adapt(const Job& job, render::Rendered& rendered) const;

  const render::Renderer& renderer_;
  const DeliveryKinds& kinds_;
  const CollectFacts collect_;
  std::map<std::string, TrialPtr> renderings_;  // by a digest of files and inputs
  size_t weight_ = 0;
  std::map<std::string, Repeats> charts_;  // by files and path: the sites' renderings that referred to nothing more
  std::set<std::string> counted_;          // those of charts_ that this expansion has counted
};

}  // namespace skerry::gitops
