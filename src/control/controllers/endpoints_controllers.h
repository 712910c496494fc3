// EndpointSliceController and EndpointsController: the ready pods behind each Service, in both forms.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "control/controllers/selectors.h"
#include "control/controllers/slice_pace.h"
#include "kube/api/corev1.h"

namespace skerry::controllers {

// What both have in common: Services, and the pods their selectors match.
class ServicePart : public Part {
 protected:
  ServicePart(Context& context, std::string name);
  // The pods of a Service, decoded.
  std::vector<api::corev1::Pod> pods_of(const api::ObjectPtr& service, const Json& value);

 private:
  // Called before the Service is queued for a change of itself, or of a pod that was one of its endpoints.
  virtual void on_service_change(const Key& /*service*/) {}
  virtual void on_endpoint_change(const Key& /*service*/, const api::Object& /*before*/,
                                  const api::ObjectPtr& /*after*/) {}

  Selectors selectors_;
};

class EndpointSliceController final : public ServicePart {
 public:
  explicit EndpointSliceController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  void on_service_change(const Key& service) override { pace_.note_urgent(service); }
  void on_endpoint_change(const Key& service, const api::Object& before, const api::ObjectPtr& after) override;

  SlicePace pace_;
};

class EndpointsController final : public ServicePart {
 public:
  explicit EndpointsController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;
};

// Mirrors Endpoints that somebody wrote by hand, for a Service without a selector, into EndpointSlices.
class EndpointMirrorController final : public Part {
 public:
  explicit EndpointMirrorController(Context& context);
  Result<Outcome> reconcile(const Key& key) override;
};

}  // namespace skerry::controllers
