// SiteFeature: a part of a site that exchanges frames of its own with the hub. It starts and stops with the site.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "delivery/fleet/protocol/frames.h"
#include "kube/client/add_on.h"
#include "lib/http/dial.h"

namespace skerry::fleet {

struct SiteOptions;           // site.h
struct InstalledApplication;  // decisions.h

// The site's connection to its hub, as a feature sees it. Thread-safe.
class HubLink {
 public:
  virtual const SiteOptions& options() const = 0;
  // Queues a frame on the current connection. Without a connection, or if that ends first, the frame is dropped.
  virtual void send(FrameType type, std::string_view body) = 0;
  // Opens another TLS connection to the hub that the site is connected to. Blocks until `stop_fd` is readable at most.
  virtual Result<http::Transport> dial(int stop_fd) = 0;

 protected:
  ~HubLink() = default;
};

class SiteFeature : public client::AddOn {
 public:
  // These run on the connection's thread and must not block.

  // A hub that lacks the feature adds nothing to `welcome`, and must not be sent the feature's frames.
  virtual void connected(const Json& /*welcome*/) {}
  virtual void disconnected() {}
  // Gets each frame that is not part of the rollout protocol, also those of other features.
  virtual void receive(const Frame& /*frame*/) {}

  // Adds work that the bundle has caused and that none of its applications shows. It runs on another thread, and may
  // block.
  virtual void add_unfinished(std::vector<InstalledApplication>& /*applications*/) const {}
};

// The link outlives the feature, and may be used from start() on.
using MakeSiteFeature = std::function<std::unique_ptr<SiteFeature>(client::AddOnContext&, HubLink&)>;

}  // namespace skerry::fleet
