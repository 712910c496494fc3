#include "app/commands/hub_keys.h"

#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/hub_client.h"
#include "app/commands/usage.h"
#include "delivery/fleet/hub/key_rotation.h"
#include "kubectl/output/tab_writer.h"

namespace skerry::app {
namespace {

std::string format_key_status(const Json& status) {
  const Json& lacking = json::list_of(status, "lacking");
  const int64_t sites = json::integer(status, "sites");
  const std::string next = json::str(status, "next");
  output::TabWriter out = output::TabWriter::for_tables();
  out.write("Keys in use:\t" + json::str(status, "active") + "\n");
  out.write("New keys:\t" + (next.empty() ? "none" : next) + "\n");
  out.write("Sites:\t" + std::to_string(sites - std::ssize(lacking)) + " of " + std::to_string(sites) + " have the " +
            (next.empty() ? "keys in use" : "new keys") + "\n");
  if (!lacking.empty()) out.write("\nSITE\tREASON\tMESSAGE\n");
  for (const Json& site : lacking)
    out.write(json::str(site, "name") + "\t" + json::str(site, "reason") + "\t" + json::str(site, "message") + "\n");
  return out.flush();
}

Status check_hub_keys(const Options& options) {
  const Args& words = options.rest();
  if (options.flag("force") && words != Args{"retire"})
    return Error(Reason::kBadRequest, "--force applies only to `skerry hub keys retire`");
  const bool is_valid = words.empty() || words == Args{"status"} || words == Args{"rotate"} || words == Args{"retire"};
  return is_valid ? Status() : wrong_arguments("hub keys", words);
}

Status execute_hub_keys(const Options& options) {
  const auto hub = TRY(HubClient::connect_for_changes(options));
  const std::string action = options.rest().empty() ? "status" : options.rest().front();
  Json request;
  if (action != "status") {
    request["action"] = action;
    request["force"] = options.flag("force");
  }
  const Json status = TRY(hub->ask(fleet::kHubKeysPath, request));
  std::string text = format_key_status(status);
  if (options.text("output") == "json") text = json::dump(status) + "\n";
  else if (action == "rotate")
    text = "Sending the new keys " + json::str(status, "next") +
           " to the sites. Save a snapshot now, because earlier ones lack them.\n"
           "When `skerry hub keys status` shows that all sites have them, run `skerry hub keys retire`.\n";
  else if (action == "retire") text = "The old keys are retired.\n" + text;
  std::fputs(text.c_str(), stdout);
  return {};
}

}  // namespace

std::vector<Option> hub_keys_options() {
  std::vector<Option> table = hub_client_options();
  table.push_back(
      {"force", 0, OptionType::kBool, "false", "Fleet", "Retire the old keys even if some sites lack the new ones"});
  table.push_back({"output", 0, OptionType::kString, "text", "Fleet", "Output format of the status", "text|json"});
  return table;
}

int run_hub_keys(const Args& args) {
  return run_hub_client_command({.name = "hub keys",
                                 .table = hub_keys_options(),
                                 .takes_words = true,
                                 .check = check_hub_keys,
                                 .run = execute_hub_keys},
                                args);
}

}  // namespace skerry::app
