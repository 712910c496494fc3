#include "delivery/fleet/hub/command_routes.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/site_tokens.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMaxCommandBytes = 64 << 10;

using CommandSlot = client::AddOnSlot<client::AddOnContext>;
using CommandHandler = Result<Json> (*)(const client::RouteCall&, const Json& body, client::AddOnContext&);

class CommandFeature final : public HubFeature {
 public:
  CommandFeature(client::AddOnContext& context, std::shared_ptr<CommandSlot> slot)
      : context_(context), slot_(std::move(slot)) {}
  void start() override { slot_->set(context_); }
  void stop() override { slot_->clear(); }

 private:
  client::AddOnContext& context_;
  const std::shared_ptr<CommandSlot> slot_;
};

Result<Json> handle_token_command(const client::RouteCall& call, const Json& body, client::AddOnContext& context) {
  const std::string action = json::str(body, "action");
  api::Request access;
  access.verb = action == "list" ? api::Verb::kList : action == "delete" ? api::Verb::kDelete : api::Verb::kCreate;
  access.gvr = sites_gvr();
  access.subresource = "tokens";
  TRY(call.authorize(access));
  Json answer =
      TRY(answer_token_request(body, context.client, context.server_dir, context.clock.now(), context.random));
  if (action == "create") LOG_INFO("hub", call.user.name << " created a token for " << json::str(body, "site"));
  if (action == "delete") LOG_INFO("hub", call.user.name << " deleted the token " << json::str(body, "id"));
  return answer;
}

Result<Json> handle_rollout_command(const client::RouteCall& call, const Json& body, client::AddOnContext& context) {
  const bool is_for_site = body.contains("site");
  api::Request access;
  access.verb = api::Verb::kUpdate;
  access.gvr = is_for_site ? sites_gvr() : fleets_gvr();
  access.name = is_for_site ? json::str(body, "site") : kFleetName;
  access.subresource = "rollout";
  if (!is_dns_label(access.name)) return Error(Reason::kBadRequest, "site must be the name of a site");
  TRY(call.authorize(access));
  const Json& spec = json::find(body, "spec");
  if (!only_controls_rollout(spec)) return Error(Reason::kBadRequest, "spec may have only paused, abort and attempt");
  TRY(context.client.patch(access.gvr, "", access.name, api::PatchType::kMerge, json::object_of("spec", spec)));
  LOG_INFO("hub", call.user.name << " set " << json::dump(spec) << " on " << access.gvr.resource << "/" << access.name);
  return json::object_of();
}

client::ApiRoute command_route(const char* path, CommandHandler handler, const std::shared_ptr<CommandSlot>& slot) {
  const auto serve = [=](const client::RouteCall& call) -> Status {
    if (call.request.path != path) return Error(Reason::kNotFound, "there is no path " + call.request.path);
    if (call.request.method != "POST") return Error(Reason::kMethodNotAllowed, "use POST");
    if (call.request.body.size() > kMaxCommandBytes)
      return Error(Reason::kRequestEntityTooLarge, "the request is larger than 64 KiB");
    const Json body = TRY(json::parse_json(call.request.body));
    const Json answer = TRY(slot->call([&](client::AddOnContext& context) { return handler(call, body, context); }));
    call.writer.send(200, "application/json", json::dump(answer));
    return {};
  };
  return {.path = path, .on_leader = true, .serve = serve};
}

}  // namespace

bool only_controls_rollout(const Json& spec) {
  return spec.is_object() && spec.size() == spec.count("paused") + spec.count("abort") + spec.count("attempt");
}

MakeHubFeature add_command_routes(std::vector<client::ApiRoute>& routes) {
  const auto slot = std::make_shared<CommandSlot>("the hub");
  routes.push_back(command_route(kHubTokensPath, handle_token_command, slot));
  routes.push_back(command_route(kHubRolloutPath, handle_rollout_command, slot));
  return [slot](client::AddOnContext& context) -> Result<std::unique_ptr<HubFeature>> {
    return std::unique_ptr<HubFeature>(std::make_unique<CommandFeature>(context, slot));
  };
}

}  // namespace skerry::fleet
