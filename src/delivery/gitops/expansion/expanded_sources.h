// ExpandedSources: the files of the Sources of a MemoryCluster, and the pins that a site needs for them.
#pragma once

#include <map>
#include <string>

#include "delivery/gitops/expansion/expansion.h"

namespace skerry::gitops {

// On a generated object of an expansion: the object of the repository that it stands for, as ObjectId::text().
inline constexpr char kExpandedFrom[] = "skerry.io/expanded-from";
// How a message names an object of an expansion.
std::string expanded_subject(const Json& object);
bool is_left_to_site(const Json& object);

class ExpandedSources final : public SourceFiles {
 public:
  // Failures and notes are added to `out`. `cloned` has the keys of the Sources whose withheld files the site needs,
  // and note_use() adds to it for the next round.
  ExpandedSources(MemoryCluster& cluster, const FetchForSites& fetch, Expansion& out, std::set<std::string>& cloned)
      : cluster_(cluster), fetch_(fetch), out_(out), cloned_(cloned) {}

  // Fetches it the first time. NotFound if the hub does not have its files.
  Result<source::Snapshot> current(const std::string& key) override;
  Status supply(const std::string& key, const source::Snapshot& snapshot) override;
  void supply_failed(const std::string& /*key*/, const Error& /*why*/) override {}

  // A dependency or a base that the files of that Source name.
  Result<FetchResult> fetch_remote(const std::string& key, source::Origin origin);
  // Records what a rendering of `application` has used. Null: the hub has not rendered it.
  void note_use(const Json& application, const TrialRendering* rendering);
  // Also fetches the Sources that no Application follows. `roots`: the supplied Sources whose files the hub sends.
  std::vector<Pin> pins(const std::set<std::string>& roots);

 private:
  struct Entry {
    bool is_resolved = false;
    std::string origin;
    std::optional<source::Snapshot> files;
    std::map<std::string, std::optional<source::Snapshot>> remotes;  // by origin_key()
    std::set<std::string> versions;                                  // for kRemoteVersionsFile
  };

  const Json& source_object(const std::string& key) const;
  Entry& resolve(const std::string& key, bool is_needed);
  Result<FetchResult> fetch(const Json& source, FetchRequest request, bool lacks_credentials);
  std::optional<source::Snapshot> report(const Json& object, const source::Origin& origin,
                                         const Result<FetchResult>& result);
  void note_withheld(const Json& application, const TrialRendering* rendering);
  tree::Tree files_for_site(const Entry& entry, bool keeps_media) const;

  MemoryCluster& cluster_;
  const FetchForSites& fetch_;
  Expansion& out_;
  std::set<std::string>& cloned_;
  std::map<std::string, Entry> entries_;
  std::set<tree::Digest> used_media_;
};

}  // namespace skerry::gitops
