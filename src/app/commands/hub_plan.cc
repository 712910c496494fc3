#include "app/commands/hub_plan.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "delivery/fleet/plan/desk.h"
#include "delivery/fleet/plan/report.h"
#include "kube/kubeconfig/client_config.h"
#include "kube/kubeconfig/credentials.h"

namespace skerry::app {
namespace {

Result<kubeconfig::RestConfig> way_to_hub(const Options& options, const kubeconfig::Environment& environment) {
  if (!options.given("kubeconfig") && environment.get("KUBECONFIG").empty())
    if (const auto own = own_server(options, layout_of(options)))
      return kubeconfig::RestConfig{.server = own->server, .tls = own->tls};
  return kubeconfig::ClientConfig({.kubeconfig = options.text("kubeconfig")}, environment).rest_config();
}

Result<Json> ask_for_plan(const Options& options) {
  const auto environment = kubeconfig::Environment::of_process();
  kubeconfig::RestConfig hub = TRY(way_to_hub(options, environment));
  const SystemClock clock;
  const kubeconfig::Access access = TRY(kubeconfig::Credentials(hub, environment, clock).access());
  hub.tls = access.tls;
  Json question;
  question["revision"] = options.rest()[0];
  question["selector"] = options.text("selector");
  question["sites"] = options.list("site");
  http::ClientRequest request;
  request.method = "POST";
  request.url = hub.server + fleet::kPlanPath;
  request.headers = access.headers;
  request.headers.set("Content-Type", "application/json");
  request.body = make_bytes(json::dump(question));
  request.timeout = std::chrono::minutes(15);
  const http::ClientResponse response = TRY(http::Client(kubeconfig::client_options(hub)).send(request));
  if (response.status == 405)
    return Error(Reason::kNotFound, hub.host() + " is not a hub. Pass the hub's kubeconfig with --kubeconfig");
  if (response.status != 200)
    return api::error_from_status(json::parse_json(response.body).value_or(Json()), response.status);
  return json::parse_json(response.body);
}

Status check_hub_plan(const Options& options) {
  return options.rest().size() == 1 ? Status() : wrong_arguments("hub plan", options.rest());
}

Status print_hub_plan(const Options& options) {
  const Json report = TRY(ask_for_plan(options));
  const std::string form = options.text("output");
  const std::string text = form == "json"       ? json::dump(report) + "\n"
                           : form == "markdown" ? fleet::plan_as_markdown(report)
                                                : fleet::plan_as_text(report);
  if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0)
    return internal_error("cannot write to standard output");
  for (const Json& finding : json::list_of(report, "findings"))
    if (json::boolean(finding, "breaks")) return Error(Reason::kInvalid, "this commit would break sites");
  return {};
}

}  // namespace

std::vector<Option> hub_plan_options() {
  std::vector<Option> table{
      {"output", 'o', OptionType::kString, "text", "",
       "Output format of the plan; markdown suits a pull request comment", "text|json|markdown"},
      {"selector", 'l', OptionType::kString, "", "", "Label selector for the sites to check", "SELECTOR"},
      {"site", 0, OptionType::kList, "", "", "Name of a site to check", "NAME"},
      {"kubeconfig", 0, OptionType::kString, "", "",
       "Kubeconfig of the hub (default: KUBECONFIG, then this host's hub, then ~/.kube/config)", "FILE"}};
  for (Option option : all_options()) {
    if (option.letter == 'o' || option.letter == 'l') option.letter = 0;
    table.push_back(option);
  }
  return table;
}

int run_hub_plan(const Args& args) {
  return run_command({.name = "hub plan",
                      .table = hub_plan_options(),
                      .takes_words = true,
                      .forgives_files = true,
                      .check = check_hub_plan,
                      .run = print_hub_plan},
                     args);
}

}  // namespace skerry::app
