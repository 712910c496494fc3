#include "app/config/image_settings.h"

#include "kube/api/quantity.h"
#include "node/images/difference_maker.h"

namespace skerry::app {

runtime::RegistryOptions registry_options(const Options& options) {
  runtime::RegistryOptions registries;
  registries.default_endpoint = !options.flag("disable-default-registry-endpoint");
  for (const std::string& host : options.list("insecure-registry")) registries.plain_http.insert(host);
  return registries;
}

Result<uint64_t> pull_bandwidth(const Options& options) {
  const std::string text = options.text("pull-bandwidth");
  if (text.empty() || text == "0") return uint64_t{0};
  const auto bytes = api::Quantity::parse(text);
  if (!bytes || bytes->value() < 4000)
    return Error(Reason::kBadRequest,
                 "pull-bandwidth must be bytes per second, at least 4k, such as 250k or 2M: " + text);
  return static_cast<uint64_t>(bytes->value());
}

void serve_differences(apiserver::ServerOptions& server, const Options& options, const Layout& layout,
                       const Clock& clock) {
  if (options.list("image-deltas").empty()) return;
  const auto maker = std::make_shared<supply::DifferenceMaker>(
      supply::DifferenceMaker::Options{layout.data_dir + "/image-differences", options.list("image-deltas"),
                                       options.text("private-registry"), registry_options(options)},
      clock);
  server.differences = [maker](const std::string& node, const http::Request& request, http::ResponseWriter& writer) {
    return maker->serve(node, request, writer);
  };
}

}  // namespace skerry::app
