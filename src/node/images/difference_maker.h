// DifferenceMaker: a server makes differences of layers for its nodes, from what it fetches from their registry.
//
//   POST /v1-skerry/differences  {"image", "layer", "from", "bases", "architecture", "host", "auth"}
//        202: ask again; 200: {"base", "digest", "size"}; anything else: there will be none
//   GET  /v1-skerry/differences/blobs/<digest>  as a registry answers, a megabyte at a time
//
// A node gains nothing by it: only registries that the settings name are asked, and with the node's credentials alone,
// also where the difference is there already. One is made at a time, on a thread of the lowest priority.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/http/server.h"
#include "lib/json/json.h"
#include "node/runtime/pace.h"
#include "node/runtime/pull.h"

namespace skerry::supply {

inline constexpr std::string_view kDifferencesPath = "/v1-skerry/differences";

// Pure. Which of `bases`, indexes of the old image's layers, layer `wanted` of the new one is likely to be a version
// of: that at its place if both have as many, else the nearest in size. `bases` is not empty.
size_t choose_base(const std::vector<runtime::Descriptor>& old_layers, const std::vector<size_t>& bases,
                   const std::vector<runtime::Descriptor>& new_layers, size_t wanted);

class DifferenceMaker {
 public:
  struct Options {
    std::string directory;                // its own
    std::vector<std::string> registries;  // "docker.io", "registry.example:5000"
    std::string registries_file;          // for mirrors and authorities
    runtime::RegistryOptions base{};
    uint64_t cache_bytes = 1 << 30;
  };
  DifferenceMaker(Options options, const Clock& clock);
  ~DifferenceMaker();

  // For a node that has been authenticated. Does not wait for the registry.
  Status serve(const std::string& node, const http::Request& request, http::ResponseWriter& writer);

 private:
  struct Job {
    std::string node;
    std::optional<Result<Json>> outcome{};
    MonoTime ended{};
  };
  Status send_piece(const std::string& digest, const http::Request& request, http::ResponseWriter& writer);
  Result<Json> work(const Json& asked);
  Result<Json> work_at(runtime::RegistryClient& registry, const Json& asked);
  Status fetch_tar(runtime::RegistryClient& registry, const runtime::Descriptor& layer, const std::string& diff_id,
                   const std::string& file);
  std::string cached(std::string_view part_of_name) const;
  void trim_cache();

  const Options options_;
  const std::string work_;  // a folder
  runtime::RegistriesFile registries_;
  runtime::Pace pace_;
  Guarded<std::map<std::string, Job>> jobs_;  // by the digest of the request
  Executor worker_;
};

}  // namespace skerry::supply
