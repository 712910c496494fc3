#include "control/controllers/namespace_controller.h"

#include "control/controllers/object_util.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr auto kLookAgain = milliseconds(1000), kAskAgain = milliseconds(5000);
constexpr seconds kEagerFor{10};
constexpr std::string_view kFinalizer = "kubernetes";

std::string counts(const std::map<std::string, int64_t>& what, const char* middle) {
  std::vector<std::string> parts;
  for (auto& [name, n] : what) parts.push_back(name + middle + std::to_string(n) + " resource instances");
  return join(parts, ", ");
}

bool has_spec_finalizer(const Json& ns) {
  for (auto& f : json::array_or_empty(json::find(ns, {"spec", "finalizers"})))
    if (f == kFinalizer) return true;
  return false;
}

}  // namespace

bool set_deletion_conditions(Json& status, const NamespaceContent& content, const std::string& now) {
  Json& conditions = status["conditions"];
  bool changed = false;
  auto set = [&](const char* type, bool bad, const char* bad_reason, const std::string& bad_message,
                 const char* good_reason, const char* good_message) {
    changed |= set_condition(conditions, type, bad ? "True" : "False", bad ? bad_reason : good_reason,
                             bad ? bad_message : std::string(good_message), now);
  };
  std::vector<std::string> stale;
  for (const auto& version : content.away) stale.push_back(version + ": stale GroupVersion discovery: " + version);
  set("NamespaceDeletionDiscoveryFailure", !stale.empty(), "DiscoveryFailed",
      "Discovery failed for some groups, " + std::to_string(stale.size()) +
          " failing: unable to retrieve the complete list of server APIs: " + join(stale, ", "),
      "ResourcesDiscovered", "All resources successfully discovered");
  set("NamespaceDeletionGroupVersionParsingFailure", false, "", "", "ParsedGroupVersions",
      "All legacy kube types successfully parsed");
  set("NamespaceDeletionContentFailure", !content.failures.empty(), "ContentDeletionFailed",
      "Failed to delete all resource types, " + std::to_string(content.failures.size()) +
          " remaining: " + join(content.failures, ", "),
      "ContentDeleted", "All content successfully deleted, may be waiting on finalization");
  set("NamespaceContentRemaining", !content.remaining.empty(), "SomeResourcesRemain",
      "Some resources are remaining: " + counts(content.remaining, " has "), "ContentRemoved",
      "All content successfully removed");
  set("NamespaceFinalizersRemaining", !content.finalizers.empty(), "SomeFinalizersRemain",
      "Some content in the namespace has finalizers remaining: " + counts(content.finalizers, " in "),
      "ContentHasNoFinalizers", "All content-preserving finalizers finished");
  return changed;
}

NamespaceController::NamespaceController(Context& context, std::function<api::RemoteKinds()> remote_kinds)
    : Part(context, "namespace-controller", 2), remote_kinds_(std::move(remote_kinds)) {
  cache(api::kNamespaces).add_handler([this](auto&, auto& after) {
    if (after && after->meta().deleting) queue_.enqueue(after->meta().name);
  });
  // The last pod of a namespace that goes away: no need to wait until the next look.
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    if (after) return;
    api::ObjectPtr ns = cache(api::kNamespaces).get(before->meta().ns);
    if (ns && ns->meta().deleting) queue_.enqueue(ns->meta().name);
  });
}

Result<Outcome> NamespaceController::reconcile(const Key& name) {
  api::ObjectPtr cached = cache(api::kNamespaces).get(name);
  if (!cached || !cached->meta().deleting) return Outcome{};
  auto live = client().get(api::kNamespaces, "", name);
  if (!live) {
    if (live.error().is(Reason::kNotFound)) return Outcome{};
    return live.error();
  }
  Json ns = (*live)->json();
  if ((*live)->meta().uid != cached->meta().uid || !(*live)->meta().deleting || !has_spec_finalizer(ns))
    return Outcome{};
  if (json::str(ns, {"status", "phase"}) != "Terminating") {
    ns["status"]["phase"] = "Terminating";
    ns = TRY(client().update_status(api::kNamespaces, "", std::move(ns)))->json();
  }

  NamespaceContent content;
  empty_collection(api::kPods, name, content);
  api::RemoteKinds remote = remote_kinds_ ? remote_kinds_() : api::RemoteKinds();
  if (content.empty()) {
    for (auto& row : context_.catalog.collections()) {
      if (!row->namespaced || row->gvr() == api::kPods || !row->allows(api::Verb::kDeleteCollection)) continue;
      empty_collection(row->gvr(), name, content);
    }
    for (const auto& gvr : remote.deletable) empty_collection(gvr, name, content);
  }
  content.away = std::move(remote.away);
  Json status = json::object_or_empty(json::find(ns, "status"));
  if (set_deletion_conditions(status, content, now_text())) {
    ns["status"] = std::move(status);
    ns = TRY(client().update_status(api::kNamespaces, "", std::move(ns)))->json();
  }
  // Each look deletes what remains again, which calls its webhooks.
  const WallTime deleted = parse_rfc3339(json::str(ns, {"metadata", "deletionTimestamp"})).value_or(WallTime());
  if (!content.empty()) return Outcome{clock().now() - deleted < kEagerFor ? kLookAgain : kAskAgain};

  Json rest = Json::array();
  for (auto& f : json::array_or_empty(json::find(ns, {"spec", "finalizers"})))
    if (f != kFinalizer) rest.push_back(f);
  ns["spec"]["finalizers"] = std::move(rest);
  auto finalized = client().update(api::kNamespaces, "", std::move(ns), "finalize");
  if (!finalized && !finalized.error().is(Reason::kNotFound)) return finalized.error();
  LOG_DEBUG("namespace-controller", "namespace " << name << " is empty and finalized");
  return Outcome{};
}

void NamespaceController::empty_collection(const api::Gvr& gvr, const std::string& ns, NamespaceContent& content) {
  auto failed = [&](const Error& e) { content.failures.push_back(gvr.group_resource() + ": " + e.message); };
  auto list = client().list(gvr, ns);
  if (!list) return failed(list.error());
  // An aggregated API server may return a page although no limit was set, even an empty one.
  const auto is_empty = [&] {
    if (list->items.empty() && !list->continue_token.empty()) failed(internal_error("the list is incomplete"));
    return list->items.empty();
  };
  if (is_empty()) return;
  api::Options options;
  options.propagation_policy = "Background";
  Status removed = client().remove_collection(gvr, ns, options);
  if (!removed && (removed.error().is(Reason::kMethodNotAllowed) || removed.error().is(Reason::kNotFound))) {
    removed = Status();  // it has no deletecollection
    for (auto it = list->items.begin(); removed && it != list->items.end(); ++it)
      removed = ignore_not_found(client().remove(gvr, ns, (*it)->meta().name, options));
  }
  if (!removed) failed(removed.error());
  list = client().list(gvr, ns);
  if (!list) return failed(list.error());
  if (is_empty()) return;
  content.remaining[gvr.resource + "." + gvr.group] = static_cast<int64_t>(list->items.size());
  for (auto& object : list->items) {
    if (!object->meta().has_finalizers) continue;
    const Json value = object->json();
    for (auto& f : json::array_or_empty(json::find(value, {"metadata", "finalizers"})))
      if (f.is_string()) ++content.finalizers[f.get<std::string>()];
  }
}

}  // namespace skerry::controllers
