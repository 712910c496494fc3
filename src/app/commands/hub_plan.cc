#include "app/commands/hub_plan.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/hub_client.h"
#include "app/commands/usage.h"
#include "delivery/fleet/plan/desk.h"
#include "delivery/fleet/plan/report.h"
#include "kube/kubeconfig/environment.h"

namespace skerry::app {
namespace {

Result<Json> ask_for_plan(const Options& options) {
  // Pipelines rely on KUBECONFIG taking precedence over a hub on the same host.
  const bool has_variable = !kubeconfig::Environment::of_process().get("KUBECONFIG").empty();
  const auto hub =
      TRY(has_variable ? HubClient::connect(options, HubAccess::kKubeconfig) : HubClient::connect(options));
  Json question;
  question["revision"] = options.rest()[0];
  question["selector"] = options.text("selector");
  question["sites"] = options.list("site");
  return hub->ask(fleet::kPlanPath, question, std::chrono::minutes(15));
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
      {"site", 0, OptionType::kList, "", "", "Name of a site to check", "NAME"}};
  for (Option option : hub_client_options()) {
    if (option.name == "kubeconfig")
      option.help = "Kubeconfig of the hub (default: KUBECONFIG, then this host's hub, then ~/.kube/config)";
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
