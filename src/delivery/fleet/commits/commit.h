// Commit: one revision of the fleet's repository, with everything that was fetched for it. Thread-safe.
//
// An origin is fetched once, when the first site needs it. The result is stored, so that every site gets the same
// version however late it comes, and a rollback needs no network. A draft keeps all in memory until save().
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include "delivery/fleet/commits/commit_store.h"
#include "delivery/fleet/commits/origins.h"
#include "delivery/fleet/commits/site_servers.h"
#include "delivery/fleet/requirements/image_mirror.h"

namespace skerry::fleet {

class Commit {
 public:
  struct Services {
    CommitStore& store;
    Origins* origins = nullptr;           // null: nothing can be fetched
    ImageMirror* images = nullptr;        // null: images are not pinned
    SiteServers* site_servers = nullptr;  // not null if `origins` is not
  };
  using Snapshots = std::map<std::string, source::Snapshot>;  // by the keys of followed()
  struct Draft {
    std::string revision{}, file{};
    tree::Tree files{};
    std::string previous{};       // the revision from which it takes the exact versions that were fetched before
    Snapshots moved{};            // not empty: it is `previous` again, with only these origins changed
    std::string full_revision{};  // as its Source reports it
  };

  Commit(Services services, Draft draft) : services_(services), about_(std::move(draft)) {}
  static Result<std::shared_ptr<Commit>> open(Services services, const std::string& revision);
  Status save();

  const std::string& revision() const { return about_.revision; }
  const std::string& file() const { return about_.file; }
  const std::string& full_revision() const { return about_.full_revision; }
  const std::string& previous() const { return about_.previous; }  // of a draft
  const tree::Tree& files() const { return about_.files; }
  // A version that fetched nothing has stored it. Its bundles stay as they were, so that sites can roll back to them.
  bool is_legacy() const { return is_legacy_; }

  // Blocks the first time. A failure is kept until retry_failures().
  Result<gitops::FetchResult> fetch(const gitops::FetchRequest& request);
  // The same without the network.
  Result<gitops::FetchResult> find(const gitops::FetchRequest& request);
  bool pins_images() const { return services_.images != nullptr; }
  Result<api::ImagePins> pin_images(const std::set<std::string>& references);
  Result<api::ImagePins> find_images(const std::set<std::string>& references) const;  // without the network
  static Result<api::ImagePins> stored_images(CommitStore& store, const std::string& revision);

  // Blocks. Returns whether any has succeeded.
  bool retry_failures();
  void forget_failures();  // of a draft that nobody reads
  // Changes when an error that one of these functions has returned no longer holds.
  uint64_t corrections() const { return corrections_; }
  void note_correction() { ++corrections_; }
  bool has_failures() const;

  // The branches, tags and archives that a cluster would poll.
  struct Followed {
    gitops::FetchRequest request{};
    source::Snapshot snapshot{};
  };
  std::map<std::string, Followed> followed() const;
  // Whether a change of that one has made this revision. It is not known after a restart.
  bool was_moved(const std::string& key) const { return about_.moved.contains(key); }

  // A sentence for each submodule that it or one of its origins lacks.
  std::set<std::string> missing_submodules() const;
  bool has_incomplete_origins() const { return !incomplete_parts().empty(); }
  // Blocks. Fetches the origins that lack submodules again, and returns those that have gained one.
  Snapshots fetch_missing_submodules() const;

 private:
  struct Part {
    gitops::FetchRequest request{};
    Result<gitops::FetchResult> result = gitops::FetchResult();
    bool is_own = false;
    bool is_fixed = false;  // It is this commit with other submodules, so it is not polled.
  };

  static std::string key_of(const gitops::FetchRequest& request);
  std::optional<Part> known_part(const std::string& key) const;
  Result<Part> load(const std::string& revision, const gitops::FetchRequest& request) const;
  Result<Part> part_with(const gitops::FetchRequest& request, source::Snapshot snapshot, bool is_own = false) const;
  Status store(const Part& part) const;
  Result<Part> download_again(const gitops::FetchRequest& request, const Json& description) const;
  Result<Part> download(const gitops::FetchRequest& request) REQUIRES_LOCK(fetching_);
  std::vector<Part> incomplete_parts() const;
  std::optional<Part> more_complete(const Part& part) const;
  Result<std::optional<Part>> own_part(const gitops::FetchRequest& request) const;
  Result<Part> own_part_for_head(const Part& fetched) const;
  Result<bool> stays_with_sites(const gitops::FetchRequest& request) const;
  Origins::Attempt try_origin(const gitops::FetchRequest& request, const std::string& known, bool is_optional)
      REQUIRES_LOCK(fetching_);
  Result<std::set<std::string>> unpinned(const std::set<std::string>& references) const;
  Result<gitops::FetchResult> resolve(const gitops::FetchRequest& request) REQUIRES_LOCK(fetching_);
  Status resolve_image(const std::string& reference) REQUIRES_LOCK(fetching_);
  Status store_images(const api::ImagePins& pins) const;

  const Services services_;
  const Draft about_;
  bool is_legacy_ = false;
  std::atomic<bool> is_saved_{false};
  std::atomic<uint64_t> corrections_{0};
  Mutex fetching_;                                                  // held across the network, and taken before mutex_
  std::map<std::string, Error> unreachable_ GUARDED_BY(fetching_);  // servers that stay with the sites
  mutable Mutex mutex_;
  std::map<std::string, Part> parts_ GUARDED_BY(mutex_);
  std::set<std::string> missed_ GUARDED_BY(mutex_);  // keys for which an error was returned
  api::ImagePins images_ GUARDED_BY(mutex_);
  std::map<std::string, Status> asked_images_ GUARDED_BY(mutex_);
};

}  // namespace skerry::fleet
