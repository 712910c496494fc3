#include "app/commands/hub_access.h"

#include <iostream>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/hub_client.h"
#include "app/commands/own_server.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "kube/kubeconfig/client_config.h"
#include "kubectl/commands/main.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "lib/base/url.h"
#include "lib/os/fd.h"

namespace skerry::app {
namespace {

// With these, kubectl would reach something other than the site.
constexpr std::string_view kOtherServerFlags[] = {"--kubeconfig", "--context", "--cluster", "--server", "-s"};

// How to reach the hub, as entries of a kubeconfig.
struct HubEntries {
  Json cluster, user;
};

Result<HubEntries> entries_of_own_hub(const Options& options, const Layout& layout) {
  const client::RemoteOptions own = TRY(own_server(options, layout));
  HubEntries hub;
  hub.cluster["server"] = own.server;
  hub.cluster["certificate-authority-data"] = base64_encode(own.tls.ca_pem);
  hub.user["client-certificate-data"] = base64_encode(own.tls.cert_pem);
  hub.user["client-key-data"] = base64_encode(own.tls.key_pem);
  return hub;
}

Result<HubEntries> entries_of_kubeconfig(const Options& options) {
  kubeconfig::ClientConfig files({.kubeconfig = options.text("kubeconfig")}, kubeconfig::Environment::of_process());
  kubeconfig::Config config = TRY(files.raw());
  const std::string name = options.text("context").empty() ? config.current_context : options.text("context");
  const Json& context = config.contexts[name].value;
  HubEntries hub{config.clusters[json::str(context, "cluster")].value, config.users[json::str(context, "user")].value};
  const std::string server = json::str(hub.cluster, "server");
  if (server.empty() && name.empty()) return no_hub_found();
  if (server.empty())
    return Error(Reason::kNotFound, "the kubeconfig has no server for the context " + in_quotes(name));
  hub.cluster["server"] = hub_url_of(server);
  hub.cluster.erase("extensions");  // They list the hub's other servers, without a site's path.
  return hub;
}

Result<HubEntries> find_hub(const Options& options) {
  const bool is_own = choose_hub_access(options) == HubAccess::kOwnHost;
  return is_own ? entries_of_own_hub(options, layout_of(options)) : entries_of_kubeconfig(options);
}

// Has a context for each pair of a name and the path below the hub's URL. The first is the current one.
std::string kubeconfig_below_hub(const HubEntries& hub, const std::vector<std::pair<std::string, std::string>>& paths) {
  constexpr const char* kUser = "skerry-hub";
  kubeconfig::Config config;
  config.users[kUser].value = hub.user;
  for (const auto& [name, path] : paths) {
    config.clusters[name].value = hub.cluster;
    config.clusters[name].value["server"] = json::str(hub.cluster, "server") + path;
    config.contexts[name].value["cluster"] = name;
    config.contexts[name].value["user"] = kUser;
  }
  config.current_context = paths.front().first;
  return kubeconfig::dump_config(config);
}

Result<std::string> proxy_path_of(const std::string& site) {
  if (!is_dns_label(site))
    return Error(Reason::kBadRequest, "invalid site name " + in_quotes(site) + ": use at most 63 of a-z, 0-9 and '-'");
  return std::string(kSitesPath) + "/" + site + "/proxy";
}

// Runs kubectl with a kubeconfig that is never written to disk.
Result<int> run_kubectl_below_hub(const HubEntries& hub, const std::string& name, const std::string& path, Args args,
                                  kubectl::Streams streams) {
  const std::string text = kubeconfig_below_hub(hub, {{name, path}});
  const os::Fd file(::memfd_create("kubeconfig", MFD_CLOEXEC));
  if (!file || ::write(file.get(), text.data(), text.size()) != std::ssize(text))
    return errno_error("store the kubeconfig in memory", errno);
  args.insert(args.begin(), "--kubeconfig=/proc/self/fd/" + std::to_string(file.get()));
  return kubectl::run_kubectl(args, streams);
}

Status check_kubectl_args(const Args& args) {
  for (auto arg = args.begin(); arg != args.end() && *arg != "--"; ++arg) {
    const std::string flag = arg->substr(0, arg->find('='));
    if (std::ranges::count(kOtherServerFlags, flag) > 0)
      return Error(Reason::kBadRequest, flag +
                                            " would bypass the site. To choose the hub, put --kubeconfig or "
                                            "--context before the site's name");
  }
  return {};
}

Result<int> execute_hub_kubectl(const Args& args) {
  Options options(hub_client_options());
  options.end_flags_after(1);
  if (::geteuid() != 0) options.forgive_files();
  TRY(options.load(args, process_environment()));
  const Args& words = options.rest();
  if (words.size() < 2)
    return Error(Reason::kBadRequest, "give a site's name and a kubectl command" + help_pointer("hub kubectl"));
  const std::string path = TRY(proxy_path_of(words.front()));
  Args rest(words.begin() + 1, words.end());
  TRY(check_kubectl_args(rest));
  HubEntries hub = TRY(find_hub(options));
  hub.cluster["server"] = TRY(HubClient::connect(options))->url();
  std::ios::sync_with_stdio(false);
  return run_kubectl_below_hub(hub, words.front(), path, std::move(rest), {std::cin, std::cout, std::cerr});
}

Result<Args> select_site_names(const Options& options) {
  const auto hub = TRY(HubClient::connect(options));
  const auto objects = TRY(hub->list_sites(options.text("selector")));
  if (objects.empty()) return Error(Reason::kNotFound, no_site_matches(options.text("selector")));
  Args sites;
  for (const api::ObjectPtr& site : objects) sites.push_back(site->meta().name);
  return sites;
}

Status check_hub_kubeconfig(const Options& options) {
  if (!options.rest().empty() && options.given("selector"))
    return Error(Reason::kBadRequest, "give either site names or --selector, not both");
  const std::string address = options.text("address");
  if (!address.empty() && (!Url::parse("https://" + address) || address.find_first_of("/?#@") != std::string::npos))
    return Error(Reason::kBadRequest, "--address must be HOST or HOST:PORT, not " + in_quotes(address));
  return {};
}

Status print_site_kubeconfig(const Options& options) {
  HubEntries hub = TRY(find_hub(options));
  Args sites = options.rest();
  if (sites.empty()) sites = TRY(select_site_names(options));
  std::vector<std::pair<std::string, std::string>> paths;
  for (const std::string& site : sites) paths.emplace_back(site, TRY(proxy_path_of(site)));
  if (const std::string address = options.text("address"); !address.empty()) {
    const bool has_port = !Url::parse("https://" + address)->port.empty();
    hub.cluster["server"] = "https://" + address + (has_port ? "" : ":" + options.text("https-listen-port"));
  }
  std::fputs(kubeconfig_below_hub(hub, paths).c_str(), stdout);
  return {};
}

}  // namespace

std::vector<Option> hub_kubeconfig_options() {
  std::vector<Option> table = hub_client_options();
  table.push_back({"selector", 'l', OptionType::kString, "", "Hub", "Label selector for the sites", "SELECTOR"});
  table.push_back({"address", 0, OptionType::kString, "", "Hub",
                   "Address of the hub to write into the kubeconfig, for use on another host", "HOST[:PORT]"});
  return table;
}

int run_hub_kubectl(const Args& args) {
  Options own(hub_client_options());
  own.end_flags_after(1);
  if (!own.check_flags(args) || own.help_wanted())
    if (const auto code = handle_usage("hub kubectl", args)) return *code;
  const Result<int> code = execute_hub_kubectl(args);
  if (code) return *code;
  std::cerr << "skerry hub kubectl: " << escape_for_terminal(code.error().message) << "\n";
  return code.error().is(Reason::kBadRequest) ? 2 : 1;
}

int run_hub_kubeconfig(const Args& args) {
  return run_hub_client_command({.name = "hub kubeconfig",
                                 .table = hub_kubeconfig_options(),
                                 .takes_words = true,
                                 .check = check_hub_kubeconfig,
                                 .run = print_site_kubeconfig},
                                args);
}

}  // namespace skerry::app
