// What a pull gets from the site's hub, by way of its server (ops/hub_images).
#include "kube/api/image_pins.h"
#include "node/images/pull.h"
#include "node/runtime/registry_client.h"

namespace skerry::supply {
namespace {

constexpr char kServerIsSilent[] = "the server, about the hub's images";
constexpr seconds kServerSilenceHolds{15};

}  // namespace

Result<ApiServer> Supply::api_server() {
  if (options_.server) return ApiServer{options_.server(), memory_.lock()->server_tls};
  if (options_.own_server) return options_.own_server();
  return Error(Reason::kNotFound, "this node has no server");
}

// NotFound unless the hub has the image, or may have it but cannot be reached.
Result<runtime::ImageInfo> Supply::Pull::from_hub(const runtime::PullWays& ways, int parallel_downloads) {
  const Error absent(Reason::kNotFound, "no hub serves this image");
  if (ref.digest.empty()) return absent;
  // A stored image that needed no pull secret may be from the hub, so the registry's refusal must not bar it.
  const std::optional<runtime::ImageInfo> stored = store.find(ref.str());
  const Error unknown =
      stored && stored->owners.contains("") ? Error(Reason::kServiceUnavailable, "the server is unavailable") : absent;
  if (supply.was_answered(kServerIsSilent)) return unknown;
  const Result<ApiServer> server = supply.api_server();
  if (!server) return absent;
  const runtime::RegistryEndpoint endpoint{server->url + api::kHubImagesPath, "all", "", "", {}};
  runtime::RegistryClient hub(endpoint, {}, server->tls, &supply.pace_, urgent, /*proxy=*/"");
  const Result<std::string> found = hub.digest_of(ref.digest);
  if (found && !found->empty()) return runtime::pull_image_from(store, hub, endpoint, ref, ways, parallel_downloads);
  if (!found && found.error().code == api::kHubUnreachableStatus)
    return Error(Reason::kServiceUnavailable, "the hub is unreachable or busy");
  if (!found && found.error().code == 0) supply.note_answered(kServerIsSilent, kServerSilenceHolds);
  return found ? absent : unknown;
}

Result<runtime::ImageInfo> Supply::Pull::from_hub_or_registry(const runtime::RegistryOptions& options,
                                                              const std::vector<runtime::RegistryAuth>& auths,
                                                              const runtime::PullWays& ways) {
  Result<runtime::ImageInfo> served = from_hub(ways, options.parallel_downloads);
  if (served || runtime::waits_for_uplink(served.error())) return served;
  Result<runtime::ImageInfo> pulled = runtime::pull_image(store, options, ref.str(), auths, ways);
  if (pulled || served.error().is(Reason::kNotFound) || runtime::waits_for_uplink(pulled.error())) return pulled;
  // The hub's reason counts, because a site that relies on it has no credentials for the registry.
  served.error().message = "from the hub: " + served.error().message + "; from the registry: " + pulled.error().message;
  return served;
}

}  // namespace skerry::supply
