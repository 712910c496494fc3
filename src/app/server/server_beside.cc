#include "app/server/server_beside.h"

namespace skerry::app {

void ServerBeside::serves(std::unique_ptr<client::Client> server) {
  ways_.lock()->own = std::move(server);
  listeners_.tell();
}

void ServerBeside::note_majority(bool reached) {
  if (cut_off_.exchange(!reached) == reached) listeners_.tell();  // either way there is another server to ask
}

void ServerBeside::set_identity(const NodeIdentity& identity) {
  auto ways = ways_.lock();
  if (ways->tls.cert_pem == identity.client.cert_pem) return;
  ways->tls = client_tls(identity);
  if (ways->others) ways->others->set_tls(ways->tls);
}

void ServerBeside::set_servers(const std::vector<std::string>& urls) {
  auto ways = ways_.lock();
  ways->urls = urls;
  if (ways->others) ways->others->set_servers(urls);
}

Result<client::Client*> ServerBeside::server() {
  auto ways = ways_.lock();
  if (ways->own && !cut_off_) return ways->own.get();
  if (!ways->others && ways->urls.size() > 1 && !ways->tls.cert_pem.empty()) {
    client::RemoteOptions remote;
    remote.server = ways->urls[0];
    remote.tls = ways->tls;
    remote.user_agent = "kubelet";
    ways->others = std::make_unique<client::RemoteClient>(remote, clock_);
    ways->others->set_servers(ways->urls);
    ways->others->on_return(others_are_back_);
  }
  if (ways->others) return ways->others.get();
  if (ways->own) return ways->own.get();  // it says best what is wrong
  return Error(Reason::kServiceUnavailable, "this machine's server does not serve");
}

bool ServerBeside::reachable() {
  auto ways = ways_.lock();
  return (ways->own && !cut_off_) || (ways->others && ways->others->reachable() && ways->others->last_answer());
}

bool ServerBeside::refused() {
  auto ways = ways_.lock();
  return (!ways->own || cut_off_) && ways->others && ways->others->refused();
}

void ServerBeside::close() {
  auto ways = ways_.lock();
  ways->urls.clear();
  if (ways->others) ways->others->close();
}

Result<api::Response> ServerBeside::send(api::Request request) { return TRY(server())->send(std::move(request)); }

Result<std::unique_ptr<api::Watch>> ServerBeside::watch(api::Request request, api::WatchHandler handler) {
  return TRY(server())->watch(std::move(request), std::move(handler));
}

}  // namespace skerry::app
