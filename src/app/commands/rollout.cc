// `skerry rollout`: follows and steers a Rollout.
#include <cstdio>
#include <thread>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "delivery/rollouts/status.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

// "Paused - CanaryPauseStep (step 2/8, weight 20, 1 of 5 pods updated, 5 available)"
std::string rollout_line(const Json& rollout) {
  const Json& status = json::find(rollout, "status");
  const auto number = [&](const char* field) { return std::to_string(json::integer(status, field)); };
  std::string line =
      json::str(status, "phase") + (status.contains("message") ? " - " : "") + json::str(status, "message") + " (";
  const Json& strategy = rollouts::strategy_of(json::find(rollout, "spec"));
  const auto index = static_cast<size_t>(json::integer(status, "currentStepIndex"));
  if (const size_t steps = json::list_of(strategy, "steps").size();
      index < steps && json::str(status, "phase") != "Degraded")
    line += "step " + std::to_string(index + 1) + "/" + std::to_string(steps) + ", weight " +
            std::to_string(rollouts::stage_at(strategy, index).route.weight) + ", ";
  std::ranges::replace_if(
      line, [](unsigned char c) { return c < ' '; }, ' ');  // tenants write parts of it
  return line + number("updatedReplicas") + " of " + number("replicas") + " pods updated, " +
         number("availableReplicas") + " available)";
}

// All three tell whether the command is done.
Result<bool> show_rollout(const Json& rollout, bool watch, std::string& shown) {
  const Json& status = json::find(rollout, "status");
  if (const std::string line = rollout_line(rollout); std::exchange(shown, line) != line) std::puts(line.c_str());
  std::fflush(stdout);
  if (json::str(status, "phase") == "Degraded")
    return Error(Reason::kInvalid, "the rollout is degraded. Fix the cause, then run `skerry rollout retry`");
  return !watch || json::str(status, "phase") == "Healthy";
}

Result<bool> write_rollout(client::Client& client, const Json& rollout, const char* subresource) {
  const auto written =
      client.update(rollouts::kRollouts, json::str(rollout, {"metadata", "namespace"}), rollout, subresource);
  if (written || written.error().is(Reason::kConflict)) return written.has_value();
  return written.error();
}

Result<bool> steer_rollout(client::Client& client, Json rollout, const std::string& word, bool full) {
  using rollouts::Order;
  const Order order = word == "abort"   ? Order::kAbort
                      : word == "retry" ? Order::kRetry
                      : full            ? Order::kPromoteFully
                                        : Order::kPromote;
  if (word == "promote" && json::boolean(rollout, {"spec", "paused"})) {
    rollout["spec"].erase("paused");
    return TRY(write_rollout(client, rollout, "")) && !full;
  }
  rollout["status"] = TRY(rollouts::status_after(order, rollout));
  return write_rollout(client, rollout, "status");
}

// Has the controller seen all that was asked of it?
bool rollout_is_current(client::Client& client, const Json& rollout) {
  const Json& status = json::find(rollout, "status");
  if (!rollouts::is_observed(rollout)) return false;
  if (api::condition_is_true(rollout, "InvalidSpec")) return true;
  if (status.contains("abortedAt") != json::boolean(status, "abort")) return false;
  const std::string name = json::str(rollout, {"spec", "workloadRef", "name"});
  if (name.empty()) return true;
  const auto workload = client.get(api::kDeployments, json::str(rollout, {"metadata", "namespace"}), name);
  return workload && parse_int(json::str(status, "workloadObservedGeneration")) == (*workload)->meta().generation;
}

Status execute_rollout(const Options& options) {
  const auto& words = options.rest();
  if (words.size() != 2 || std::ranges::count(split("status promote abort retry", ' '), words[0]) == 0)
    return wrong_arguments("rollout", options.rest());
  SystemClock clock;
  client::RemoteClient client(TRY(own_server(options, layout_of(options))), clock);
  const bool shows = words[0] == "status", watch = shows && options.flag("watch");
  const MonoTime end = options.given("timeout") ? clock.mono() + options.duration("timeout")
                       : watch                  ? MonoTime::max()
                                                : clock.mono() + seconds(30);
  for (std::string shown; clock.mono() < end; std::this_thread::sleep_for(milliseconds(200))) {
    const Json rollout = TRY(client.get(rollouts::kRollouts, options.text("namespace"), words[1]))->json();
    if (!rollout_is_current(client, rollout)) continue;
    if (!TRY(shows ? show_rollout(rollout, watch, shown)
                   : steer_rollout(client, rollout, words[0], options.flag("full"))))
      continue;
    if (!shows)
      std::printf("rollout '%s' %s\n", words[1].c_str(),
                  words[0] == "abort"   ? "aborted"
                  : words[0] == "retry" ? "retried"
                                        : "promoted");
    return {};
  }
  return Error(Reason::kTimeout, watch ? "rollout " + words[1] + " did not finish in time. Increase --timeout"
                                       : "no controller has processed rollout " + words[1] +
                                             ". Check that the server does not disable rollouts");
}

}  // namespace

std::vector<Option> rollout_options() {
  std::vector<Option> out = all_options();
  out.push_back({"namespace", 'n', OptionType::kString, "default", "Rollouts", "Namespace of the Rollout", "NAME"});
  out.push_back({"full", 0, OptionType::kBool, "false", "Rollouts",
                 "With promote, skip all remaining steps, pauses and analyses"});
  out.push_back({"watch", 0, OptionType::kBool, "true", "Rollouts",
                 "With status, wait for the result; --watch=false prints the status once"});
  out.push_back({"timeout", 0, OptionType::kString, "", "Rollouts",
                 "Maximum time to wait (default: no limit while watching, otherwise 30s)", "DURATION"});
  return out;
}

int run_rollout(const Args& args) {
  return run_command({.name = "rollout", .table = rollout_options(), .takes_words = true, .run = execute_rollout},
                     args);
}

}  // namespace skerry::app
