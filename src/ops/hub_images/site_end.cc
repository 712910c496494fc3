#include "ops/hub_images/site_end.h"

#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "delivery/fleet/site/site.h"
#include "kube/api/image_pins.h"
#include "kube/api/signature_policies.h"
#include "lib/base/guarded.h"
#include "lib/http/parser.h"
#include "lib/http/socket_stream.h"
#include "lib/oci/repository.h"
#include "lib/os/fd.h"
#include "ops/hub_images/protocol.h"

namespace skerry::hub_images {
namespace {

constexpr size_t kDialThreads = 4, kMostWaitingDials = 64, kRelayBufferBytes = 8 << 20;
constexpr seconds kRelaySetupTimeout{10};

Error hub_unreachable(const std::string& why) {
  Error error(Reason::kServiceUnavailable, why);
  error.code = api::kHubUnreachableStatus;
  return error;
}

// A refusal of the site must not look like a registry's refusal of the pod, which would bar the stored image.
Status check_hub_response(http::ResponseHead& head) {
  if (head.status == 200 || head.status == 206 || head.status == 404) return {};
  return hub_unreachable("the hub answered with the status " + std::to_string(head.status));
}

}  // namespace

class SiteEnd final : public fleet::SiteFeature {
 public:
  SiteEnd(client::AddOnContext& context, fleet::HubLink& link, std::shared_ptr<SiteEndSlot> slot)
      : client_(context.client),
        link_(link),
        slot_(std::move(slot)),
        dials_(kDialThreads, context.clock, "hub-images") {}

  void start() override { slot_->set(*this); }
  void stop() override {
    slot_->clear();
    eventfd_write(stop_.get(), 1);
    dials_.stop();
  }
  void connected(const Json& welcome) override { *token_.lock() = json::str(welcome, kFeatureName); }
  void disconnected() override { token_.lock()->clear(); }

  Status pass_on(const client::RouteCall& call, const std::string& digest) {
    const std::string token = *token_.lock();
    if (token.empty()) {
      TRY(client_.get(api::kConfigMaps, "kube-system", api::kSiteImagesMap));
      return hub_unreachable("this site is not connected to a hub that serves images");
    }
    if (waiting_ >= kMostWaitingDials) return hub_unreachable("too many requests are waiting for the hub");
    os::Fd socket = TRY(connect(call.writer.loop()));
    http::ProxyOptions options = TRY(call.proxy_options());
    options.target = std::string(kBlobsPath) + digest;
    options.upgrades = options.redirects = false;
    options.map_error = [](const Error& error) { return hub_unreachable(error.message); };
    options.filter_head = check_hub_response;
    // A new request, so that the hub gets none of the node's other headers.
    http::Request request;
    request.method = call.request.method == "HEAD" ? "HEAD" : "GET";
    request.headers.set(kSiteHeader, link_.options().name);
    request.headers.set(kTokenHeader, token);
    if (call.request.headers.has("Range")) request.headers.set("Range", std::string(call.request.headers.get("Range")));
    const auto detour = [&](milliseconds) { return http::Detour{.fd = socket.release()}; };
    http::proxy(request, call.writer, {.unix_path = "hub", .detour = detour}, std::move(options));
    return {};
  }

 private:
  // Returns at once, with a socket that leads to the hub as soon as that is reached, and is closed otherwise.
  Result<os::Fd> connect(const std::shared_ptr<http::EventLoop>& loop) {
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
      return errno_error("socketpair", errno);
    ++waiting_;
    dials_.post([this, loop, near = std::make_shared<os::Fd>(ends[1])] {
      Result<http::Transport> dialed = link_.dial(stop_.get());
      --waiting_;
      if (!dialed) return;
      loop->post([loop, near, transport = std::make_shared<http::Transport>(std::move(*dialed))] {
        const auto hub = std::make_shared<http::SocketStream>(loop, kRelayBufferBytes);
        hub->attach(std::move(*transport), "", nullptr);
        http::splice(
            http::SocketStream::over(loop, near->release(), nullptr, "", kRelaySetupTimeout, kRelayBufferBytes), hub);
      });
    });
    return os::Fd(ends[0]);
  }

  client::Client& client_;
  fleet::HubLink& link_;
  const std::shared_ptr<SiteEndSlot> slot_;
  const os::Fd stop_{eventfd(0, EFD_CLOEXEC)};
  Guarded<std::string> token_;
  std::atomic<size_t> waiting_{0};
  Executor dials_;
};

fleet::MakeSiteFeature site_feature(std::shared_ptr<SiteEndSlot> slot) {
  return [slot = std::move(slot)](client::AddOnContext& context,
                                  fleet::HubLink& link) -> std::unique_ptr<fleet::SiteFeature> {
    return std::make_unique<SiteEnd>(context, link, slot);
  };
}

client::ApiRoute site_route(std::shared_ptr<SiteEndSlot> slot, bool has_hub) {
  const auto serve = [slot = std::move(slot), has_hub](const client::RouteCall& call) -> Status {
    if (std::ranges::count(call.user.groups, "system:nodes") == 0 &&
        std::ranges::count(call.user.groups, "system:masters") == 0)
      return Error(Reason::kForbidden, "only nodes may download the hub's images");
    const std::string digest = call.request.path.substr(call.request.path.rfind('/') + 1);
    const bool wants_signatures = digest.ends_with(api::signature_policies::kHubSuffix);
    if (!oci::is_sha256_digest(wants_signatures ? digest.substr(0, digest.rfind('.')) : digest))
      return Error(Reason::kNotFound, "the hub serves images only by digest");
    bool is_site = false;
    Status passed = slot->call([&](SiteEnd& site) {
      is_site = true;
      return site.pass_on(call, digest);
    });
    if (!is_site && has_hub) return hub_unreachable("this site is starting");
    return is_site ? passed : Error(Reason::kNotFound, "this cluster has no hub");
  };
  return {.path = api::kHubImagesPath, .on_leader = true, .serve = serve};
}

}  // namespace skerry::hub_images
