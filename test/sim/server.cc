#include "server.h"

#include <filesystem>

#include "store/store/sqlite_store.h"

namespace skerry::sim {
namespace {

constexpr const char* kJoinSecret = "0123456789abcdef";

}  // namespace

Result<std::unique_ptr<Server>> Server::start(const std::string& folder,
                                              const std::function<void(registry::Registry&)>& observe,
                                              const MakeAddOns& add_ons) {
  std::unique_ptr<Server> s(new Server);
  std::filesystem::create_directories(folder);
  store::SqliteOptions store;
  store.path = folder + "/state.db";
  s->store_ = std::make_unique<store::FaultyStore>(TRY(store::open_sqlite_store(store, s->clock_)));
  s->registry_ = TRY(registry::Registry::open(*s->store_, s->catalog_, s->clock_, s->random_));
  observe(*s->registry_);
  s->keep_house();
  s->pki_ = std::make_unique<auth::Pki>(
      TRY(auth::Pki::open({folder + "/tls", {kServerAddress}, "10.43.0.1", "cluster.local", WallTime()}, s->clock_)));
  s->control_plane_ = TRY(
      apiserver::ControlPlane::create({}, *s->registry_, s->catalog_, *s->pki_, s->executor_, s->clock_, s->random_));
  s->control_plane_->start();
  if (s->store_->role() == store::Role::kLeads) TRY(s->control_plane_->lead());
  apiserver::ServerOptions front;
  front.join_secret = kJoinSecret;
  s->front_ = std::make_unique<apiserver::Server>(
      front, apiserver::Server::Parts{s->control_plane_->pipeline(), *s->pki_, s->control_plane_->signer(),
                                      s->control_plane_->tokens(), s->executor_, s->clock_, s->random_});
  controllers::ManagerOptions manager;
  manager.root_ca_pem = s->pki_->server_ca().cert_pem();
  manager.api_service_ip = "10.43.0.1";
  manager.api_addresses = {kServerAddress};
  manager.cluster_cidrs = {"10.48.0.0/12"};
  manager.signer = &s->control_plane_->signer();
  app::ClusterWork::MakeAddOns make_add_ons;
  if (add_ons)
    make_add_ons = [add_ons, server = s.get()](Executor& prompt) {
      return add_ons(server->control_plane_->pipeline(), server->catalog_, prompt);
    };
  s->work_ = std::make_unique<app::ClusterWork>(
      app::ClusterWork::Parts{*s->store_, *s->control_plane_, s->catalog_, s->clock_, s->random_}, std::move(manager),
      std::vector{scheduler::Profile()}, std::move(make_add_ons));
  TRY(s->front_->start());
  TRY(s->work_->start());
  return s;
}

std::string Server::join_token() const { return auth::JoinToken{pki_->ca_hash(), "node", kJoinSecret}.format(); }

client::RemoteOptions Server::administrator() const {
  client::RemoteOptions options;
  options.server = kServerUrl;
  options.tls.ca_pem = pki_->server_ca().cert_pem();
  options.tls.cert_pem = pki_->admin().cert_pem;
  options.tls.key_pem = pki_->admin().key_pem;
  return options;
}

void Server::keep_house() {
  housekeeping_.post_after(std::chrono::minutes(1), [this] {
    registry_->tick();
    keep_house();
  });
}

Server::~Server() {
  if (work_) work_->stop();
  if (front_) front_->stop();
  if (control_plane_) control_plane_->follow();
  housekeeping_.stop();
  executor_.stop();
}

}  // namespace skerry::sim
