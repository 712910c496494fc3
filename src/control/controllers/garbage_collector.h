// GarbageCollector: deletes what nobody owns any more, and carries out foreground deletion and orphaning.
//
// Over every stored kind; custom ones as they come and go. Keys are uids. That an owner is gone is always confirmed by
// asking the server, so that a cache that is behind never deletes anything. If its kind is gone too, only an observed
// deletion counts.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "control/controllers/gc_graph.h"
#include "control/controllers/part.h"
#include "lib/base/thread.h"

namespace skerry::controllers {

class GarbageCollector final : public Part {
 public:
  explicit GarbageCollector(Context& context);
  Result<Outcome> reconcile(const Key& uid) override;
  void start() override;
  void stop() override;
  void on_custom_kind(const Key& definition) override;

 private:
  struct Judged {
    std::vector<OwnerState> states;  // in the order of the references
    bool unknown_kind = false;       // some owner's kind is not known (yet); it counts as living
  };

  void on_change(const api::Gvr& gvr, const api::ObjectPtr& before, const api::ObjectPtr& after);
  // Kinds come and go with CustomResourceDefinitions.
  void follow_custom_kinds();
  void forget(const std::vector<api::ObjectPtr>& objects);
  bool awaits_custom_kinds() const;
  std::shared_ptr<client::Cache> custom_cache(const api::Gvr& gvr) const;
  api::ObjectPtr cached(const api::Gvr& gvr, const std::string& key) const;
  void enqueue_all(const std::vector<std::string>& uids);
  bool has_only_living_owners(const api::Gvr& gvr, const api::Object& object);  // as the caches show them
  Result<Judged> look_at_owners(const GcNode& node, bool ask_server);
  Result<OwnerState> owner_state(const GcNode& node, const api::OwnerReference& owner, bool ask_server, bool& unknown);
  Status finish_foreground(const GcNode& node);
  Result<std::vector<GcNode>> uncached_dependents(const GcNode& node);
  Result<Outcome> orphan_dependents(const GcNode& node);
  Status drop_references(const GcNode& node, const std::vector<std::string>& owner_uids);
  Status drop_finalizer(const GcNode& node, std::string_view finalizer);
  Status unblock_owners(const GcNode& node);
  Status remove(const GcNode& node, const api::ObjectPtr& live, bool foreground);

  std::map<api::Gvr, client::Cache*> caches_;  // of built-in kinds; fixed after construction
  client::EventRecorder events_;
  MonoTime started_{};
  mutable Mutex mutex_;  // guards all below
  GcGraph graph_;
  std::map<api::Gvr, std::shared_ptr<client::Cache>> custom_caches_;
  bool stopped_ = false;
};

}  // namespace skerry::controllers
