// The ConfigMap in kube-system that keeps a hub from giving out secrets after its datastore has lost writes.
#pragma once

namespace skerry::api {

inline constexpr char kRestoredHubMap[] = "skerry-hub-restored";

}  // namespace skerry::api
