// `skerry secrets-encrypt`: how Secrets are encrypted on the disk of this machine's server, and with which keys.
#include <algorithm>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/own_server.h"

namespace skerry::app {
namespace {

constexpr const char* kSecretsUsage =
    "Tells and changes how Secrets are encrypted on the disk of this machine's server, which has to run.\n\n"
    "Usage: skerry secrets-encrypt status\n"
    "       skerry secrets-encrypt enable | disable\n"
    "       skerry secrets-encrypt rotate-keys   make a new key and write everything anew with it\n"
    "       skerry secrets-encrypt prepare       make a new key that is only read with for now\n"
    "       skerry secrets-encrypt rotate        begin to write with it\n"
    "       skerry secrets-encrypt reencrypt     look again whether everything is written with the first key; reads\n"
    "                                            the file of encryption-provider-config anew\n\n"
    "What is there already is written anew in the background; `status` tells when that is finished.\n\n"
    "Flags: --data-dir DIR, --https-listen-port PORT  of the server, where config.yaml does not say\n";
constexpr std::string_view kWords[] = {"status", "enable", "disable", "prepare", "rotate", "reencrypt", "rotate-keys"};

void print_status(const Json& status) {
  std::printf("Encryption Status: %s\n", json::boolean(status, "enabled") ? "Enabled" : "Disabled");
  const Json& keys = json::list_of(status, "keys");
  if (keys.empty()) return;
  std::printf("Current Rotation Stage: %s\nKeys: %s\n", json::str(status, "stage").c_str(),
              json::str(status, "file").c_str());
  if (const std::string trouble = json::str(status, "trouble"); !trouble.empty())
    std::printf("Not finished: %s\n", trouble.c_str());
  std::printf("\n%-6s  %-10s  %s\n", "Active", "Key Type", "Name");
  for (const Json& key : keys)
    std::printf("%-6s  %-10s  %s\n", json::boolean(key, "active") ? " *" : "", json::str(key, "type").c_str(),
                json::str(key, "name").c_str());
}

Status ask_server(const Options& options) {
  const auto& words = options.rest();
  if (words.size() != 1 || std::find(std::begin(kWords), std::end(kWords), words[0]) == std::end(kWords))
    return Error(Reason::kBadRequest,
                 "status, enable, disable, prepare, rotate, reencrypt or rotate-keys, please (see --help)");
  Json body;
  if (words[0] != "status") body["action"] = words[0];
  print_status(TRY(ask_own_server(options, "/v1-skerry/secrets-encryption", body)));
  return {};
}

}  // namespace

int run_secrets_encrypt(const Args& args) {
  return run_command({.name = "secrets-encrypt",
                      .table = all_options(),
                      .help = kSecretsUsage,
                      .takes_words = true,
                      .run = ask_server},
                     args);
}

}  // namespace skerry::app
