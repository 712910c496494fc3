// HubFeature: a part of the hub that exchanges frames of its own with sites. It starts and stops with the hub.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/requirements/image_mirror.h"
#include "kube/client/add_on.h"
#include "lib/http/server.h"

namespace skerry::fleet {

// Its Secrets are named SITE.NAME (site_secrets).
inline constexpr char kSiteSecretsNamespace[] = "skerry-site-secrets";

struct Visit;      // door.h
struct Applicant;  // registrar.h

// What the newest commit declares, and the last one whose rollout is complete.
struct DeclaringCommits {
  DeclarationsPtr newest{}, complete{};
  bool is_stopped = false;  // The newest was aborted, or has failed.
};

class HubFeature : public client::AddOn {
 public:
  // The next three run on the thread that serves all sites, with the hub's lock held. They must not block.

  // A site has authenticated, and this connection replaces its previous one. `welcome` is the first frame that it gets.
  virtual void connected(const std::shared_ptr<Visit>& /*visit*/, Json& /*welcome*/) {}
  virtual bool handles(FrameType /*type*/) const { return false; }
  // An error closes the connection. The feature limits the size and rate of its own frames.
  virtual Status receive(const std::shared_ptr<Visit>& /*visit*/, const Frame& /*frame*/) { return {}; }

  // These two also run with the hub's lock held.

  virtual void declared(const DeclaringCommits& /*commits*/) {}
  // For the Fleet's status. It is called every few seconds.
  virtual std::vector<std::string> notes() { return {}; }

  // An unauthenticated request on the sites' port, on a request thread. Returns nothing if the path is not its own.
  virtual std::optional<Status> serve(const http::Request& /*request*/, http::ResponseWriter& /*writer*/) {
    return std::nullopt;
  }

  // The hub has refused a site because it does not know its key. On a request thread.
  virtual void refused(const Applicant& /*site*/, const std::string& /*address*/) {}

  // Not null for the one feature that pins and serves images.
  virtual ImageMirror* image_mirror() { return nullptr; }
};

using MakeHubFeature = std::function<Result<std::unique_ptr<HubFeature>>(client::AddOnContext&)>;

}  // namespace skerry::fleet
