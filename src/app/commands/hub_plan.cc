#include "app/commands/hub_plan.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/config/layout_settings.h"
#include "delivery/fleet/plan/desk.h"
#include "delivery/fleet/plan/report.h"
#include "kube/kubeconfig/client_config.h"
#include "kube/kubeconfig/credentials.h"

namespace skerry::app {
namespace {

constexpr const char* kHubPlanUsage =
    "Tells which sites a commit would change, how, and which it would break. Nothing is changed.\n\n"
    "Usage: skerry hub plan COMMIT    a whole commit id, a branch, a tag, refs/pull/7/head; the hub fetches it\n\n"
    "Flags: -o, --output text|json|markdown  markdown is for the comment of a pull request\n"
    "       -l, --selector LABELS            only the sites with these labels\n"
    "       --site NAME                      only this site; may be repeated\n"
    "       --kubeconfig FILE                of the hub. Else $KUBECONFIG, this machine's hub, or ~/.kube/config\n"
    "       --data-dir DIR, --https-listen-port PORT  of this machine's hub, where config.yaml does not say\n\n"
    "The exit code is 1 if something would break, or there is no answer.\n";

std::vector<Option> hub_plan_options() {
  std::vector<Option> table{{"output", 'o', OptionType::kString, "text", "", "", "text|json|markdown"},
                            {"selector", 'l', OptionType::kString, "", "", ""},
                            {"site", 0, OptionType::kList, "", "", ""},
                            {"kubeconfig", 0, OptionType::kString, "", "", "", "FILE"}};
  for (Option option : all_options()) {
    if (option.letter == 'o' || option.letter == 'l') option.letter = 0;
    table.push_back(option);
  }
  return table;
}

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
  if (response.status == 405) return Error(Reason::kNotFound, hub.host() + " is no hub");
  if (response.status != 200)
    return api::error_from_status(json::parse_json(response.body).value_or(Json()), response.status);
  return json::parse_json(response.body);
}

Status check_hub_plan(const Options& options) {
  return options.rest().size() == 1 ? Status()
                                    : Error(Reason::kBadRequest, "one commit, branch or tag, please (see --help)");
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

int run_hub_plan(const Args& args) {
  return run_command({.name = "hub plan",
                      .table = hub_plan_options(),
                      .help = kHubPlanUsage,
                      .takes_words = true,
                      .forgives_files = true,
                      .check = check_hub_plan,
                      .run = print_hub_plan},
                     args);
}

}  // namespace skerry::app
