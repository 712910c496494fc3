// PodGc: removes pods that nobody else will: on nodes that no longer exist, terminated ones beyond a number, and
// those deleted before they were ever scheduled, or on a node that is out of service.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/part.h"

namespace skerry::controllers {

// An administrator has said by a taint that the machine is off, and it is not ready.
bool is_out_of_service(const api::Object& node);

class PodGc final : public Part {
 public:
  PodGc(Context& context, size_t most_terminated);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Result<Outcome> collect_node(const std::string& node);
  Status collect_terminated();
  // Marks it failed, says why, and removes it at once.
  Status force_delete(const api::ObjectPtr& pod, const std::string& message);

  const size_t most_terminated_;
};

}  // namespace skerry::controllers
