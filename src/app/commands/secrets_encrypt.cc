// `skerry secrets-encrypt`: how Secrets are encrypted on the disk of this machine's server, and with which keys.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/node/sealing.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr std::string_view kWords[] = {"status", "enable", "disable", "prepare", "rotate", "reencrypt", "rotate-keys"};

void print_status(const Json& status) {
  std::printf("Encryption Status: %s\n", json::boolean(status, "enabled") ? "Enabled" : "Disabled");
  const Json& keys = json::list_of(status, "keys");
  if (keys.empty()) return;
  std::printf("Current Rotation Stage: %s\nKeys: %s\n", json::str(status, "stage").c_str(),
              json::str(status, "file").c_str());
  if (const std::string trouble = json::str(status, "trouble"); !trouble.empty())
    std::printf("Not finished: %s\n", trouble.c_str());
  for (const std::string& path : json::strings(json::find(status, "unencrypted")))
    std::printf("May have plaintext, delete it when no longer needed: %s\n", path.c_str());
  std::printf("\n%-6s  %-10s  %s\n", "Active", "Key Type", "Name");
  for (const Json& key : keys)
    std::printf("%-6s  %-10s  %s\n", json::boolean(key, "active") ? " *" : "", json::str(key, "type").c_str(),
                json::str(key, "name").c_str());
}

Status ask_server(const Options& options) {
  const auto& words = options.rest();
  if (words.size() != 1 || std::find(std::begin(kWords), std::end(kWords), words[0]) == std::end(kWords))
    return wrong_arguments("secrets-encrypt", options.rest());
  Json body;
  if (words[0] != "status") body["action"] = words[0];
  print_status(TRY(ask_own_server(options, "/v1-skerry/secrets-encryption", body)));
  return {};
}

Status unlock_with_recovery_key(const Options& options) {
  if (::isatty(STDIN_FILENO) != 0) std::cerr << "Recovery key: ";
  char line[256] = {};
  std::cin.getline(line, sizeof line);
  TRY(disk_key_store(options).recover(line));
  std::puts("unlocked; if Skerry is waiting, it continues by itself");
  return {};
}

Status execute_secrets_encrypt(const Options& options) {
  const auto& words = options.rest();
  if (words == Args{"unlock"}) return unlock_with_recovery_key(options);
  if (words.size() == 2 && words[0] == "print") return os::write_all(STDOUT_FILENO, TRY(os::read_file(words[1])));
  return ask_server(options);
}

}  // namespace

int run_secrets_encrypt(const Args& args) {
  CommandLine command{
      .name = "secrets-encrypt", .table = all_options(), .takes_words = true, .run = execute_secrets_encrypt};
  command.forgives_files = std::ranges::count(args, "unlock") > 0;  // The settings from the hub are encrypted.
  return run_command(command, args);
}

}  // namespace skerry::app
