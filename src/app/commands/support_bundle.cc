// `skerry support-bundle`.
#include <algorithm>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/containers.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/service_files.h"
#include "control/cluster/server_tokens.h"
#include "embedded/version.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/os/files.h"
#include "node/preflight/host_checks.h"
#include "ops/support/gather.h"

namespace skerry::app {
namespace {

constexpr size_t kOwnLogBytes = 2 << 20, kPodLogBytes = 32 << 10;

// None where the flags say which instance is meant.
Result<std::optional<Service>> service_to_bundle(const Options& options) {
  const std::string name = options.text("service");
  if (name.empty() && (options.source("data-dir").starts_with('-') || options.given("config"))) return std::nullopt;
  for (Service& service : find_services())
    if (name.empty() || service.name == name) return std::optional(std::move(service));
  if (name.empty()) return std::nullopt;
  return Error(Reason::kNotFound, "install.sh has set up no service " + in_quotes(name));
}

// The secrets of a file are in the settings as its reader decoded them.
std::string text_with_secrets(const std::string& path) {
  const std::string bytes = os::read_file(path).value_or("");
  return decode_user_bytes(bytes).value_or(bytes);
}

void learn_own_secrets(support::Scrubber& scrubber, const Options& settings, const Layout& layout) {
  for (const std::string& path : {layout.token_file(), server_token_file(layout), layout.node_password_file(),
                                  settings.text("token-file"), settings.text("agent-token-file")})
    scrubber.learn(text_with_secrets(path));
  const std::string login = text_with_secrets(settings.text("gitops-token-file"));
  scrubber.learn(login.substr(login.find(':') + 1));  // a token, or USER:PASSWORD
  const std::string fixed = text_with_secrets(settings.text("token-auth-file"));
  for (const std::string_view line : split(fixed, '\n')) scrubber.learn(line.substr(0, line.find(',')));
  // What is said of a broken file may quote it.
  for (const char* file : {"config", "private-registry", "encryption-provider-config"})
    scrubber.suspect(text_with_secrets(settings.text(file)));
  for (const std::string& file : settings.files()) scrubber.suspect(text_with_secrets(file));
  scrubber.acquit(settings.text("node-name"));
}

void bundle_settings(support::Bundle& bundle, const Options& settings) {
  std::string text;
  for (const Option& option : all_options()) {
    if (!settings.given(option.name)) continue;
    std::string value = join(settings.list(option.name), ", ");
    if (option.takes == "TOKEN" || support::names_a_secret(option.name))
      bundle.scrubber().learn(std::exchange(value, support::kHidden));
    // The scrubber finds credentials only in URLs with a scheme, and a proxy's is optional.
    if (option.name.ends_with("-proxy") && value.find('@') != value.npos && value.find("://") == value.npos)
      value.insert(0, "http://");
    if (option.takes == "URL") bundle.scrubber().suspect(value);
    text += std::string(option.name) + ": " + value + "  # " + settings.source(option.name) + "\n";
  }
  bundle.add_text("settings.txt", text + join(settings.file_errors(), "\n"));
}

std::string bundle_summary(const Options& settings, const Layout& layout, WallTime now) {
  std::string text = std::string("Skerry ") + embedded::kVersion + " " + embedded::kGitCommit + "\nmade at " +
                     format_rfc3339(now) + (running_process(layout) ? "\nskerry runs\n" : "\nskerry does not run\n") +
                     os::read_file(layout.trouble_file()).value_or("") + "\n";
  HostContext context = host_context(settings, !settings.flag("disable-agent"));
  context.undo_all = true;
  for (const HostFinding& found : check_host(context))
    text += (found.state == HostState::kOk ? "ok  " + std::string(found.check->name) : "!!  " + summary(found)) + "  " +
            found.detail + "\n";
  return text;
}

void bundle_own_logs(support::Bundle& bundle, const std::optional<Service>& service, std::string file) {
  if (file.empty() && service && service->manager == Service::Manager::kOpenrc)
    file = "/var/log/" + service->name + ".log";
  if (!file.empty()) return bundle.add_text("skerry.log", support::end_of_file(file, kOwnLogBytes));
  if (!service) return bundle.note_missing("skerry.log", "no service is known; name the file with --log");
  for (const std::string boot : {"0", "-1"})
    bundle.add_text("journal-newest-first/boot" + boot + ".log",
                    support::output_of({"journalctl", "--unit=" + service->name, "--boot=" + boot, "--reverse",
                                        "--lines=2000", "--output=cat", "--no-pager"}));
}

bool is_given_by_node(const std::string& variable) {
  return variable == "HOSTNAME" || variable.ends_with("_SERVICE_HOST") || variable.ends_with("_PORT") ||
         variable.find("_PORT_") != variable.npos;
}

void bundle_containers(support::Bundle& bundle, const Options& settings, const Clock& clock, bool with_logs,
                       bool knows_secrets) {
  const auto runtime = open_containers(settings, clock);
  if (!runtime) return bundle.note_missing("containers.txt", runtime.error().message);
  const auto all = node_containers(**runtime);
  bundle.add_text("containers.txt", ps_table(all, clock.now()));
  for (const auto& [pod, container] : all) {
    // Without the server nobody knows which variables come from Secrets.
    for (const auto& [name, value] : container.config.env)
      if (with_logs && !knows_secrets && !is_given_by_node(name)) bundle.scrubber().learn(value);
      else bundle.scrubber().suspect(name + "=" + value);
    bundle.scrubber().acquit(pod.config.pod_name + " " + pod.config.pod_namespace);
    if (!with_logs) continue;
    const uint32_t newest = container.config.attempt;
    for (uint32_t attempt = std::max(newest, 1U) - 1; attempt <= newest; ++attempt) {
      const std::string file = "/" + container.config.name + "/" + std::to_string(attempt) + ".log";
      bundle.add_text("pods/" + pod.config.pod_namespace + "/" + pod.config.pod_name + file,
                      support::end_of_file(pod.config.log_directory + file, kPodLogBytes));
    }
  }
}

// From this machine's server, or else what its node has. True: all Secrets are known.
bool bundle_objects(support::Bundle& bundle, const Options& settings, const Layout& layout) {
  if (const auto server = own_server(settings, layout)) {
    http::Client client({.tls = server->tls});
    const auto gathered = support::gather_api(bundle, client, server->server);
    if (gathered) return *gathered;
    bundle.note_missing("the server's objects", gathered.error().message);
  }
  http::Client client({.unix_path = layout.api_socket()});
  if (const auto gathered = support::gather_api(bundle, client, "http://node"); !gathered)
    bundle.note_missing("the node's objects", gathered.error().message);
  return false;
}

Status write_support_bundle(const Options& options) {
  if (options.rest().size() > 1) return wrong_arguments("support-bundle", options.rest());
  log::set_level(log::Level::kError);
  support::Bundle bundle;
  const auto service = TRY(service_to_bundle(options));
  Options settings = service ? Options(all_options()) : options;
  if (service) {
    settings.forgive_files();
    bundle.scrubber().suspect(join(service->args, " "));
    if (const Status loaded = settings.load(service->args, service->environment); !loaded)
      bundle.note_missing("the service's settings", loaded.error().message);
  }
  const Layout layout = layout_of(settings);
  const SystemClock clock;
  learn_own_secrets(bundle.scrubber(), settings, layout);
  bundle_settings(bundle, settings);
  bundle.add_text("summary.txt", bundle_summary(settings, layout, clock.now()));
  bundle_own_logs(bundle, service, options.text("log"));
  const bool knows_secrets = bundle_objects(bundle, settings, layout);
  bundle_containers(bundle, settings, clock, options.flag("pod-logs"), knows_secrets);
  support::gather_machine(bundle);

  std::string name = "skerry-support-" + format_rfc3339(clock.now());
  std::erase(name, ':');
  const std::string path = options.rest().empty() ? name + ".tar.gz" : options.rest()[0];
  if (!path.ends_with("gz"))
    return Error(Reason::kBadRequest, "cannot write " + path + ": the file name must end in .tar.gz");
  const std::string packed = TRY(bundle.pack(name));
  TRY(os::write_file_atomic(absolute_folder(path), packed, 0600));
  std::printf("%s (%zu kB); its missing.txt lists what could not be collected\n", path.c_str(),
              packed.size() / 1000 + 1);
  if (options.flag("pod-logs") && !knows_secrets)
    std::puts("Without the server, Secrets that pods have as files cannot be found in their logs: read those first.");
  return {};
}

}  // namespace

std::vector<Option> support_bundle_options() {
  std::vector<Option> out = all_options();
  out.push_back(
      {"pod-logs", 0, OptionType::kBool, "false", "Bundle",
       "Include the end of each container's log; known secrets are removed, but review the logs before sharing"});
  out.push_back({"log", 0, OptionType::kString, "", "Bundle",
                 "Skerry's own log file, if install.sh did not set up the service", "FILE"});
  out.push_back({"service", 0, OptionType::kString, "", "Bundle",
                 "Installed service to report on, if this host has several", "NAME"});
  return out;
}

int run_support_bundle(const Args& args) {
  return run_command({.name = "support-bundle",
                      .table = support_bundle_options(),
                      .takes_words = true,
                      .forgives_files = true,
                      .run = write_support_bundle},
                     args);
}

}  // namespace skerry::app
