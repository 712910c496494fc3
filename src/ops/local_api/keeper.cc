#include "ops/local_api/keeper.h"

#include <algorithm>
#include <map>
#include <set>

#include "kube/api/on_site.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/strings.h"
#include "ops/local_api/merge.h"
#include "ops/local_api/rights.h"
#include "ops/local_api/workloads.h"

namespace skerry::onsite {
namespace {

namespace names = api::on_site;

constexpr milliseconds kBookGathers{300};
constexpr int64_t kControllersHaveSeenS = 2;
constexpr size_t kRevisionsTold = 4, kMostBytesPacked = 400 << 10;

Json without_status(const api::Object& object) {
  Json value = object.json();
  value.erase("status");
  Json& metadata = value["metadata"];
  metadata.erase("resourceVersion");
  if (json::str(value, "kind") != "ReplicaSet") return value;
  // A roll-out changes these at each step.
  metadata.erase("generation");
  value["spec"].erase("replicas");
  if (metadata.contains("annotations"))
    for (const char* key : {"deployment.kubernetes.io/desired-replicas", "deployment.kubernetes.io/max-replicas"})
      metadata["annotations"].erase(key);
  return value;
}

bool is_rolled_out(const Json& workload) {
  const Json& status = json::find(workload, "status");
  const auto count = [&](const char* key) { return json::integer(status, key); };
  if (count("observedGeneration") < json::integer(workload, {"metadata", "generation"})) return false;
  if (const int64_t nodes = count("desiredNumberScheduled"); json::str(workload, "kind") == "DaemonSet")
    return count("updatedNumberScheduled") >= nodes && count("numberAvailable") >= nodes;
  const int64_t wanted = json::integer(workload, {"spec", "replicas"});
  return count("replicas") == wanted && count("updatedReplicas") == wanted && count("availableReplicas") == wanted;
}

class Keeper final : public client::AddOn, client::Reconciler {
 public:
  explicit Keeper(client::AddOnContext& context)
      : context_(context),
        events_(context.client, context.executor, "on-site"),
        queue_("on-site", *this, context.executor, 2) {
    cache(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if ((before && wants_book(*before)) != (after && wants_book(*after)))
        queue_.enqueue((after ? after : before)->meta().name);
    });
    cache(api::kPods).add_index("node", [](const api::Object& pod) { return Path{api::node_of_pod(pod)}; });
    cache(api::kPods).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      const std::string was = before ? api::node_of_pod(*before) : "", is = after ? api::node_of_pod(*after) : "";
      if (was != is) queue_.enqueue_after(is.empty() ? was : is, kBookGathers);
    });
    cache(api::kConfigMaps).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      const api::Meta& meta = (after ? after : before)->meta();
      if (meta.ns == names::kBookNamespace && meta.name.starts_with(names::kBookPrefix))
        queue_.enqueue(meta.name.substr(names::kBookPrefix.size()));
      if (meta.ns == "kube-system" && meta.name == "extension-apiserver-authentication") concern("");  // authorities
    });
    for (const api::Gvr* gvr : {&api::kRoles, &api::kRoleBindings, &api::kClusterRoles, &api::kClusterRoleBindings})
      cache(*gvr).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        concern((after ? after : before)->meta().ns);
      });
    for (const api::Gvr* gvr :
         {&api::kDeployments, &api::kDaemonSets, &api::kStatefulSets, &api::kReplicaSets, &api::kControllerRevisions})
      cache(*gvr).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        const api::Meta& meta = (after ? after : before)->meta();
        if (before && after && meta.generation > 0 && meta.generation == before->meta().generation) return;
        concern(meta.uid);
        if (meta.controller() != nullptr) concern(meta.controller()->uid);
      });
    for (const api::Gvr* gvr : {&api::kReplicaSets, &api::kControllerRevisions})
      cache(*gvr).add_index("owner", [](const api::Object& object) {
        return object.meta().controller() != nullptr ? Path{object.meta().ns + object.meta().controller()->uid}
                                                     : Path();
      });
  }

  void start() override { queue_.start(); }
  void stop() override {
    queue_.stop();
    events_.stop();
  }

 private:
  client::Cache& cache(const api::Gvr& gvr) { return context_.caches.of(gvr); }

  // `what`: a namespace, or the uid of a workload; empty: all.
  void concern(const std::string& what) {
    std::lock_guard l(mutex_);
    for (auto& [node, told] : told_)
      if (what.empty() || told.contains(what)) queue_.enqueue_after(node, kBookGathers);
  }

  // Before it is read, so that no change of it goes unnoticed.
  void note_told(const std::string& node, const std::string& what) {
    std::lock_guard l(mutex_);
    told_[node].insert(what);
  }

  void add_grants(const std::string& ns, Json& grants) {
    auto bindings = ns.empty() ? cache(api::kClusterRoleBindings).all() : cache(api::kRoleBindings).in_namespace(ns);
    std::ranges::sort(bindings, {}, [](const api::ObjectPtr& binding) { return binding->meta().name; });
    for (const api::ObjectPtr& object : bindings) {
      const Json binding = object->json();
      if (!names_people(binding)) continue;
      const std::string name = json::str(binding, {"roleRef", "name"});
      const api::ObjectPtr role = json::str(binding, {"roleRef", "kind"}) == "Role"
                                      ? cache(api::kRoles).get(api::make_key(ns, name))
                                      : cache(api::kClusterRoles).get(name);
      if (Json grant = role ? grant_of(binding, role->json()) : Json(); !grant.is_null())
        grants.push_back(std::move(grant));
    }
  }

  // The newest revisions, and those of which the node has pods.
  void add_revisions(const api::Gvr& gvr, const std::string& ns_and_uid, const std::vector<api::ObjectPtr>& pods,
                     size_t newest, Json& objects) {
    std::map<std::pair<int64_t, std::string>, Json, std::greater<>> all;
    for (auto& one : cache(gvr == api::kDeployments ? api::kReplicaSets : api::kControllerRevisions)
                         .by_index("owner", ns_and_uid)) {
      Json revision = without_status(*one);
      all[{revision_number(revision), one->meta().name}].swap(revision);
    }
    size_t place = 0;
    for (auto& entry : all)
      if (place++ < newest || std::ranges::any_of(pods, [&](const api::ObjectPtr& pod) {
            return is_revision_of(entry.second, pod->meta());
          }))
        objects.push_back(std::move(entry.second));
  }

  Result<Json> gather(const std::string& node, const Json& book, const Ledger& ledger, size_t revisions) {
    struct Named {
      api::Gvr gvr;
      std::string ns, name;
    };
    std::map<std::string, Named> workloads;  // by uid
    std::set<std::string> namespaces{""};
    const std::vector<api::ObjectPtr> pods = cache(api::kPods).by_index("node", node);
    for (const api::ObjectPtr& pod : pods) {
      // A node makes mirror pods in any namespace it likes.
      const api::OwnerReference* owner = pod->meta().controller();
      if (owner != nullptr && owner->kind == "Node") continue;
      const std::string& ns = *namespaces.insert(pod->meta().ns).first;
      const api::ObjectPtr set = owner != nullptr && owner->kind == "ReplicaSet"
                                     ? cache(api::kReplicaSets).get(api::make_key(ns, owner->name))
                                     : nullptr;
      if (set) owner = set->meta().uid == owner->uid ? set->meta().controller() : nullptr;
      if (owner != nullptr && is_workload(gvr_of_kind(owner->kind)))
        workloads[owner->uid] = {gvr_of_kind(owner->kind), ns, owner->name};
    }
    // What it knew stays while a change of it is open, though no pod of the API may be left there.
    const Json before = ledger.changes.empty() ? Json() : known_in(book);
    for (const Change& change : ledger.changes)
      for (const Json& object : json::list_of(before, "objects"))
        if (!change.is_closed() && is_workload(change.gvr) && json::str(object, {"metadata", "uid"}) == change.uid) {
          const std::string& ns = *namespaces.insert(json::str(object, {"metadata", "namespace"})).first;
          workloads.try_emplace(change.uid, Named{change.gvr, ns, json::str(object, {"metadata", "name"})});
        }
    Json known;
    known["version"] = 1;
    for (const std::string& ns : namespaces) {
      note_told(node, ns);
      add_grants(ns, known["grants"]);
    }
    for (auto& [uid, named] : workloads) {
      note_told(node, uid);
      // Not from the cache: who reads that a change is merged must find it in the workload.
      const auto object = context_.client.get(named.gvr, named.ns, named.name);
      if (!object && !object.error().is(Reason::kNotFound)) return object.error();
      if (!object || (*object)->meta().uid != uid || revisions == 0) continue;
      known["objects"].push_back(without_status(**object));
      add_revisions(named.gvr, named.ns + uid, pods, revisions, known["objects"]);
    }
    return known;
  }

  // Returns in what time to look again.
  milliseconds follow_merged(Ledger& ledger) {
    milliseconds again{0};
    const int64_t now = std::chrono::duration_cast<seconds>(context_.clock.now().time_since_epoch()).count();
    for (Change& change : ledger.changes) {
      if (change.state != State::kMerged) continue;
      if (change.merged_s == 0) change.merged_s = now;
      const int64_t age = std::abs(now - change.merged_s);
      const api::ObjectPtr workload =
          is_workload(change.gvr) ? cache(change.gvr).get(api::make_key(change.ns, change.name)) : nullptr;
      if (age >= kControllersHaveSeenS && (!workload || is_rolled_out(workload->json()))) change.state = State::kDone;
      else again = seconds(age < 120 ? 1 : 30);
    }
    return again;
  }

  void tell_outcomes(const Ledger& before, const Ledger& after, const std::string& node) {
    for (const Change& change : after.changes) {
      const Change* was = before.find(change);
      if (was == nullptr || change.why == was->why) continue;
      const api::Resource& row = row_of(change.gvr);
      const bool open = change.state <= State::kConflict;
      events_.record({row.api_version(), std::string(row.kind), change.ns, change.name, change.uid, "", ""},
                     open ? "Warning" : "Normal", std::string("OnSite") + (open ? state_name(change.state) : "Merged"),
                     "Change " + std::to_string(change.id) + " on node " + node + " (" + change.why +
                         "): " + change.text().substr(0, 500));
    }
  }

  Result<client::Outcome> reconcile(const client::Key& node) override {
    const api::ObjectPtr machine = cache(api::kNodes).get(node);
    const bool wanted = machine && wants_book(*machine);
    const std::string name = names::book_name(node);
    {
      std::lock_guard l(mutex_);
      if (wanted) told_[node].clear();
      else told_.erase(node);
    }
    if (!is_dns_subdomain(name) ||
        (!wanted && !cache(api::kConfigMaps).get(api::make_key(names::kBookNamespace, name))))
      return client::Outcome{};
    const auto stored = context_.client.get(api::kConfigMaps, names::kBookNamespace, name);
    if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
    const Json old = stored ? (*stored)->json() : Json();
    const Ledger before = Ledger::of(old);
    Ledger ledger = before;
    std::string authorities =
        auth::first_certificate(TRY(auth::read_secret_file(context_.server_dir + "/tls/client-ca.crt")));
    const auth::Lineage lineage = TRY(auth::read_lineages(context_.server_dir + "/tls"))[1];
    for (size_t i = 0; i < lineage.trusted && i < lineage.earlier.size(); ++i)
      authorities += auth::first_certificate(lineage.earlier[i]);
    ledger.take_in(read_changes(json::str(old, {"data", names::kChanges})), json::str(old, {"metadata", "uid"}));
    // What is new is merged at the next turn, when its number is on record.
    const bool done =
        ledger.last_id != before.last_id || !wanted || merge_pending(ledger.changes, node, authorities, context_);
    const milliseconds again = follow_merged(ledger);
    if (!wanted && std::ranges::all_of(ledger.changes, &Change::is_closed)) {
      if (stored) TRY(context_.client.remove(api::kConfigMaps, names::kBookNamespace, name));
      return client::Outcome{};
    }

    Json book = old;
    book["metadata"]["name"] = name;
    ledger.write_to(book);
    for (const size_t revisions : {kRevisionsTold, size_t{1}, size_t{0}}) {
      Json known = TRY(gather(node, old, ledger, revisions));
      known["authorities"] = authorities;
      std::string packed = pack_known(known);
      // A tenant's bindings must not make a book that cannot be written: no right could be taken away any more.
      if (revisions == 0 && packed.size() > kMostBytesPacked) {
        known["grants"] = Json();
        add_grants("", known["grants"]);
        packed = pack_known(known);
      }
      book["binaryData"]["known"] = packed;
      if (packed.size() <= kMostBytesPacked) break;
    }
    if (!stored) TRY(context_.client.create(api::kConfigMaps, names::kBookNamespace, std::move(book)));
    else if (book != old) TRY(context_.client.update(api::kConfigMaps, names::kBookNamespace, std::move(book)));
    tell_outcomes(before, ledger, node);
    return client::Outcome{done ? again : seconds(2)};
  }

  client::AddOnContext& context_;
  client::EventRecorder events_;
  client::Controller queue_;                           // of nodes
  Mutex mutex_;                                        // guards told_
  std::map<std::string, std::set<std::string>> told_;  // by node: namespaces, and uids of workloads
};

}  // namespace

bool wants_book(const api::Object& node) {
  const std::string* label = api::find_label(node.meta().labels, names::kWanted);
  return (label != nullptr && *label == "true") || api::annotations_in(node)[names::kWanted] == "true";
}

Result<std::unique_ptr<client::AddOn>> make_keeper(client::AddOnContext& context) {
  return std::unique_ptr<client::AddOn>(new Keeper(context));
}

}  // namespace skerry::onsite
