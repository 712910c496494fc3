#include "app/commands/hub_alerts.h"

#include <algorithm>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/hub_client.h"
#include "delivery/alerts/route.h"
#include "kube/api/selector.h"
#include "kube/api/table.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"

namespace skerry::app {
namespace {

void write_alert_row(output::TabWriter& out, const std::vector<std::string>& cells) {
  out.write(escape_for_terminal(join(cells, "\t")) + "\n");
}

std::string age_in_alert_table(const std::string& timestamp, WallTime now) {
  const auto time = parse_rfc3339(timestamp);
  return time ? api::human_duration(std::chrono::floor<seconds>(now - std::min(*time, now))) : "<none>";
}

std::string format_alert_table(Json alerts, WallTime now) {
  if (alerts.empty()) return "No alerts are firing.\n";
  std::stable_sort(alerts.begin(), alerts.end(), [](const Json& a, const Json& b) {
    return std::pair(json::str(a, "severity"), json::str(a, "name")) <
           std::pair(json::str(b, "severity"), json::str(b, "name"));
  });
  output::TabWriter out = output::TabWriter::for_tables();
  write_alert_row(out, {"ALERT", "SEVERITY", "SITE", "AGE", "DESCRIPTION"});
  for (const Json& alert : alerts) {
    const std::string revision = json::str(alert, "revision");
    write_alert_row(out, {json::str(alert, "name"), json::str(alert, "severity"), json::str(alert, "site", "<none>"),
                          age_in_alert_table(json::str(alert, "startsAt"), now),
                          (revision.empty() ? "" : revision + ": ") + json::str(alert, "description")});
  }
  return out.flush();
}

std::string format_receiver_table(const Json& receivers, WallTime now) {
  if (receivers.is_null()) return "The receivers are not shown, because you may not get alertreceivers/state.\n";
  if (receivers.empty()) return "No notifications are sent, because the hub has no AlertReceiver.\n";
  output::TabWriter out = output::TabWriter::for_tables();
  write_alert_row(out, {"RECEIVER", "TYPE", "STATE", "PENDING", "LAST SENT", "MESSAGE"});
  for (const Json& receiver : receivers)
    write_alert_row(out,
                    {json::str(receiver, "name"), json::str(receiver, "type"), json::str(receiver, "state"),
                     std::to_string(json::integer(receiver, "pending")),
                     age_in_alert_table(json::str(receiver, "lastDelivery"), now), json::str(receiver, "message")});
  return out.flush();
}

Status check_hub_alerts(const Options& options) {
  TRY(api::LabelSelector::parse(options.text("selector")));
  return {};
}

Status execute_hub_alerts(const Options& options) {
  const std::string selector = options.text("selector");
  const auto hub = TRY(HubClient::connect(options));
  const Json answer = TRY(hub->ask(std::string(alerts::kAlertsPath) + "?labelSelector=" + url_encode(selector)));
  if (!selector.empty() && TRY(hub->list_sites(selector, 1)).empty())
    std::fprintf(stderr, "Warning: %s\n", no_site_matches(selector).c_str());
  const WallTime now = SystemClock().now();
  const std::string text = options.text("output") == "json"
                               ? json::dump(answer) + "\n"
                               : format_alert_table(json::list_of(answer, "alerts"), now) + "\n" +
                                     format_receiver_table(json::find(answer, "receivers"), now);
  std::fputs(text.c_str(), stdout);
  return {};
}

}  // namespace

std::vector<Option> hub_alerts_options() {
  std::vector<Option> table = hub_client_options();
  for (Option& option : table)
    if (option.letter == 'o' || option.letter == 'l') option.letter = 0;
  table.push_back({"selector", 'l', OptionType::kString, "", "Fleet",
                   "Label selector for the sites whose alerts are listed", "SELECTOR"});
  table.push_back({"output", 'o', OptionType::kString, "text", "Fleet", "Output format of the alerts", "text|json"});
  return table;
}

int run_hub_alerts(const Args& args) {
  return run_hub_client_command(
      {.name = "hub alerts", .table = hub_alerts_options(), .check = check_hub_alerts, .run = execute_hub_alerts},
      args);
}

}  // namespace skerry::app
