#include "ingress/registrar.h"

#include "api/gateway.h"
#include "api/node.h"
#include "api/pod.h"
#include "ingress/remarks.h"

namespace skerry::ingress {
namespace {

using Charter = api::IngressCharter;
constexpr size_t kMostStatusAddresses = 32;

// The external one, if it has any. Empty: it is not ready.
std::string public_address(const api::ObjectPtr& object) {
  const Json node = object ? object->json() : Json();
  const auto addresses = api::machine_addresses(node);
  if (addresses.empty() || json::str(api::find_condition(node, "Ready"), "status") != "True") return "";
  const auto address = IpAddress::parse(addresses.back());
  return address ? address->str() : "";
}

class Registrar final : public client::AddOn, client::Reconciler {
 public:
  Registrar(client::AddOnContext& context, bool enabled, api::IngressSettings settings)
      : client_(context.client),
        enabled_(enabled),
        settings_(std::move(settings)),
        ingresses_(context.caches.of(api::kIngresses)),
        classes_(context.caches.of(api::kIngressClasses)),
        nodes_(context.caches.of(api::kNodes)),
        services_(context.caches.of(api::kServices)),
        remarks_(client_, context.executor, ingresses_, ""),
        controller_("ingress", *this, context.executor) {
    using Object = const api::ObjectPtr&;
    for (client::Cache* cache : {&ingresses_, &classes_}) cache->add_handler([this](Object, Object) { look(); });
    nodes_.add_handler([this](Object before, Object after) {
      if (enabled_ && public_address(before) != public_address(after)) look();
    });
    services_.add_handler([this](Object before, Object after) {
      const api::Object& service = after ? *after : *before;
      if (Charter::stands_in(service) || api::GatewayCharter::stands_in(service)) look();
    });
  }

  void start() override { controller_.start(); }
  void stop() override {
    controller_.stop();
    remarks_.stop();
  }

 private:
  void look() { controller_.enqueue("all"); }

  Result<client::Outcome> reconcile(const client::Key&) override {
    const auto service = client_.get(api::kServices, Charter::kNamespace, Charter::kName);
    if (!service && !service.error().is(Reason::kNotFound)) return service.error();
    if (service) written_ = Charter::of(*service);
    const auto all = ingresses_.all();
    Charter charter{.settings = settings_};
    if (enabled_) charter.classes = own_classes(classes_.all());
    const std::vector<Json> served = served_ingresses(all, charter);
    const auto gateways = api::GatewayCharter::of(services_.get(api::GatewayCharter::kKey));
    charter.owners = grant_hosts(served, written_.owners, gateways.owners);
    for (const Json& ingress : served_ingresses(all, written_)) addressed_.insert(key_of(ingress));

    if (served.empty()) {
      if (service) TRY(client_.remove(api::kServices, Charter::kNamespace, Charter::kName));
    } else if (!service) {
      TRY(client_.create(api::kServices, Charter::kNamespace, charter.service()));
    } else if (charter != written_) {
      TRY(client_.patch(api::kServices, Charter::kNamespace, Charter::kName, api::PatchType::kMerge,
                        charter.service()));
    }
    written_ = std::move(charter);
    remarks_.set(translate(served, written_.owners).remarks);
    TRY(write_addresses(all));
    return client::Outcome{};
  }

  Json node_addresses() const {
    std::set<std::string> addresses;
    for (const api::ObjectPtr& node : nodes_.all()) addresses.insert(public_address(node));
    Json list;
    for (const std::string& address : addresses)
      if (!address.empty() && list.size() < kMostStatusAddresses) list.emplace_back()["ip"] = address;
    return list;
  }

  // One that cannot be written does not hold up the others.
  Status write_addresses(const std::vector<api::ObjectPtr>& all) {
    const Json addresses = node_addresses();
    Status result;
    std::set<std::string> addressed;
    for (const api::ObjectPtr& object : all) {
      Json ingress = object->json();
      const bool ours = written_.serves(ingress);
      const bool has_them = json::find(ingress, {"status", "loadBalancer", "ingress"}) == addresses;
      if (ours) addressed.insert(object->key());
      if (ours == has_them || (!ours && !addressed_.contains(object->key()))) continue;
      ingress["status"]["loadBalancer"]["ingress"] = ours ? addresses : Json();
      if (auto done = client_.update_status(api::kIngresses, object->meta().ns, std::move(ingress)); !done)
        result = done.error();
    }
    if (result) addressed_ = std::move(addressed);
    return result;
  }

  client::Client& client_;
  const bool enabled_;
  const api::IngressSettings settings_;
  client::Cache &ingresses_, &classes_, &nodes_, &services_;
  Charter written_;                  // also if somebody has deleted its Service
  std::set<std::string> addressed_;  // Ingresses whose addresses are ours to take away
  Remarks remarks_;
  client::Controller controller_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_registrar(client::AddOnContext& context, bool enabled,
                                              api::IngressSettings settings) {
  return std::make_unique<Registrar>(context, enabled, std::move(settings));
}

}  // namespace skerry::ingress
