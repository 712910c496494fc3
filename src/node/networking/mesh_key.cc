#include "node/networking/mesh_key.h"

#include <utility>

#include "kube/api/mesh.h"
#include "kube/auth/certificates.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/sync/state_keys.h"

namespace skerry::agent {
namespace {

constexpr seconds kPublishMeshKeyAgain{5};

Result<http::ServerTls> create_mesh_key(const std::string& node, const Clock& clock) {
  auth::CertificateSpec spec;
  spec.common_name = "Skerry mesh";
  spec.dns_names = {node};
  spec.server = spec.client = true;
  const auth::KeyPair pair = TRY(TRY(auth::Authority::create("Skerry mesh CA")).issue(spec, clock.now()));
  // Without the CA, which nobody verifies.
  return http::ServerTls{pair.cert_pem.substr(0, pair.cert_pem.rfind("-----BEGIN")), pair.key_pem};
}

}  // namespace

MeshKey::MeshKey(NodeCore& core, client::Client& uplink)
    : core_(core), uplink_(uplink), controller_("mesh-key", *this, core.uplink_work()) {
  core.mirror().source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (is_in_use_ && after && after->meta().name == core_.options().node_name) controller_.enqueue("key");
  });
  controller_.start();
}

void MeshKey::publish(bool is_serving) {
  const bool has_changed = is_serving_.exchange(is_serving) != is_serving;
  if (!is_in_use_.exchange(true) || has_changed) controller_.enqueue("key");
}

Result<http::ServerTls> MeshKey::get() {
  auto key = key_.lock();
  if (!key->cert_pem.empty()) return *key;
  const Json stored = json::parse_json(core_.state().get(state_keys::kMeshKey).value_or("")).value_or(Json());
  http::ServerTls own{json::str(stored, "certificate"), json::str(stored, "key")};
  if (own.cert_pem.empty()) {
    own = TRY(create_mesh_key(core_.options().node_name, core_.clock()));
    core_.state().put(state_keys::kMeshKey, json::dump({{"certificate", own.cert_pem}, {"key", own.key_pem}}));
    core_.state().sync_soon();
  }
  *key = own;
  return own;
}

Result<client::Outcome> MeshKey::reconcile(const client::Key&) {
  const std::string& name = core_.options().node_name;
  const std::string hash = hex_encode(http::authorities_in(TRY(get()).cert_pem).at(0));
  const api::ObjectPtr node = core_.mirror().source(api::kNodes).get(name);
  const Json own = node ? node->json() : Json();
  const Json version = is_serving_ ? Json(core_.options().runtime_version) : Json();
  if (api::mesh::key_of(own) == hash && json::find(own, {"metadata", "annotations", api::mesh::kNodeProxy}) == version)
    return client::Outcome{};
  Json patch;
  patch["metadata"]["annotations"] = {{api::mesh::kNodeKey, hash}, {api::mesh::kNodeProxy, version}};
  const auto patched = uplink_.patch(api::kNodes, "", name, api::PatchType::kMerge, std::move(patch));
  if (!std::exchange(has_failed_, !patched) && !patched)
    LOG_WARN("mesh", "cannot publish this node's key: " << patched.error().message);
  return client::Outcome{patched ? seconds(0) : kPublishMeshKeyAgain};
}

}  // namespace skerry::agent
