// `skerry witness`: the third vote of a cluster of two servers, on any machine (src/store/raft/witness).
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/commands.h"
#include "app/commands/usage.h"
#include "app/config/options.h"
#include "app/node/lifecycle.h"
#include "app/node/memory.h"
#include "kube/lan_discovery/lan.h"
#include "kube/layout/layout.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sandbox.h"
#include "lib/os/signals.h"
#include "lib/os/user_file.h"
#include "store/raft/witness/service.h"

namespace skerry::app {
namespace {

// Made by whoever needs it first.
Result<std::string> witness_token(const std::string& folder) {
  const std::string path = folder + "/token";
  if (!os::exists(path)) {
    TRY(os::make_dirs(folder, 0700));
    const std::string draft = path + "." + std::to_string(::getpid());
    TRY(os::write_file_atomic(draft, hex_encode(SystemRandom().bytes(24)) + "\n", 0600));
    const bool is_mine = ::link(draft.c_str(), path.c_str()) == 0 || errno == EEXIST;
    TRY(is_mine ? os::remove_file(draft) : os::rename_file(draft, path));  // not every file system has links
    TRY(os::sync_directory(folder));
    TRY(os::sync_directory(folder + "/.."));
  }
  std::string token = TRY(os::read_user_secret(path, 4096));
  if (token.size() < 16)
    return Error(Reason::kInvalid,
                 path + " is too short to be a token. Use at least 16 characters, or delete it to generate one");
  return token;
}

Status execute_witness(const Options& options) {
  const bool prints_token = options.rest() == std::vector<std::string>{"token"};
  if (!prints_token && !options.rest().empty()) return wrong_arguments("witness", options.rest());
  const std::string folder = absolute_folder(options.text("data-dir"));
  const std::string token = TRY(witness_token(folder));
  if (prints_token) {
    std::puts(token.c_str());
    return {};
  }
  IpAddress address;
  if (options.given("bind-address")) address = TRY(IpAddress::parse(options.text("bind-address")));
  auto service =
      TRY(raft::witness::Service::listen(folder, token, address, static_cast<uint16_t>(options.number("port"))));
  service.enable_disk_probe();
  os::Broker broker;
  service.delegate_files(broker);
  TRY(broker.start({.capabilities = {CAP_DAC_OVERRIDE}}));
  os::notify_service_manager("READY=1");  // The sandbox has no UNIX sockets.
  TRY(os::enter_sandbox(os::Helper::kWitness));
  std::optional<lan::Responder> responder;
  if (const std::string bound = options.text("bind-address");
      options.flag("lan-discovery") && !bound.starts_with("127.") && bound != "::1")
    responder.emplace(lan::Offer{lan::Role::kWitness, {""}, service.port(), ""});
  // It may end at any moment: what it has answered is on disk.
  for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, [](int) { ::_exit(0); });
  log::write(log::Level::kInfo, "witness", "listening on port " + std::to_string(service.port()));
  // Once for the start, and once for what only the first answers need.
  for (uint64_t rounds = 0;; ++rounds) {
    if (rounds == 0 || rounds == 8) give_back_memory();
    service.serve(milliseconds(-1));
  }
}

}  // namespace

std::vector<Option> witness_options() {
  // Of its own, and no configuration file: the machine may be a node as well, and be one no longer tomorrow.
  std::vector<Option> table = {
      {"data-dir", 'd', OptionType::kString, "/var/lib/skerry-witness", "Witness",
       "Directory for the witness's few kB of state; it must persist, and must never be restored from a backup", "DIR",
       "SKERRY_WITNESS_DIR"},
      {"bind-address", 0, OptionType::kString, "", "Witness", "IP address that the witness listens on (default: all)",
       "ADDRESS", "SKERRY_WITNESS_ADDRESS"},
      {"port", 0, OptionType::kInt, "6445", "Witness", "Port that the witness listens on", "PORT",
       "SKERRY_WITNESS_PORT"},
      {"lan-discovery", 0, OptionType::kBool, "true", "Witness",
       "Answer servers that search the LAN for their witness"}};
  for (const Option& option : connection_options()) table.push_back(option);
  return table;
}

int run_witness(const Args& args) {
  return run_command(
      {.name = "witness", .table = witness_options(), .lists_flags = true, .takes_words = true, .run = execute_witness},
      args);
}

}  // namespace skerry::app
