#include "control/controllers/pod_certificates/request_cleaner.h"

#include "control/controllers/object_util.h"
#include "kube/api/pod_certificates.h"

namespace skerry::controllers {

RequestCleaner::RequestCleaner(Context& context) : Part(context, "podcertificaterequest-cleaner") {
  enqueue_all_of(api::pod_certificates::kRequests);
}

Result<Outcome> RequestCleaner::reconcile(const Key& key) {
  const api::ObjectPtr object = cache(api::pod_certificates::kRequests).get(key);
  if (!object || object->meta().deleting) {
    ages_.forget(key);
    return Outcome{};
  }
  const Json request = object->json();
  const seconds age(ages_.now_beside(key, json::str(request, {"metadata", "creationTimestamp"}), clock()) -
                    time_s(request, {"metadata", "creationTimestamp"}).value_or(0));
  if (const seconds left = std::chrono::minutes(30) - age; left > seconds(0)) return Outcome{left};
  api::Options options;
  options.precondition_uid = object->meta().uid;
  TRY(ignore_not_found(
      client().remove(api::pod_certificates::kRequests, object->meta().ns, object->meta().name, options)));
  return Outcome{};
}

}  // namespace skerry::controllers
