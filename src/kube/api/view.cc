#include "kube/api/view.h"

#include "kube/api/metav1.h"

namespace skerry::api {

json::MapView<std::string> annotations_in(const Object& object) {
  return metav1::PartialObjectMetadata(object).metadata().annotations();
}

json::ListView<std::string> finalizers_in(const Object& object) {
  return metav1::PartialObjectMetadata(object).metadata().finalizers();
}

}  // namespace skerry::api
