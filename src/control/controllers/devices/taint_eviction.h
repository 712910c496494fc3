// DeviceTaintEviction: deletes the pods of a claim one of whose devices has a NoExecute taint that it does not
// tolerate. By ResourceSlice. One that belongs to a node evicts no pod of another, whichever pool it names.
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class DeviceTaintEviction final : public Part {
 public:
  explicit DeviceTaintEviction(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // False: one of them is not bound yet. `node` may be empty.
  Result<bool> evict_users(const Json& claim, const std::string& node);

  client::EventRecorder events_;
};

}  // namespace skerry::controllers
