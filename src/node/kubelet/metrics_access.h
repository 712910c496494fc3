// MetricsAccess: may the owner of this token use a path of the kubelet API? The server decides, as it does for
// kubelets: a TokenReview identifies the owner, and a SubjectAccessReview checks the right.
//
// Answers are kept for a while. Anybody who reaches the node can show it tokens, so it passes on only some a second.
#pragma once

#include <map>
#include <string>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/base/result.h"

namespace skerry::agent {

class MetricsAccess {
 public:
  MetricsAccess(client::Client& uplink, std::string node, const Clock& clock)
      : uplink_(uplink), node_(std::move(node)), clock_(clock) {}

  // `what`: the subresource of nodes, such as "metrics". Unauthorized, Forbidden; TooManyRequests or the uplink's
  // error where that is not known. Any thread; waits for the server.
  Status check(const std::string& token, const std::string& what, const std::string& verb = "get");

 private:
  Status ask(const std::string& token, const std::string& what, const std::string& verb) const;

  struct Answer {
    Status status;
    MonoTime until;
  };
  struct Known {
    std::map<std::string, Answer> answers{};  // by the hash of verb, `what` and token
    MonoTime second{};                        // in which `asked` questions were passed on
    int asked = 0;
  };
  client::Client& uplink_;
  const std::string node_;
  const Clock& clock_;
  Guarded<Known> known_;
};

}  // namespace skerry::agent
