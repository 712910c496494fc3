// What the API server and the installer of built-in CRDs (app/server/definitions.h) agree on.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/object.h"

namespace skerry::api {

// Its value ends with the generation that the CRD had when Skerry wrote it.
inline constexpr char kBuiltInLabel[] = "skerry.io/built-in";

inline bool is_unchanged_built_in(const Meta& crd) {
  const std::string* mark = find_label(crd.labels, kBuiltInLabel);
  return mark != nullptr && mark->ends_with("." + std::to_string(crd.generation));
}

// Release 7a9bd3d9 lacked these CRDs, so whatever installed them there must still succeed: any client may create or
// apply one in the place of the built-in one.
inline bool yields_to_any_installer(std::string_view crd) {
  return crd == "scaledobjects.keda.sh" || crd == "verticalpodautoscalers.autoscaling.k8s.io" ||
         crd == "servicemonitors.monitoring.coreos.com" || crd == "podmonitors.monitoring.coreos.com";
}

}  // namespace skerry::api
