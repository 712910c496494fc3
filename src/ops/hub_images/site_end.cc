#include "ops/hub_images/site_end.h"

#include <algorithm>

#include "delivery/fleet/site/hub_proxy.h"
#include "kube/api/image_pins.h"
#include "kube/api/signature_policies.h"
#include "lib/http/parser.h"
#include "lib/oci/repository.h"
#include "ops/hub_images/protocol.h"

namespace skerry::hub_images {
namespace {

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
      : client_(context.client), slot_(std::move(slot)), hub_(link, kTokenHeader, context.clock) {}

  void start() override { slot_->set(*this); }
  void stop() override {
    slot_->clear();
    hub_.stop();
  }
  void connected(const Json& welcome) override { hub_.set_token(json::str(welcome, kFeatureName)); }
  void disconnected() override { hub_.set_token(""); }

  Status pass_on(const client::RouteCall& call, const std::string& digest) {
    if (!hub_.has_token()) {
      TRY(client_.get(api::kConfigMaps, "kube-system", api::kSiteImagesMap));
      return hub_unreachable("this site is not connected to a hub that serves images");
    }
    http::ProxyOptions options = TRY(call.proxy_options());
    options.target = std::string(kBlobsPath) + digest;
    options.map_error = [](const Error& error) { return hub_unreachable(error.message); };
    options.filter_head = check_hub_response;
    http::Request request;
    request.method = call.request.method == "HEAD" ? "HEAD" : "GET";
    if (call.request.headers.has("Range")) request.headers.set("Range", std::string(call.request.headers.get("Range")));
    return hub_.pass_on(std::move(request), call.writer, std::move(options));
  }

 private:
  client::Client& client_;
  const std::shared_ptr<SiteEndSlot> slot_;
  fleet::HubProxy hub_;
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
