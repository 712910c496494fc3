// Uplink: the thread that keeps a site connected to its hub, tells it the news, and fetches what it orders.
#pragma once

#include <functional>
#include <optional>

#include "delivery/fleet/plan/facts.h"
#include "delivery/fleet/site/transfer.h"
#include "delivery/fleet/site/wire.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

class Uplink {
 public:
  // Called on its thread.
  struct Handlers {
    // An order has come: whatever else waits to be taken is withdrawn. Then, once its tree is there, again with that.
    std::function<Status(const Order&, const tree::Tree*)> ordered{};
    std::function<void()> trouble_changed{};
  };
  // `folder` is for the site's key, what it knows of its hub, and files that have come in part.
  Uplink(const SiteOptions& options, std::string folder, tree::Store& store, Random& random, Handlers handlers);
  ~Uplink() { stop(); }
  void start();
  void stop();

  // Any thread. Each part is sent if the hub does not have it; only the latest waits.
  void tell(std::string report, PlanFacts facts);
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
  void run();
  Result<Json> hub_card(const std::string& pin);
  Status visit();
  Status converse(Talk& talk);
  void add_news(Talk& talk);
  Status hear(Talk& talk, const Frame& frame);
  Status fetch(Talk& talk, const Frame& frame);
  void note_link(const std::string& trouble);

  const SiteOptions& options_;
  const std::string folder_;
  tree::Store& store_;
  Random& random_;
  const Handlers handlers_;
  const os::Fd stop_, wake_;
  Guarded<News> news_;
  Guarded<Trouble> trouble_;
  Thread thread_;
};

}  // namespace skerry::fleet
