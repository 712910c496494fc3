// HubLink: what a site and its GitOps controllers tell each other. Thread-safe.
//
// A hub fetches the origins of a site's Sources, and sends their files with the bundle. The site registers them here as
// pins, and a Source that has one does not use the network. A pin belongs to one Source, so a tenant does not get a
// private repository by naming its URL.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/source/source.h"
#include "lib/base/thread.h"

namespace skerry::gitops {

// Identifies the files that an origin asks for. Hubs and sites of different versions must agree on it.
std::string origin_key(const source::Origin& origin);

struct Pin {
  std::string source{};                     // "namespace/name"
  std::string origin{};                     // origin_key() of its spec or of a remote that its files name; may be empty
  std::optional<source::Snapshot> files{};  // none: the hub leaves it to the site
};

// The work that the controllers have not finished in one namespace.
struct Backlog {
  std::set<std::string> applications{};  // that have not read their newest files and values, by name
  std::set<std::string> untranslated{};  // objects of Flux and Argo CD that have not been read, by ObjectId::key()
  std::map<std::string, std::string> refused{};            // those that cannot be translated, with the reason
  std::map<std::string, std::set<std::string>> awaited{};  // Intent::awaited of the other Applications, by name
  bool serves_charts = false;                              // HelmCharts are not left to another controller
};

class HubLink {
 public:
  explicit HubLink(std::function<void()> changed) : changed_(std::move(changed)) {}

  // This server is a site. It has not looked at its bundle while is_loading().
  void expect_pins();
  void end_loading() { is_loading_ = false; }
  bool is_loading() const { return is_loading_; }
  // Some Sources may have the files of a new bundle while its Applications have not all been written.
  void set_installing(bool is_installing) { is_installing_ = is_installing; }
  bool is_installing() const { return is_installing_; }
  // Of two pins for the same Source and origin, the later counts. `has_arrived`: the bundle runs and is healthy.
  void set_pins(const std::vector<Pin>& pins, bool is_rollback, bool has_arrived = false);

  std::optional<source::Snapshot> pinned(const std::string& source, const source::Origin& origin) const;
  // Whether a Source that got its files from the hub, and has no pin now, must not fetch them by itself.
  bool holds_back(const std::string& source, const source::Origin& origin) const;
  bool rolls_back(const std::string& source) const;
  bool is_rollback() const;
  // How far the site had got with the commit to which the hub rolls back. Finished: every Application was healthy.
  enum class Target { kMissed, kTaken, kFinished };
  bool has_missed_target() const { return target_ == Target::kMissed; }
  bool has_finished_target() const { return target_ == Target::kFinished; }
  void set_target(Target target) { target_ = target; }
  // The hub calls its order a rollback. Unlike is_rollback(), that holds on a machine that has had no order before.
  bool is_told_to_return() const { return is_told_to_return_; }
  void set_told_to_return(bool is_told) { is_told_to_return_ = is_told; }

  // The Application controller sets it before anything starts.
  std::function<Result<Backlog>(const std::string& ns)> backlog;

 private:
  using ByOrigin = std::map<std::string, std::optional<source::Snapshot>>;

  const std::function<void()> changed_;
  std::atomic<bool> is_loading_{false}, is_installing_{false}, is_told_to_return_{false};
  std::atomic<Target> target_{Target::kTaken};
  mutable Mutex mutex_;
  std::map<std::string, ByOrigin> pins_ GUARDED_BY(mutex_);
  bool hub_fetches_ GUARDED_BY(mutex_) = false;
  bool is_rollback_ GUARDED_BY(mutex_) = false;
  bool has_arrived_ GUARDED_BY(mutex_) = false;
};

}  // namespace skerry::gitops
