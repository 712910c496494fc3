#include "app/commands/hub_machines.h"

#include <cstdio>

#include "app/commands/hub_client.h"
#include "app/commands/usage.h"
#include "delivery/fleet/hub/command_routes.h"
#include "delivery/fleet/hub/registrar.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "ops/enrollment/places.h"
#include "ops/enrollment/routes.h"

namespace skerry::app {
namespace {

std::string format_machines(const Json& machines, bool wide) {
  output::TabWriter out = output::TabWriter::for_tables();
  out.write(std::string("FINGERPRINT\tSTATE\tPLACE\tROLE\tSERIAL\tMAC\tTPM\tSEALED\t") +
            (wide ? "TPM KEY\tHOSTNAME\tADDRESS\tAPPROVED BY\t" : "") + "MESSAGE\n");
  for (const Json& machine : machines) {
    const auto text = [&](const char* key) { return json::str(machine, key, "-"); };
    const std::string macs = join(json::strings(json::find(machine, "macs")), ",");
    const char* tpm = machine.contains("tpmCertified") ? "certified" : machine.contains("tpm") ? "uncertified" : "-";
    std::vector<std::string> cells{text("fingerprint"),
                                   text("state"),
                                   text("site") + (machine.contains("node") ? "/" + text("node") : ""),
                                   text("role"),
                                   text("serial"),
                                   macs.empty() ? "-" : macs,
                                   tpm,
                                   machine.contains("sealed") ? "yes" : "-"};
    if (wide) cells.insert(cells.end(), {text("tpm"), text("hostname"), text("address"), text("approvedBy")});
    cells.push_back(json::str(machine, "message"));
    out.write(escape_for_terminal(join(cells, "\t")) + "\n");
  }
  return out.flush();
}

Status check_hub_machines(const Options& options) {
  const Args& words = options.rest();
  const std::string action = words.empty() ? "list" : words.front();
  const bool approves = action == "approve" || action == "replace";
  if (options.given("role") && !approves)
    return Error(Reason::kBadRequest, "--role applies only to approve and replace");
  const bool takes_one = action == "passphrase" || action == "unlock" || action == "recovery-key";
  const bool fits = approves    ? words.size() == 2 || words.size() == 3
                    : takes_one ? words.size() == 2
                                : words.size() <= 1;
  return fits ? Status() : wrong_arguments("hub machines", words);
}

Result<std::string> output_of_hub_machines(const Options& options, HubClient& hub) {
  const Args& words = options.rest();
  const std::string action = words.empty() ? "list" : words.front(), path = enrollment::kMachinesPath;
  if (action == "ca-hash") return json::str(TRY(hub.ask(path + "?waiting=true")), "caHash") + "\n";
  if (action == "passphrase")
    return json::str(TRY(hub.ask(path, json::object_of("action", action, "site", words[1]))), "passphrase") + "\n";
  if (action == "token") {
    const Json request = json::object_of("action", "create", "site", fleet::SiteToken::kForEnrollment, "ttl",
                                         options.text("ttl"), "uses", options.number("uses"));
    const std::string token = json::str(TRY(hub.ask(fleet::kHubTokensPath, request)), "token");
    return token.substr(token.rfind(':') + 1) + "\n";
  }
  if (action == "list") {
    const Json answer = TRY(hub.ask(path));
    return options.text("output") == "json"
               ? json::dump(answer) + "\n"
               : format_machines(json::list_of(answer, "items"), options.text("output") == "wide");
  }
  const Json machine =
      TRY(hub.ask(path, json::object_of("action", action, "fingerprint", words[1], "place",
                                        words.size() > 2 ? words[2] : "", "role", options.text("role"))));
  if (action == "recovery-key") return json::str(machine, "recoveryKey") + "\n";
  if (action == "unlock")
    return "it gets the recovery key of " + json::str(machine, "site") + "/" + json::str(machine, "node") +
           " when it asks again\n";
  if (machine.contains("site"))
    return "it is the site " + json::str(machine, "site") + " again, and connects within ten minutes\n";
  return "approved as the " + json::str(machine, {"spec", "role"}) + " " +
         enrollment::Place::of_machine(machine).str() + "\n";
}

Status execute_hub_machines(const Options& options) {
  const auto hub = TRY(HubClient::connect_for_changes(options));
  const std::string text = TRY(output_of_hub_machines(options, *hub));
  std::fputs(text.c_str(), stdout);
  return {};
}

}  // namespace

std::vector<Option> hub_machines_options() {
  std::vector<Option> table = hub_client_options();
  for (Option& option : table)
    if (option.letter == 'o') option.letter = 0;
  table.push_back({"output", 'o', OptionType::kString, "text", "Fleet", "Output format of the list", "text|wide|json"});
  table.push_back({"role", 0, OptionType::kString, "", "Fleet",
                   "Role of the approved machine (default: as in Git, or else server)", "server|agent"});
  table.push_back({"ttl", 0, OptionType::kString, "720h", "Tokens",
                   "Lifetime of the new token; 0 means that it never expires", "TIME"});
  table.push_back({"uses", 0, OptionType::kInt, "0", "Tokens",
                   "Number of machines that can enroll with the new token; 0 means no limit"});
  return table;
}

int run_hub_machines(const Args& args) {
  return run_hub_client_command({.name = "hub machines",
                                 .table = hub_machines_options(),
                                 .takes_words = true,
                                 .check = check_hub_machines,
                                 .run = execute_hub_machines},
                                args);
}

}  // namespace skerry::app
