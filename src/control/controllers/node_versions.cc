#include "control/controllers/node_versions.h"

#include "lib/base/log.h"
#include "lib/base/version_skew.h"

namespace skerry::controllers {
namespace {

// Without parsing: it is asked at each heartbeat. Empty for a kubelet.
std::string skerry_of(const api::ObjectPtr& node) {
  constexpr std::string_view kBefore = R"("containerRuntimeVersion":"skerry://)";
  if (!node) return "";
  const Bytes bytes = node->bytes();
  const std::string_view text = *bytes;
  const size_t at = text.find(kBefore);
  const std::string_view rest = at == text.npos ? "" : text.substr(at + kBefore.size(), 32);
  return std::string(rest.substr(0, rest.find('"')));
}

}  // namespace

NodeVersions::NodeVersions(Context& context, std::string own)
    : Part(context, "node-versions"), own_(std::move(own)), events_(context.client, context.executor, "skerry") {
  cache(api::kNodes).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (const std::string now = skerry_of(after); now != skerry_of(before) && are_too_far_apart(now, own_))
      queue_.enqueue(after->key());
  });
}

void NodeVersions::stop() {
  Part::stop();
  events_.stop();
}

Result<Outcome> NodeVersions::reconcile(const Key& name) {
  const api::ObjectPtr node = cache(api::kNodes).get(name);
  const std::string version = skerry_of(node);
  if (!are_too_far_apart(version, own_)) return Outcome{};
  const std::string message = "node " + name + " runs Skerry " + version + ", the server " + own_ +
                              ": more than one minor version apart is not supported. Upgrade the " +
                              (is_later_version(version, own_) ? "servers" : "node");
  LOG_WARN("controllers", message);
  events_.record(client::reference_to(api::kNodes, "Node", *node), "Warning", "VersionSkew", message);
  return Outcome{std::chrono::minutes(50)};  // events live for an hour
}

}  // namespace skerry::controllers
