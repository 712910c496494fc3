#include "delivery/fleet/site/link_events.h"

#include <atomic>

#include "kube/client/events.h"

namespace skerry::fleet {
namespace {

class LinkEvents final : public SiteFeature {
 public:
  explicit LinkEvents(client::AddOnContext& context) : events_(context.client, context.executor, kLinkEventSource) {}

  void start() override {}
  void stop() override { events_.stop(); }

  void connected(const Json& /*welcome*/) override {
    if (!is_connected_.exchange(true)) record("Normal", "HubConnected", "The site is connected to its hub.");
  }
  void disconnected() override {
    if (is_connected_.exchange(false)) record("Warning", "HubDisconnected", "The site lost the connection to its hub.");
  }

 private:
  void record(const char* type, const char* reason, const char* message) {
    events_.record({"v1", "Namespace", "kube-system", "kube-system", "", "", ""}, type, reason, message);
  }

  client::EventRecorder events_;
  std::atomic<bool> is_connected_{false};
};

}  // namespace

std::unique_ptr<SiteFeature> make_link_events(client::AddOnContext& context, HubLink& /*link*/) {
  return std::make_unique<LinkEvents>(context);
}

}  // namespace skerry::fleet
