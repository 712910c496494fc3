#include "net/policy/catch_up.h"

#include "kube/api/mesh.h"

namespace skerry::policy {

CatchUp::CatchUp(const View& view, client::Client& uplink, Executor& executor)
    : view_(view), uplink_(uplink), controller_("policy-catch-up", *this, executor) {
  controller_.start();
}

bool CatchUp::is_done(const std::string& uid, const std::string& ns, const std::string& stamp) {
  const std::string digest = view_.policies_for(ns).digest();
  auto questions = questions_.lock();
  if (digest == stamp || questions->try_emplace(uid, Question{ns}).first->second.answer == digest) {
    questions->erase(uid);
    return true;
  }
  controller_.enqueue(uid);
  return false;
}

Result<client::Outcome> CatchUp::reconcile(const client::Key& uid) {
  const std::string ns = questions_.with([&](auto& all) { return all.contains(uid) ? all.at(uid).ns : ""; });
  if (ns.empty()) return client::Outcome{};
  const Result<std::string> digest = servers_digest(ns);  // if it fails, the pod asks again
  if (auto questions = questions_.lock(); digest && questions->contains(uid)) questions->at(uid).answer = *digest;
  return client::Outcome{};
}

Result<std::string> CatchUp::servers_digest(const std::string& ns) {
  api::PoliciesInView view;
  view.own = TRY(uplink_.list(api::kNetworkPolicies, ns)).items;
  for (const api::Gvr* gvr : {&api::kAdminNetworkPolicies, &api::kBaselineNetworkPolicies}) {
    const Result<api::List> list = uplink_.list(*gvr);
    if (list) view.cluster.insert(view.cluster.end(), list->items.begin(), list->items.end());
    else if (!list.error().is(Reason::kNotFound)) return list.error();
  }
  const Result<api::ObjectPtr> mesh = uplink_.get(api::kNetworkIdentities, "", api::mesh::identity_name(ns));
  if (mesh) view.own.push_back(*mesh);
  else if (!mesh.error().is(Reason::kNotFound)) return mesh.error();
  if (!view.cluster.empty()) view.namespace_labels = TRY(uplink_.get(api::kNamespaces, "", ns))->meta().labels;
  return view.digest();
}

}  // namespace skerry::policy
