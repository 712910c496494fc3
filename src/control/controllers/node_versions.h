// NodeVersions: a node whose Skerry is too far from that of the server that leads gets a Warning event for as long as
// that is so. Nothing is refused it: its pods are better off with a server than without.
#pragma once

#include <string>

#include "control/controllers/part.h"

namespace skerry::controllers {

class NodeVersions final : public Part {
 public:
  NodeVersions(Context& context, std::string own);
  void stop() override;
  Result<Outcome> reconcile(const Key& name) override;

 private:
  const std::string own_;
  client::EventRecorder events_;
};

}  // namespace skerry::controllers
