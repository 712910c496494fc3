#include "net/policy/node_mesh.h"

#include <utility>

#include "net/policy/charter.h"
#include "net/proxy/mesh_services.h"

namespace skerry::policy {

NodeMesh::NodeMesh(client::NodeSources& sources, const View& view, std::vector<IpRange> service_ranges,
                   std::vector<IpAddress> dns, std::function<void()> replan)
    : sources_(sources),
      view_(view),
      service_ranges_(std::move(service_ranges)),
      dns_(std::move(dns)),
      replan_(std::move(replan)) {
  sources.source(api::kServices).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const bool has_mesh = view_.has_mesh();
    if (has_mesh && !proxy::changes_mesh_services(before, after)) return;
    services_changed_ = true;
    if (has_mesh) replan_();
  });
}

MeshFeed::Snapshot NodeMesh::mesh() const {
  Snapshot snapshot = progress_.lock()->offered;
  snapshot.is_expected = view_.has_mesh() && !view_.has_charter(kCharterOff);
  return snapshot;
}

void NodeMesh::note_mesh_applied(const Snapshot& snapshot) {
  const bool has_other_namespaces = progress_.with([&](Progress& progress) {
    progress.applied_version = snapshot.version;
    return progress.fault.empty() &&
           std::exchange(progress.applied_namespaces, snapshot.namespaces) != snapshot.namespaces;
  });
  if (has_other_namespaces) replan_();
}

const MeshWiring* NodeMesh::update(const std::vector<PodPlan>& plan, uint64_t version, bool is_resumed) {
  wiring_.state = view_.has_mesh() ? view_.mesh_state(plan) : MeshState();
  const std::set<std::string>& namespaces = wiring_.state.namespaces;
  if (namespaces.empty()) {
    clear();
    return nullptr;
  }
  wiring_.state.service_ranges = service_ranges_;
  if (services_changed_.exchange(false))
    wiring_.services = MeshServices::of(sources_.source(api::kServices).all(), service_ranges_, dns_);
  wiring_.redirected = progress_.with([&](Progress& progress) {
    if (is_resumed) progress.applied_namespaces = namespaces;
    return progress.applied_namespaces;
  });
  offer({.state = json::dump(wiring_.state.json()), .version = version, .namespaces = namespaces});
  return &wiring_;
}

void NodeMesh::clear() {
  wiring_ = {};
  services_changed_ = true;
  progress_.lock()->applied_namespaces.clear();
  offer({});
}

void NodeMesh::offer(Snapshot snapshot) {
  {
    auto progress = progress_.lock();
    if (progress->offered.state == snapshot.state && progress->offered.version == snapshot.version) return;
    progress->offered = std::move(snapshot);
  }
  if (on_change_) on_change_();
}

Status NodeMesh::check_ready_for(const Party& pod, bool is_isolated, uint64_t version) const {
  const bool is_member = view_.is_in_mesh(pod.ns) && joins_mesh(pod, {pod.ns});
  if (!is_member && (!is_isolated || wiring_.state.namespaces.empty())) return {};
  auto progress = progress_.lock();
  const std::string& fault = progress->fault;
  if (progress->applied_version >= version && (!is_member || (fault.empty() && wiring_.redirected.contains(pod.ns))))
    return {};
  return Error(Reason::kServiceUnavailable,
               "the mesh proxy of this node is not ready" + (fault.empty() ? "" : ": " + fault));
}

}  // namespace skerry::policy
