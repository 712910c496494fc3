#include "controllers/dns_charter.h"

#include <utility>

#include "api/dns_settings.h"
#include "client/charter.h"

namespace skerry::controllers {

DnsCharter::DnsCharter(Context& context)
    : Part(context, "dns-charter"), events_(context.client, context.executor, "skerry-dns") {
  for (const api::Gvr* gvr : {&api::kConfigMaps, &api::kServices})
    cache(*gvr).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      const api::Meta& meta = (after ? after : before)->meta();
      if (meta.name == api::DnsSettings::kName && meta.ns == api::DnsSettings::kNamespace)
        queue_.enqueue(api::DnsSettings::kKey);
    });
}

Result<Outcome> DnsCharter::reconcile(const Key& key) {
  using api::DnsSettings;
  const api::ObjectPtr map = cache(api::kConfigMaps).get(key);
  if (!map) {
    TRY(client::remove_charter(client(), DnsSettings::kName));
    return Outcome{};
  }
  const Json written = map->json();
  const Json& data = json::object_or_empty(json::find(written, "data"));
  const auto about = client::reference_to(api::kConfigMaps, "ConfigMap", *map);
  const auto refuse = [&](const std::string& why) {
    if (std::exchange(refused_, map->meta().revision) != map->meta().revision)
      events_.record(about, "Warning", "Refused", why + "; the settings stay as they were");
    return Outcome{};
  };
  if (const auto settings = DnsSettings::parse(data); !settings) return refuse(settings.error().message);

  Json service;
  service["metadata"]["name"] = DnsSettings::kName;
  service["metadata"]["annotations"][DnsSettings::kAnnotation] = json::dump(data);
  const auto done = client::put_charter(client(), std::move(service));
  if (!done) return done.error().is(Reason::kInvalid) ? Result<Outcome>(refuse(done.error().message)) : done.error();
  if (*done) events_.record(about, "Normal", "Accepted", "the settings go to the nodes");
  return Outcome{};
}

}  // namespace skerry::controllers
