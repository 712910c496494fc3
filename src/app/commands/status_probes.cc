#include "app/commands/status_probes.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <functional>
#include <future>
#include <thread>
#include <utility>

#include "app/commands/own_server.h"
#include "app/config/module_settings.h"
#include "app/config/proxy_settings.h"
#include "control/cluster/membership.h"
#include "delivery/fleet/site/site.h"
#include "kube/api/request.h"
#include "kube/api/servers.h"
#include "kube/client/server_name.h"
#include "kube/health/cluster.h"
#include "kube/health/storage.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/certificate_dates.h"
#include "lib/http/client.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"
#include "node/join/server_search.h"
#include "ops/local_api/local_api.h"

namespace skerry::app {
namespace {

constexpr char kApiEndpointsPath[] = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes";

// A request that runs in its own thread, and must own all that it uses.
class PendingReply {
 public:
  PendingReply(milliseconds timeout, std::function<Result<Json>()> request)
      : deadline_(std::chrono::steady_clock::now() + timeout) {
    std::packaged_task<Result<Json>()> task(std::move(request));
    reply_ = task.get_future();
    std::thread(std::move(task)).detach();
  }

  Result<Json> wait() {
    if (reply_.wait_until(deadline_) != std::future_status::ready)
      return Error(Reason::kTimeout, "the request timed out");
    return reply_.get();
  }

 private:
  std::chrono::steady_clock::time_point deadline_;
  std::future<Result<Json>> reply_;
};

class ProbeTarget {
 public:
  ProbeTarget(std::string url, http::ClientOptions options, milliseconds timeout)
      : url_(std::move(url)), options_(std::move(options)), timeout_(timeout) {}

  PendingReply text(const std::string& path) const {
    return {timeout_, [*this, path]() -> Result<Json> { return Json(TRY(get(path))); }};
  }
  PendingReply object(const std::string& path) const {
    return {timeout_, [*this, path]() -> Result<Json> { return json::parse_json(TRY(get(path))); }};
  }
  PendingReply list(const std::string& path) const {
    return {timeout_, [*this, path] { return read_pages(path); }};
  }

 private:
  Result<std::string> get(const std::string& path) const {
    http::ClientResponse response = TRY(http::Client(options_).send({.url = url_ + path}));
    if (response.status == 200) return std::move(response.body);
    if (const auto body = json::parse_json(response.body)) return api::error_from_status(*body, response.status);
    std::vector<std::string> failed_checks;
    for (const std::string_view line : split(response.body, '\n'))
      if (line.starts_with("[-]")) failed_checks.emplace_back(line.substr(3));
    return Error(response.status == 404 ? Reason::kNotFound : Reason::kServiceUnavailable,
                 failed_checks.empty() ? "HTTP " + std::to_string(response.status) : join(failed_checks, "; "));
  }

  // Drops the bulk of each object, which the assessment does not read.
  Result<Json> read_pages(const std::string& path) const {
    Json items = Json::array();
    std::string next;
    do {
      const std::string body =
          TRY(get(path + (path.find('?') == std::string::npos ? "?" : "&") + "limit=500&continue=" + url_encode(next)));
      Json page = TRY(json::parse_json(body));
      for (Json& item : page["items"]) {
        item["metadata"].erase("managedFields");
        if (item.contains("spec"))
          for (const char* key : {"containers", "volumes", "tolerations", "template", "jobTemplate"})
            item["spec"].erase(key);
        items.push_back(std::move(item));
      }
      next = json::str(page, {"metadata", "continue"});
    } while (!next.empty());
    return items;
  }

  std::string url_;
  http::ClientOptions options_;
  milliseconds timeout_;
};

Status success_of(const Result<Json>& reply) { return reply ? Status() : Status(reply.error()); }

ProbeTarget local_node_target(const StatusInstance& instance, milliseconds timeout) {
  return {"http://localhost", {.unix_path = instance.layout.api_socket()}, timeout};
}

std::vector<std::string> announced_servers(const Result<Json>& slice) {
  return api::servers_in(slice ? json::str(*slice, {"metadata", "annotations", api::kServersAnnotation}) : "");
}

std::string own_listen_address(const Options& options) {
  const std::string address = options.text("bind-address");
  return address.empty() || address == "0.0.0.0" || address == "::" ? "127.0.0.1" : address;
}

// The kernel accepts connections for a hung process too, so this waits for the witness's greeting.
Status probe_witness(const Options& options, milliseconds timeout) {
  const IpAddress ip = TRY(IpAddress::parse(own_listen_address(options)));
  const os::SocketAddress address(ip, static_cast<uint16_t>(options.number("port")));
  const std::string port = "port " + options.text("port");
  const os::Fd socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket || (::connect(socket.get(), address.get(), address.size()) != 0 && errno != EINPROGRESS))
    return errno_error(port, errno);
  pollfd readable{socket.get(), POLLIN, 0};
  char byte = 0;
  if (::poll(&readable, 1, static_cast<int>(timeout.count())) != 1 || ::recv(socket.get(), &byte, 1, 0) != 1)
    return Error(Reason::kTimeout, "no greeting on " + port);
  return {};
}

// Reads this agent's Node with its own credentials, from any server that it knows of.
Result<Json> read_own_node(const StatusInstance& instance, const status::Facts& facts, milliseconds timeout) {
  const NodeIdentity identity = TRY(kept_identity(instance.layout.agent_dir() + "/identity.json"));
  http::disregard_dates_under(identity.server_ca_pem);
  const ServerSearch search(enrollment_options(instance.options), instance.layout);
  std::vector<std::string> urls = announced_servers(facts.api_endpoints);
  for (const std::string& spare : search.spares()) urls.push_back(spare);
  std::erase(urls, facts.server_url);
  urls.insert(urls.begin(), facts.server_url);
  std::vector<PendingReply> replies;
  for (const std::string& url : urls) {
    client::RemoteOptions remote;
    remote.server = url;
    remote.tls = search.tls(identity);
    replies.emplace_back(timeout, [remote, name = facts.name]() -> Result<Json> {
      return TRY(ask_for_state(remote, name, SystemClock()))->json();
    });
  }
  Result<Json> node = replies.front().wait();
  for (size_t i = 1; i < replies.size() && !node; ++i)
    if (Result<Json> other = replies[i].wait()) node = std::move(other);
  return node;
}

void probe_agent(const StatusInstance& instance, milliseconds timeout, status::Facts& facts) {
  if (use_proxy_settings(instance.options)) allow_proxy_for_server(instance.options);
  if (!facts.joined && !facts.server_url.empty()) {
    http::ClientOptions anonymous;
    anonymous.tls.insecure = true;  // the CA is not known yet, and no credentials are sent
    facts.server_probe = success_of(ProbeTarget(facts.server_url, anonymous, timeout).text("/ping").wait());
  }
  if (!facts.joined || instance.pid == 0) return;
  const ProbeTarget local = local_node_target(instance, timeout);
  PendingReply pods = local.list("/api/v1/pods"), endpoints = local.object(kApiEndpointsPath);
  facts.node_uplink = local.text(std::string(kUplinkPath)).wait();
  facts.local_pods = pods.wait();
  facts.api_endpoints = endpoints.wait();
  facts.responds = success_of(facts.node_uplink);
  if (!facts.responds) return;
  const Result<Json> node = read_own_node(instance, facts, timeout);
  facts.server_probe = !node && node.error().is(Reason::kNotFound) ? Status() : success_of(node);
  if (facts.server_probe) facts.nodes = node ? Json::array({*node}) : Json::array();
}

// The server answers before a slow disk has finished the write that the question causes.
void wait_for_slow_disk(const ProbeTarget& server, MonoTime deadline, Result<Json>& probe) {
  while (probe && probe->contains("seconds") && !probe->contains("error") &&
         seconds(json::integer(*probe, "seconds")) < health::kDatastoreTimeout && SystemClock().mono() < deadline)
    probe = server.object(health::kDatastorePath).wait();
}

void probe_server(const StatusInstance& instance, milliseconds timeout, status::Facts& facts) {
  const auto credentials = own_server(instance.options, instance.layout);
  if (!credentials) {
    facts.responds = credentials.error();
    return;
  }
  http::ClientOptions admin{.tls = credentials->tls};
  admin.tls.server_name = client::kNameOfEveryServer;
  const std::string url =
      "https://" + url_host(own_listen_address(instance.options)) + ":" + instance.options.text("https-listen-port");
  const ProbeTarget server(url, admin, timeout);
  PendingReply ping = server.text("/ping"), ready = server.text("/readyz?verbose");
  std::vector<std::pair<Result<Json>*, PendingReply>> reads;
  reads.emplace_back(&facts.api_endpoints, server.object(kApiEndpointsPath));
  reads.emplace_back(&facts.datastore, server.object(health::kDatastorePath));
  reads.emplace_back(&facts.claims, server.list("/api/v1/persistentvolumeclaims"));
  reads.emplace_back(&facts.backup_schedules, server.list("/apis/skerry.io/v1/backupschedules"));
  reads.emplace_back(&facts.restore_states, server.list("/api/v1/namespaces/kube-system/configmaps?labelSelector=" +
                                                        url_encode(health::kRestoreStateLabel)));
  reads.emplace_back(&facts.jobs, server.list("/apis/batch/v1/jobs"));
  reads.emplace_back(&facts.cron_jobs, server.list("/apis/batch/v1/cronjobs"));
  reads.emplace_back(&facts.kube_system, server.object("/api/v1/namespaces/kube-system"));
  reads.emplace_back(&facts.nodes, server.list("/api/v1/nodes"));
  reads.emplace_back(&facts.pods, server.list("/api/v1/pods"));
  reads.emplace_back(&facts.deployments, server.list("/apis/apps/v1/deployments"));
  reads.emplace_back(&facts.services, server.list("/api/v1/services"));
  reads.emplace_back(&facts.upgrade_plans, server.list("/apis/skerry.io/v1/upgradeplans"));
  reads.emplace_back(&facts.sources, server.list("/apis/skerry.io/v1/sources"));
  reads.emplace_back(&facts.applications, server.list("/apis/skerry.io/v1/applications"));
  reads.emplace_back(&facts.site_status,
                     server.object(std::string("/api/v1/namespaces/kube-system/configmaps/") + fleet::kStatusMap));
  reads.emplace_back(&facts.live_site, server.object(fleet::kLiveStatusPath));
  if (facts.is_member) reads.emplace_back(&facts.members, server.object(kMembersPath));
  if (facts.has_node) reads.emplace_back(&facts.local_pods, local_node_target(instance, timeout).list("/api/v1/pods"));
  if (facts.role == status::Role::kHub) {
    reads.emplace_back(&facts.fleets, server.list("/apis/skerry.io/v1/fleets"));
    reads.emplace_back(&facts.sites, server.list("/apis/skerry.io/v1/sites"));
  }
  for (auto& [fact, reply] : reads) *fact = reply.wait();
  facts.responds = success_of(
      facts.has_node && (!facts.local_pods || !facts.server_start_error.empty()) ? facts.local_pods : ping.wait());
  facts.api_ready = success_of(ready.wait());
  wait_for_slow_disk(server, SystemClock().mono() + timeout, facts.datastore);
}

}  // namespace

void probe_instance(const StatusInstance& instance, milliseconds timeout, status::Facts& facts) {
  if (instance.role == status::Role::kAgent) probe_agent(instance, timeout, facts);
  else if (instance.pid == 0) return;
  else if (instance.role == status::Role::kWitness) facts.responds = probe_witness(instance.options, timeout);
  else probe_server(instance, timeout, facts);
}

}  // namespace skerry::app
