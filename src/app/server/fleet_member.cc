#include "app/server/fleet_member.h"

#include "app/config/fleet_settings.h"
#include "app/config/layout_settings.h"
#include "delivery/fleet/hub/peer.h"
#include "delivery/fleet/site/registration.h"
#include "lib/base/log.h"
#include "lib/base/url.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

fleet::HubPeer::Self describe_hub(const Options& options, const KnownServer& server) {
  fleet::HubPeer::Self self{
      .name = server.name,
      .api_url = server.url(),
      .site_url = options.text("hub-advertise-url"),
      .bind_address = IpAddress::parse(options.text("hub-bind-address")).value_or(IpAddress::v4(0)),
      .port = static_cast<uint16_t>(options.number("hub-port"))};
  const bool binds_all = self.bind_address == self.bind_address.first_of(0);
  const std::string advertised = server.addresses.substr(0, server.addresses.find(','));
  self.address = binds_all ? IpAddress::parse(advertised).value_or(IpAddress()) : self.bind_address;
  if (self.site_url.empty())
    self.site_url = "https://" + url_host(self.address.str()) + ":" + std::to_string(self.port);
  if (self.site_url == "none") self.site_url.clear();
  return self;
}

class FleetMember final : public ClusterWork::Member, client::Reconciler {
 public:
  FleetMember(const Options& options, const KnownServer& self, std::unique_ptr<client::Client> client,
              Executor& executor)
      : client_(std::move(client)),
        name_(self.name),
        server_dir_(layout_of(options).server_dir()),
        site_flags_(site_flags(options)),
        publisher_("site-settings", *this, executor) {
    if (is_hub(options)) hub_ = std::make_unique<fleet::HubPeer>(*client_, executor, describe_hub(options, self));
  }

  void start() override {
    publisher_.enqueue(name_);
    publisher_.start();
    if (!hub_) return;
    // By this directory, `skerry hub` commands recognize a hub that has never led.
    if (Status made = os::make_dirs(server_dir_ + "/hub", 0700); !made) LOG_WARN("hub", made.error().message);
    hub_->start();
  }
  void stop() override {
    publisher_.stop();
    if (hub_) hub_->stop();
  }
  void set_leads(bool leads) override {
    if (hub_) hub_->set_leads(leads);
  }

 private:
  // It fails until a majority of the servers is up, which is no reason for a warning or a longer delay.
  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    const Status published = fleet::publish_site_settings(*client_, server_dir_ + "/site", name_, site_flags_);
    return client::Outcome{published ? seconds(0) : seconds(1)};
  }

  const std::unique_ptr<client::Client> client_;
  const std::string name_, server_dir_;
  const std::vector<std::string> site_flags_;
  std::unique_ptr<fleet::HubPeer> hub_;
  client::Controller publisher_;
};

}  // namespace

std::shared_ptr<ClusterWork::Member> make_fleet_member(const Options& options, const KnownServer& self,
                                                       std::unique_ptr<client::Client> client, Executor& executor) {
  return std::make_shared<FleetMember>(options, self, std::move(client), executor);
}

}  // namespace skerry::app
