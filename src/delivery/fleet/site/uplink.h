// Uplink: the thread that keeps a site connected to its hub, tells it the news, and fetches what it orders.
#pragma once

#include <functional>
#include <optional>

#include "delivery/fleet/plan/facts.h"
#include "delivery/fleet/site/dialer.h"
#include "delivery/fleet/site/prober.h"
#include "delivery/fleet/site/registration.h"
#include "delivery/fleet/site/shared_bundles.h"
#include "delivery/fleet/site/transfer.h"
#include "delivery/fleet/site/wire.h"
#include "lib/base/backoff.h"
#include "lib/base/guarded.h"
#include "lib/base/strings.h"

namespace skerry::fleet {

class Uplink final : HubLink {
 public:
  // Called on its thread.
  struct Handlers {
    // An order has come: whatever else waits to be taken is withdrawn. Then, once its tree is there, again with that.
    std::function<Status(const Order&, const tree::Tree*)> ordered{};
    std::function<void()> trouble_changed{};
  };
  // It owns the site's features. The site's key, the hub's card and partial downloads are in server/site.
  // On a new leader, it first fills `store` with the bundles of the last one.
  Uplink(client::AddOnContext& context, const SiteOptions& options, tree::Store& store, Handlers handlers);
  ~Uplink() { stop(); }
  void start();
  void stop();

  // Any thread. Each part is sent if the hub does not have it; only the latest waits.
  void tell(std::string report, PlanFacts facts);
  const std::vector<std::unique_ptr<SiteFeature>>& features() const { return features_; }
  struct Trouble {
    std::optional<std::string> link{};  // "": connected; nothing: it has not been tried yet
    std::string fetching{};             // what is wrong at this end
  };
  Trouble trouble() const { return *trouble_.lock(); }

 private:
  struct News {
    std::string report{};
    PlanFacts facts{};
  };
  struct Talk;
  // What features use of the current connection.
  struct Connection {
    HubAddress address{};
    std::string authorities{};
    std::string output{};
  };
  const SiteOptions& options() const override { return options_; }
  void send(FrameType type, std::string_view body) override;
  Result<http::Transport> dial(int stop_fd) override;
  void run();
  milliseconds retry_delay(const Status& ended, Backoff& backoff);
  Wire open_wire(http::Transport transport) const;
  Status fetch_pinned_card(const std::string& pin);
  Status fetch_key_history(const HubAddress& address);
  Result<HubDialer::Connected> connect();
  Status visit();
  Status converse(Talk& talk);
  void take_hub_state(Talk& talk, const Json& state);
  void add_news(Talk& talk);
  Status hear(Talk& talk, const Frame& frame);
  Status fetch(Talk& talk, const Frame& frame);
  void note_link(const std::string& trouble);

  client::Client& client_;
  const SiteOptions& options_;
  const std::string folder_;
  tree::Store& store_;
  Random& random_;
  const std::string run_ = hex_encode(random_.bytes(6));  // for the hub's CloneDetector
  SharedBundles bundles_;
  const Handlers handlers_;
  const os::Fd stop_, wake_;
  Guarded<News> news_;
  Guarded<Trouble> trouble_;
  Guarded<std::optional<Connection>> connection_;
  std::vector<std::unique_ptr<SiteFeature>> features_;

  // The thread's.
  Registration registration_;
  HubDialer dialer_;
  Prober prober_;
  MonoTime fails_over_until_{};  // Another hub is about to take over, so it reconnects without backing off.
  Thread thread_;
};

}  // namespace skerry::fleet
