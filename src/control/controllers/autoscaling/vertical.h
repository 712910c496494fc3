// VerticalAutoscaler: recommends requests for Deployments, StatefulSets and DaemonSets that ask for it, and gives them
// to their running pods where they ask for that (`recommendation.h` decides).
#pragma once

#include <map>
#include <set>
#include <string>

#include "control/controllers/autoscaling/recommendation.h"
#include "control/controllers/part.h"

namespace skerry::controllers {

class VerticalAutoscaler final : public Part {
 public:
  VerticalAutoscaler(Context& context, milliseconds period);
  Result<Outcome> reconcile(const Key& key) override;  // "deployments:namespace/name"

 private:
  struct Watched {
    std::string uid;
    std::map<std::string, UsageHistory> containers;
  };
  using Pods = std::map<std::string, Json>;  // by name
  // Its own, not all that its selector finds.
  Pods running_pods(const api::Object& workload);
  Result<Json> recommend(const Json& workload, const Pods& pods, Watched& watched);
  void resize(const client::ObjectReference& workload, const Pods& pods, const Json& recommended);
  // Resources by whose utilization it is scaled: with requests that follow the use, that would never change.
  std::set<std::string> scaled_by(const client::ObjectReference& workload);

  const milliseconds period_;
  client::EventRecorder events_;
  std::map<Key, Watched> watched_;  // one key is reconciled at a time
};

}  // namespace skerry::controllers
