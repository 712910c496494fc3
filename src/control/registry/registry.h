// Registry: create, read, update, delete, list and watch for any row of the API, with Kubernetes' semantics.
//
// It takes a request that is authenticated and authorized, decodes and defaults the body, lets admission complete it,
// applies the kind's strategy, validates, asks admission about what has come of it, and commits to the store. All
// objects are in memory, encoded, immutable and shared; reads never touch the disk unless they ask for an older
// revision.
//
// Threads: every function may be called by any thread and blocks for the store's commit and for webhooks. Changes are
// applied to memory by the committing thread in order of their revisions, so memory always equals a prefix of the
// log.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control/registry/decided_write.h"
#include "control/registry/views.h"
#include "control/registry/watch_hub.h"
#include "kube/api/apply/managed_texts.h"
#include "kube/api/catalog.h"
#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "kube/api/parsed_object.h"
#include "kube/api/request.h"
#include "kube/api/resource.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "store/store/store.h"

namespace skerry::registry {

struct ListDelivery;

struct Options {
  std::string service_cidr = "10.43.0.0/16";
  // Cluster IPs that only the Service named may have.
  std::map<std::string, std::string> kept_ips = {{"10.43.0.1", "default/kubernetes"},
                                                 {"10.43.0.10", "kube-system/kube-dns"}};
  int node_port_first = 30000;
  int node_port_last = 32767;
  std::chrono::seconds event_ttl = std::chrono::hours(1);
  HubOptions hub;
  bool keeps_later_fields = false;  // a later version may have written to the store (later_fields.h)
};

// What the pipeline adds to a write: the two moments of admission. Either may refuse, and may be asked several times (a
// patch that is tried again, a name that was taken), on the calling thread. `operation`: kCreate, kUpdate (also for
// patches), kDelete. `old` is null for a creation. For subresources the object is what the subresource takes (a Scale,
// a Binding, an Eviction; the whole object for status).
struct Hooks {
  // Completes what was sent, decoded and defaulted: what is created has no uid yet, nor a name that is generated. Once
  // for each creation. Not asked about deletions.
  std::function<Status(api::Verb operation, Json& object, const Json* old, api::ManagedTexts managed)> mutate;
  // Judges what would be written, complete and valid. Null `object`: a deletion.
  std::function<Status(api::Verb operation, const Json* object, const Json* old, api::ManagedTexts managed)> validate;
  // Asked before an update or a server-side patch creates a missing object; Forbidden stops it. May be empty.
  std::function<Status()> authorize_create;
  // Hears what the client is to be warned of, also where the request is refused; the same again for each attempt.
  std::function<void(const std::vector<std::string>& texts)> warn;
  // The caller has seen to Registry::catch_up() since the request came, and knows what to do if that fails.
  bool caught_up = false;
  // The caller can stream a large list or deletecollection reply (list_snapshot.h). Null: it needs all items at once.
  ListDelivery* delivery = nullptr;
  // The caller can answer later. If a write is put here, the response of execute() means nothing.
  std::optional<DecidedWrite>* decided = nullptr;
};

class Registry {
 public:
  // Loads everything from the store. References outlive the registry; destroy the registry before the store, when no
  // call is running. `store` must not have a listener yet.
  static Result<std::unique_ptr<Registry>> open(store::Store& store, const api::Catalog& catalog, const Clock& clock,
                                                Random& random, Options options = {});
  ~Registry();

  // Any verb but watch, any subresource that is stored state: status, scale, binding, eviction, ephemeralcontainers,
  // finalize, approval. Others (log, exec, token, proxy) and rows that are not stored belong to the caller:
  // MethodNotAllowed. `request.body` is consumed.
  Result<api::Response> execute(const api::ResourcePtr& row, api::Request request, const Hooks& hooks = {});

  // `wake` is called by the committing thread (or this one), must not block and must not call into the stream;
  // typically it posts to the event loop. See WatchStream.
  Result<std::unique_ptr<WatchStream>> watch(const api::ResourcePtr& row, const api::Request& request,
                                             std::function<void()> wake);

  // Where several servers share the store. When it returns, memory and observers know all that was acknowledged before,
  // by any of them. ServiceUnavailable: this one cannot reach the majority, and what it has may be out of date.
  Status catch_up() const;
  // What came of the last try to reach the majority, by one who tries all the time. While that fails all watches end,
  // so that their clients go elsewhere.
  void note_majority(bool reached);
  bool cut_off() const;
  bool leads() const;
  // No change is applied while this is held: for who begins to observe, and reads what there is. He must not write.
  [[nodiscard]] std::unique_lock<Mutex> hold_still();

  // Who asks the webhooks that convert custom kinds. Until then there is nobody. Before anybody asks for such a kind.
  void convert_by(CallWebhook call);
  // A stored object as the API shows it in the form of a row; may wait for a webhook, too.
  Result<api::ObjectPtr> show(const api::Resource& row, api::ObjectPtr stored) const;
  // The same for the first objects of a snapshot's batch; see Views::show_some().
  Result<std::vector<api::ObjectPtr>> show_some(const api::Resource& row, std::span<const api::ObjectPtr> stored,
                                                size_t max_bytes) const;
  // How much memory lists in progress may retain in objects that have since been changed or deleted.
  void limit_retained_bytes(size_t bytes);
  // An object in the form of another row with the same objects. A custom kind's webhook may have to be waited for.
  Result<Json> convert(const Json& object, const api::Resource& from, const api::Resource& to) const;

  // Direct reads for the API server's own use (authorizer, admission, proxies): the stored object, or null.
  // `gvr`: of the row that stores (Resource::stored_as).
  api::ObjectPtr find(const api::Gvr& gvr, std::string_view ns, std::string_view name) const;
  std::vector<api::ObjectPtr> objects(const api::Gvr& gvr, std::string_view ns = "") const;
  // How many objects a collection holds.
  size_t count(const api::Gvr& gvr) const;
  // The last revision applied.
  int64_t revision() const;

  // Called on the committing thread with each change of a collection, in order; must not block nor call back. kFirst:
  // before anyone can read or watch the change, for what must be known by then (caches of the authorizer: a node that
  // sees a pod bound asks for the pod's secrets at once). kAfter: when it is visible. Before serving; never removed.
  // Where this server has missed changes, it is told the differences between then and now, all with one revision.
  // `after` is event.after with the value that its writer had, so that nothing is parsed on that thread.
  using Observer = std::function<void(const Event& event, const api::ParsedObject& after)>;
  enum class Moment { kFirst, kAfter };
  void observe(const api::Gvr& gvr, Moment moment, Observer observer);

  // One listener hears the changes of all collections, like an observer of Moment::kAfter. `user` made the change; it
  // is empty if another server took the request. After a call with null, the former listener is not running.
  using ChangeListener = std::function<void(const std::string& resource, const Event& event, const std::string& user)>;
  void listen_to_changes(ChangeListener listener);
  // By resource, such as "deployments.apps".
  std::map<std::string, std::vector<api::ObjectPtr>> all_objects() const;

  // Writes claims (claims.h) that are missing and gives up those without an object: there are some after an upgrade,
  // and in what was salvaged of a damaged store. For the server that begins to lead; others may write meanwhile.
  Status mend_claims();

  // Housekeeping: deletes expired events, ages the rings and what pages of lists go back to. Call about once a minute,
  // from one thread.
  void tick();

  struct Impl;

 private:
  explicit Registry(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::registry
