// HubClient: how the `skerry hub` commands reach their hub.
//
// It sends requests with kubectl's client, so every kind of credential, proxy and failover in a kubeconfig works.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "app/commands/command_line.h"
#include "kube/client/client.h"
#include "kube/kubeconfig/rest_config.h"
#include "kubectl/commands/rest.h"
#include "lib/base/clock.h"

namespace skerry::app {

inline constexpr char kSitesPath[] = "/apis/skerry.io/v1/sites";

// All settings, and --kubeconfig and --context, which choose the hub.
std::vector<Option> hub_client_options();
// As with kubectl, --kubeconfig and --context may come first. Any other first flag starts the hub itself.
Args with_hub_subcommand_first(Args args);
// run_command() for a command that also works for users who cannot read this host's configuration files.
int run_hub_client_command(CommandLine command, const Args& args);

enum class HubAccess {
  kOwnHost,     // the hub in this host's data directory, as its administrator
  kKubeconfig,  // the files that kubectl would read
};
HubAccess choose_hub_access(const Options& options);
Error no_hub_found();
// The hub's URL for the server of a kubeconfig, whose context may be that of a site.
std::string hub_url_of(const std::string& server);

class HubClient final : public client::Client {
 public:
  static Result<std::unique_ptr<HubClient>> connect(const Options& options);
  static Result<std::unique_ptr<HubClient>> connect(const Options& options, HubAccess access);
  // A wrong data-dir is an error here, so that a change does not go to whichever hub the current context has. If that
  // context is used, the hub's address is printed before the first change.
  static Result<std::unique_ptr<HubClient>> connect_for_changes(const Options& options);
  HubClient(const kubeconfig::RestConfig& config, HubAccess access);

  // GETs `target`, a path with its query, or POSTs `body` to it.
  Result<Json> ask(const std::string& target, const Json& body = Json(), seconds timeout = kTimeout);
  Result<api::Response> send(api::Request request) override;
  // No hub command watches, so this returns an error.
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;

  // A `limit` of 0 returns all sites that match.
  Result<std::vector<api::ObjectPtr>> list_sites(const std::string& selector, int64_t limit = 0);
  // Of several hubs, the one that has answered.
  std::string url() const { return rest_.config().server; }
  HubAccess access() const { return access_; }

 private:
  static constexpr seconds kTimeout{60};

  Result<Json> exchange(const kubectl::RestRequest& request);
  bool serves_no_sites();

  kubectl::RestClient rest_;
  const HubAccess access_;
  bool announces_hub_ = false;
};

// The message for a selector, which may be empty, that matches no site.
std::string no_site_matches(const std::string& selector);

}  // namespace skerry::app
