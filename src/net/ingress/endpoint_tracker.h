// EndpointTracker: the endpoints of a table's targets, as the `set` message has them (setup_builder.h). After a change
// of an EndpointSlice it reads only the slices of that Service, and returns only the endpoints of its targets.
#pragma once

#include <functional>
#include <set>

#include "kube/client/object_source.h"
#include "lib/base/guarded.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {

class EndpointTracker {
 public:
  using ResolveExternal = std::function<Result<std::vector<Endpoint>>(const Target&)>;
  struct All {
    Json endpoints = Json::object();
    std::map<TargetId, std::string> errors{};  // They depend on Services, never on slices.
  };

  EndpointTracker(const client::ObjectSource& services, const client::ObjectSource& slices)
      : services_(services), slices_(slices) {}

  // Any thread. The second is for a handler of slices, and returns whether there is something for take_changes().
  bool is_backend(const std::string& service) const { return backends_.lock()->slices.contains(service); }
  bool note_slice(const api::ObjectPtr& before, const api::ObjectPtr& after);

  // For one thread at a time. The first is needed whenever the targets or one of their Services have changed. The
  // second refers to those targets, so they must not change in between.
  All resolve_all(const std::vector<Target>& targets, const ResolveExternal& resolve_external);
  Json take_changes();

 private:
  struct Backends {
    std::map<std::string, std::set<std::string>> slices;  // the keys of each Service's
    std::set<std::string> changed;                        // Services
  };
  struct Objects {
    Json service;
    std::vector<Json> slices;
  };

  Objects read(const std::string& service) const;
  static Result<std::vector<Endpoint>> resolve(const Target& target, const Objects& objects,
                                               const ResolveExternal& resolve_external);

  const client::ObjectSource &services_, &slices_;
  Guarded<Backends> backends_;
  const std::vector<Target>* targets_ = nullptr;
  std::map<std::string, std::vector<TargetId>> targets_of_;  // by Service
};

}  // namespace skerry::ingress
