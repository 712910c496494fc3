#include "net/ingress/registrar.h"

#include "kube/api/gateway.h"
#include "kube/client/charter.h"
#include "kube/client/machines.h"
#include "net/ingress/reference_publisher.h"
#include "net/ingress/remarks.h"

namespace skerry::ingress {
namespace {

using Charter = api::IngressCharter;
constexpr size_t kMostStatusAddresses = 32;  // of each family
// What somebody else writes into a status stands for a while: two controllers must not take turns as fast as they can.
constexpr seconds kOthersStatusStands{30};
constexpr seconds kRenewEvents{50 * 60};  // they are deleted after an hour

class Registrar final : public client::AddOn, client::Reconciler {
 public:
  Registrar(client::AddOnContext& context, bool enabled, api::IngressSettings settings)
      : client_(context.client),
        clock_(context.executor.clock()),
        enabled_(enabled),
        settings_(std::move(settings)),
        ingresses_(context.caches.of(api::kIngresses)),
        classes_(context.caches.of(api::kIngressClasses)),
        services_(context.caches.of(api::kServices)),
        machines_(context.caches.of(api::kNodes), [this] { look(); }),
        references_(context, [this] { look(); }),
        events_(client_, context.executor, Remarks::kEventSource),
        remarks_(ingresses_,
                 [this](const client::ObjectReference& ingress, const Remark& remark) {
                   events_.record(ingress, "Warning", remark.reason, remark.message);
                 }),
        controller_("ingress", *this, context.executor) {
    using Object = const api::ObjectPtr&;
    for (client::Cache* cache : {&ingresses_, &classes_}) cache->add_handler([this](Object, Object) { look(); });
    services_.add_handler([this](Object before, Object after) {
      const api::Object& service = after ? *after : *before;
      if (Charter::stands_in(service) || api::GatewayCharter::stands_in(service)) look();
    });
  }

  void start() override { controller_.start(); }
  void stop() override {
    controller_.stop();
    references_.stop();
    events_.stop();
  }

 private:
  void look() { controller_.enqueue("all"); }

  Result<client::Outcome> reconcile(const client::Key&) override {
    const auto service = client_.get(api::kServices, Charter::kNamespace, Charter::kName);
    if (!service && !service.error().is(Reason::kNotFound)) return service.error();
    if (service) written_ = Charter::of(*service);
    const auto all = ingresses_.all();
    Charter charter{.settings = settings_};
    const std::string address_owner = node_with(settings_.address);
    if (!address_owner.empty()) charter.settings.address = {};  // Announcing it would disconnect that node.
    if (enabled_) charter.classes = own_classes(classes_.all());
    const std::vector<Json> served = served_ingresses(all, charter);
    const auto gateways = api::GatewayCharter::of(services_.get(api::GatewayCharter::kKey));
    charter.owners = grant_hosts(served, written_.owners, gateways.owners);
    for (const Json& ingress : served_ingresses(all, written_)) addressed_.insert(key_of(ingress));

    if (served.empty()) TRY(client::remove_charter(client_, Charter::kName));
    else TRY(client::put_charter(client_, charter.service()));
    written_ = std::move(charter);
    if (clock_.mono() >= renew_at_) {
      remarks_.forget();
      renew_at_ = clock_.mono() + kRenewEvents;
    }
    auto remarks = references_.publish(served, written_.owners);
    if (remarks && !address_owner.empty())
      for (const Json& ingress : served)
        remarks->insert({key_of(ingress), "AddressInUse",
                         "ingress-address " + settings_.address.str() + " is not used, because it belongs to node " +
                             address_owner + ". Choose an unused address"});
    if (remarks) remarks_.set(*remarks);
    if (!remarks_.empty()) controller_.enqueue_after("all", std::chrono::ceil<milliseconds>(renew_at_ - clock_.mono()));
    const auto outcome = write_addresses(all);
    if (!remarks) return remarks.error();
    return outcome;
  }

  std::string node_with(const IpAddress& address) {
    for (const api::Machine& machine : machines_.all())
      if (std::ranges::count(machine.addresses, address) > 0) return machine.name;
    return "";
  }

  Json status_addresses() {
    Json list;
    if (written_.settings.address) {
      list.emplace_back()["ip"] = written_.settings.address.str();
      return list;
    }
    const std::vector<api::Machine> machines = machines_.all();
    for (const bool v4 : {true, false}) {
      std::set<IpAddress> shown;
      for (const api::Machine& machine : machines)
        if (machine.ready && machine.outermost(v4) && shown.size() < kMostStatusAddresses)
          shown.insert(machine.outermost(v4));
      for (const IpAddress& address : shown) list.emplace_back()["ip"] = address.str();
    }
    return list;
  }

  // One that cannot be written does not hold up the others.
  Result<client::Outcome> write_addresses(const std::vector<api::ObjectPtr>& all) {
    const Json addresses = status_addresses();
    const MonoTime now = clock_.mono();
    if (std::exchange(addresses_, addresses) != addresses) told_.clear();
    const auto told_before = std::exchange(told_, {});
    client::Outcome outcome;
    Status result;
    std::set<std::string> addressed;
    for (const api::ObjectPtr& object : all) {
      Json ingress = object->json();
      const bool ours = written_.serves(ingress);
      const bool has_them = json::find(ingress, {"status", "loadBalancer", "ingress"}) == addresses;
      if (ours) addressed.insert(object->key());
      if (ours && has_them) told_[object->meta().uid] = std::nullopt;
      if (const auto told = told_before.find(object->meta().uid); ours && !has_them && told != told_before.end()) {
        const MonoTime overwritten = told->second.value_or(now);
        if (now - overwritten < kOthersStatusStands) {
          told_[told->first] = overwritten;
          outcome.requeue_after = kOthersStatusStands;
          continue;
        }
      }
      if (ours == has_them || (!ours && !addressed_.contains(object->key()))) continue;
      ingress["status"]["loadBalancer"]["ingress"] = ours ? addresses : Json();
      if (auto done = client_.update_status(api::kIngresses, object->meta().ns, std::move(ingress)); !done)
        result = done.error();
      else if (ours) told_[object->meta().uid] = std::nullopt;
    }
    TRY(result);
    addressed_ = std::move(addressed);
    return outcome;
  }

  client::Client& client_;
  const Clock& clock_;
  const bool enabled_;
  const api::IngressSettings settings_;
  client::Cache &ingresses_, &classes_, &services_;
  client::Machines machines_;
  Charter written_;                  // also if somebody has deleted its Service
  std::set<std::string> addressed_;  // Ingresses whose addresses are ours to take away
  Json addresses_;
  std::map<std::string, std::optional<MonoTime>> told_;  // uids that got those -> since when they show others
  MonoTime renew_at_{};
  ReferencePublisher references_;
  client::EventRecorder events_;
  Remarks remarks_;
  client::Controller controller_;
};

}  // namespace

std::vector<api::Gvr> traefik_kinds() { return {kMiddlewares, kServersTransports}; }

std::unique_ptr<client::AddOn> make_registrar(client::AddOnContext& context, bool enabled,
                                              api::IngressSettings settings) {
  return std::make_unique<Registrar>(context, enabled, std::move(settings));
}

}  // namespace skerry::ingress
