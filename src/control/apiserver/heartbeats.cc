#include "control/apiserver/heartbeats.h"

#include <algorithm>

#include "control/apiserver/authentication.h"
#include "control/registry/messages.h"
#include "kube/api/heartbeat.h"
#include "kube/auth/node_authorizer.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {

Status serve_heartbeat(const http::Request& request, http::ResponseWriter& writer, const Asker& asker,
                       Pipeline& pipeline, WallTime now, milliseconds grace) {
  if (is_anonymous(asker.user)) return unauthorized();
  if (request.method != "HEAD") return registry::wrong_method();
  api::Request renewal;
  renewal.name = auth::node_of(asker.user);
  if (renewal.name.empty()) return Error(Reason::kForbidden, "only nodes have heartbeats");
  const auto wanted = parse_int(request.headers.get(api::kBeatHeader));
  const milliseconds every =
      wanted ? std::clamp(milliseconds(*wanted), api::kQuickestBeat, api::kSlowestBeat) : api::beat_within(grace);
  const auto allowed = std::chrono::ceil<seconds>(api::silence_allowed(every, grace));

  renewal.verb = api::Verb::kPatch;
  renewal.patch_type = api::PatchType::kMerge;
  renewal.gvr = api::kLeases;
  renewal.ns = "kube-node-lease";
  renewal.user = asker.user;
  renewal.user_agent = "kubelet";
  renewal.body["metadata"]["annotations"][api::kBeatAnnotation] = std::to_string(every.count());
  renewal.body["spec"]["leaseDurationSeconds"] = allowed.count();
  renewal.body["spec"]["renewTime"] = format_rfc3339(now, 6);
  Warnings warnings;
  (void)TRY(pipeline.handle(std::move(renewal), warnings, nullptr));

  writer.headers() = {{api::kBeatHeader, std::to_string(every.count())},
                      {"Keep-Alive", "timeout=" + std::to_string(allowed.count())}};
  writer.send(204, "", std::string());
  return {};
}

}  // namespace skerry::apiserver
