// MeshFeed: how the mesh's state gets from the enforcer to the proxy, and how the enforcer learns that it has arrived.
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace skerry::policy {

class MeshFeed {
 public:
  struct Snapshot {
    bool is_expected = false;            // The cluster has a mesh.
    std::string state{};                 // MeshState::json(); empty without a mesh, and until the first plan
    uint64_t version = 0;                // It grows with each pod that is added.
    std::set<std::string> namespaces{};  // those of the state
  };

  virtual ~MeshFeed() = default;
  virtual Snapshot mesh() const = 0;
  // Sets the one handler, before the node starts. The handler must only note the change.
  virtual void on_mesh_change(std::function<void()> handler) = 0;
  // The proxy has it. Until then, a namespace's connections are not redirected, and new pods whose traffic the proxy
  // filters do not start.
  virtual void note_mesh_applied(const Snapshot& snapshot) = 0;
  // Why the proxy cannot carry the mesh's connections; empty if it can.
  virtual void set_mesh_fault(std::string fault) = 0;
};

}  // namespace skerry::policy
