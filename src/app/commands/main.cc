// Entry point: finds the subcommand. The helpers of pods branch off before anything big is built.
#include <openssl/crypto.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <string>
#include <string_view>

#include "app/commands/command_table.h"
#include "app/commands/hub_client.h"
#include "app/commands/standard_streams.h"
#include "app/commands/usage.h"
#include "app/node/container_init.h"
#include "app/node/memory.h"
#include "delivery/render/isolated.h"
#include "embedded/version.h"
#include "lib/os/crash_log.h"
#include "lib/os/process.h"
#include "node/runtime/raw_program.h"
#include "node/runtime/shim.h"
#include "node/vm/launcher.h"

namespace {

using namespace skerry::app;

// Before anything else is constructed (OpenSSL, tables): a pod's start waits for it, and each pod's shim would keep it.
__attribute__((constructor(101))) void enter_shim(int argc, char** argv, char**) {
  if (skerry::runtime::is_shim(argc, argv)) _exit(skerry::runtime::shim_main(argc, argv));
  if (skerry::runtime::is_raw_launcher(argc, argv)) _exit(skerry::runtime::raw_launcher_main(argv));
  if (skerry::vm::is_launcher(argc, argv)) _exit(skerry::vm::launcher_main(argv));
}

// The host's openssl.cnf is written for the host's OpenSSL: it may name providers and settings that ours lacks. This
// must run before httplib's static constructor initializes OpenSSL.
__attribute__((constructor(102))) void ignore_openssl_config() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

}  // namespace

int main(int argc, char** argv) {
  skerry::os::open_standard_files();
  tune_allocator();
  std::signal(SIGPIPE, SIG_IGN);
  std::string_view called_as = argc > 0 ? argv[0] : "";
  called_as = called_as.substr(called_as.rfind('/') == std::string_view::npos ? 0 : called_as.rfind('/') + 1);
  // The render process may not make the crash handler's system calls. Its parent reports how it exited.
  if (called_as != "kubectl" && argc > 1 && std::string_view(argv[1]) == skerry::render::kChildCommand)
    skerry::render::child_main(argc, argv);
  skerry::os::install_crash_log(skerry::embedded::kVersion, skerry::embedded::kGitCommit);
  if (called_as == "kubectl") return run_kubectl(Args(argv + 1, argv + argc));
  if (called_as == kContainerInitName) {
    if (const auto exit_code = run_container_init(Args(argv + 1, argv + argc))) return *exit_code;
  }
  // kubectl decides for each command, and also prints the completions of its own arguments.
  const std::string_view first = argc > 1 ? argv[1] : "";
  const bool runs_kubectl =
      first == "kubectl" ||
      (first == "hub" && argc > 2 && with_hub_subcommand_first(Args(argv + 2, argv + argc))[0] == "kubectl");
  if (!runs_kubectl && !first.starts_with("__complete")) escape_standard_streams();
  if (argc < 2) {
    std::cerr << command_list();
    return 2;
  }
  std::string_view name = argv[1];
  if (name == "--help" || name == "-h" || name == "help") {
    const Command* topic = argc > 2 ? find_command(argv[2]) : nullptr;
    if (topic != nullptr && !topic->group.empty()) return topic->run({"--help"});
    std::cout << command_list();
    return 0;
  }
  if (name == "--version" || name == "-v") name = "version";
  if (const Command* c = find_command(name)) {
    try {
      return c->run(Args(argv + 2, argv + argc));
    } catch (const std::exception& e) {
      std::cerr << "skerry " << name << ": " << e.what() << "\n";
      return 1;
    }
  }
  std::cerr << "skerry: " << unknown_command(name) << "\n";
  return 2;
}
