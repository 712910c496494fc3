// Sources: the controller of the kind Source, and where everybody gets a Source's tree. Thread-safe.
//
// A key is "namespace/name". The last tree of each Source is on disk: it is there after a restart, offline, and while
// fetches fail. To have one fetched now, give its annotation kSyncRequested a new value; status.lastHandledSync has
// that value when the attempt is over.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "delivery/gitops/sources/hub_link.h"
#include "delivery/source/source.h"
#include "kube/client/client.h"
#include "lib/base/executor.h"

namespace skerry::render {
struct Remote;
}

namespace skerry::gitops {

api::Gvr sources_gvr();
inline constexpr char kSyncRequested[] = "skerry.io/sync";

// What a translation needs of the Sources. Sources describes each function.
class SourceFiles {
 public:
  virtual ~SourceFiles() = default;
  virtual Result<source::Snapshot> current(const std::string& key) = 0;
  virtual Status supply(const std::string& key, const source::Snapshot& snapshot) = 0;
  virtual void supply_failed(const std::string& key, const Error& why) = 0;
};

class Sources final : public SourceFiles {
 public:
  // Costs nothing before start(). Its roots in `store` begin with "sources/"; it calls collect() after changes.
  Sources(client::Client& client, Executor& executor, tree::Store& store);
  ~Sources() override;  // stop()
  // Before start().
  void use_registries(decltype(source::Limits::registries) registries);
  void start();
  void stop();

  // NotFound while it has no tree. Reads the listing from disk: let go of the tree when the work is done.
  Result<source::Snapshot> current(const std::string& key) override;
  // Called with the key whenever current() has changed, until stop(). Must only note it. May be added at any time.
  void on_change(std::function<void(const std::string& key)> handler);

  // For a Source with `spec.supplied`, which the caller creates, before or after: this is its tree (any tree; it is
  // copied), or why there is no newer one. Nothing is written if nothing is new. Also before start().
  Status supply(const std::string& key, const source::Snapshot& snapshot) override;
  void supply_failed(const std::string& key, const Error& why) override;

  // Another revision (a whole commit id, a branch, a tag, "refs/pull/7/head") from a Source's origin, with its
  // credentials. Blocks. Signatures are not checked, and the Source stays as it is.
  Result<source::Snapshot> fetch_revision(const std::string& key, const std::string& revision);

  // What the files of a Source refer to, under that Source's host rules and limits (remote_origin.h), and cached with
  // it (remote_cache.h). Blocks.
  Result<tree::Tree> fetch_remote(const std::string& key, const render::Remote& remote);

  // Whether the files of a Source are those to which a hub has rolled the site back.
  bool rolls_back(const std::string& key);
  HubLink& hub_link();
  // Whether the files of a Source are those that its spec, and its pin if it has one, ask for.
  bool is_up_to_date(const Json& source);
  // Fails if it needs a cosign signature, and has files that were not verified with its present spec and keys.
  Status check_verified(const Json& source);
  bool has_pin(const Json& source);
  // Fetches an origin that a file names, under the host rules and limits of the namespace `ns`. Blocks.
  Result<source::Fetched> fetch_origin(const std::string& ns, const source::Origin& origin, const source::Memo& memo);

  tree::Store& store();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

Result<source::Secret> read_secret(client::Client& client, const std::string& ns, const std::string& name);
// What the Secrets of a Source in the namespace `own` hold.
Result<source::Secret> credentials_of_source(client::Client& client, const std::string& own, const Json& spec);

}  // namespace skerry::gitops
