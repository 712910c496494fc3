// `skerry vm import`: copies a disk file into a claim, from which a virtual machine can boot.
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "app/commands/vm.h"
#include "kube/kubeconfig/client_config.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "lib/json/quantity.h"
#include "lib/os/files.h"
#include "ops/disk_import/import.h"

namespace skerry::app {
namespace {

std::atomic<bool> vm_import_interrupted{false};

// The first signal lets the command delete its pod. The second ends it at once.
void catch_import_interrupts() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    const auto before = std::signal(number, [](int signal) {
      vm_import_interrupted = true;
      std::signal(signal, SIG_DFL);
    });
    if (number == SIGHUP && before == SIG_IGN) std::signal(number, SIG_IGN);  // It runs under nohup.
  }
}

Result<disk_import::ImportRequest> import_request_of(const Options& options) {
  if (options.rest().size() != 3) return wrong_arguments("vm", options.rest());
  disk_import::ImportRequest request{.file = options.rest()[1],
                                     .claim = options.rest()[2],
                                     .storage_class = options.text("storage-class"),
                                     .node = options.text("node"),
                                     .replace = options.flag("replace"),
                                     .timeout = options.duration("timeout")};
  if (!is_dns_subdomain(request.claim))
    return Error(Reason::kBadRequest, in_quotes(request.claim) + " is not a valid claim name");
  for (const std::string flag : {"storage-class", "node"})
    if (const std::string name = options.text(flag); !name.empty() && !is_dns_subdomain(name))
      return Error(Reason::kBadRequest, "--" + flag + ": " + in_quotes(name) + " is not a valid name");
  if (const std::string text = options.text("size"); !text.empty()) {
    const auto size = json::Quantity::parse(text);
    if (!size || size->value() <= 0)
      return Error(Reason::kBadRequest, "--size: " + in_quotes(text) + " is not a size such as 20Gi");
    request.size = size->value();
  }
  // /tmp is often in memory.
  const char* chosen = std::getenv("TMPDIR");
  request.scratch_directory = chosen != nullptr && *chosen != '\0' ? chosen
                              : os::is_directory("/var/tmp")       ? "/var/tmp"
                                                                   : "/tmp";
  return request;
}

Status import_vm_disk(const Options& options) {
  disk_import::ImportRequest request = TRY(import_request_of(options));
  kubeconfig::ClientConfig config(
      {.kubeconfig = options.text("kubeconfig"), .context = options.text("context"), .ns = options.text("namespace")},
      kubeconfig::Environment::of_process());
  request.ns = TRY(config.ns()).name;
  if (!is_dns_label(request.ns))
    return Error(Reason::kBadRequest, in_quotes(request.ns) + " is not a valid namespace name");
  const kubeconfig::RestConfig rest = TRY(config.rest_config());
  catch_import_interrupts();
  const SystemClock clock;
  disk_import::Progress progress(STDERR_FILENO, clock, vm_import_interrupted);
  const auto imported = disk_import::import_disk(request, rest, clock, vm_import_interrupted, progress);
  if (!imported) return Error(imported.error().reason, escape_for_terminal(imported.error().message));
  std::printf("Imported a disk of %s into the claim %s/%s on the node %s (%s sent).\n",
              disk_import::format_size(imported->image.virtual_size).c_str(), request.ns.c_str(), request.claim.c_str(),
              escape_for_terminal(imported->node).c_str(), disk_import::format_size(imported->bytes_sent).c_str());
  std::puts("To boot it, mount the claim at /disk in a pod with `runtimeClassName: vm` and `image: none`.");
  return {};
}

}  // namespace

// It reads no configuration file, where `replace` is a setting of agents. Its variable differs for the same reason.
std::vector<Option> vm_options() {
  using enum OptionType;
  constexpr std::string_view kGroup = "Import";
  return {
      {"namespace", 'n', kString, "", kGroup, "Namespace of the claim (default: that of the kubeconfig context)",
       "NAME"},
      {"size", 0, kString, "", kGroup, "Size of a new claim, such as 20Gi (default: the disk's size plus overhead)",
       "SIZE"},
      {"storage-class", 0, kString, "", kGroup, "Storage class of a new claim (default: the cluster's default)",
       "NAME"},
      {"node", 0, kString, "", kGroup, "Node that receives the disk, and so holds a new local volume", "NAME"},
      {"replace", 0, kBool, "false", kGroup, "Replace the disk that the claim already has", "", "SKERRY_REPLACE_DISK"},
      {"timeout", 0, kString, "5m", kGroup, "Maximum time to wait for the import pod to start", "DURATION"},
      {"kubeconfig", 0, kString, "", kGroup, "Kubeconfig file to use (default: the same as kubectl)", "FILE"},
      {"context", 0, kString, "", kGroup, "Kubeconfig context to use (default: the current one)", "NAME"}};
}

int run_vm(const Args& args) {
  return run_command({.name = "vm", .table = vm_options(), .takes_words = true, .run = import_vm_disk}, args);
}

}  // namespace skerry::app
