#include "control/controllers/dns_charter.h"

#include <utility>

#include "kube/api/dns_settings.h"
#include "kube/client/charter.h"
#include "kube/corefile/translate.h"

namespace skerry::controllers {

DnsCharter::DnsCharter(Context& context)
    : Part(context, "dns-charter"), events_(context.client, context.executor, "skerry-dns") {
  for (const api::Gvr* gvr : {&api::kConfigMaps, &api::kServices})
    cache(*gvr).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      const api::Meta& meta = (after ? after : before)->meta();
      if (meta.ns == api::DnsSettings::kNamespace &&
          (meta.name == api::DnsSettings::kName || meta.name == corefile::kCustomName))
        queue_.enqueue(api::DnsSettings::kKey);
    });
}

void DnsCharter::warn(const api::Object& map, const char* reason, const std::vector<std::string>& messages) {
  if (std::exchange(warned_[map.meta().name + " " + reason], map.meta().revision) == map.meta().revision) return;
  for (const std::string& message : messages)
    events_.record(client::reference_to(api::kConfigMaps, "ConfigMap", map), "Warning", reason, message);
}

Result<Outcome> DnsCharter::reconcile(const Key& key) {
  using api::DnsSettings;
  const api::ObjectPtr own = cache(api::kConfigMaps).get(key),
                       custom = cache(api::kConfigMaps).get(corefile::kCustomKey);
  if (!own && !custom) {
    TRY(client::remove_charter(client(), DnsSettings::kName));
    return Outcome{};
  }
  const auto data_of = [](const api::ObjectPtr& map) -> Json {
    const Json written = map ? map->json() : Json();
    return json::object_or_empty(json::find(written, "data"));
  };
  const auto refuse = [&](const api::ObjectPtr& map, const Error& error) {
    warn(*map, "Refused", {error.message + "; the previous settings remain in effect"});
    return Outcome{};
  };
  Json data = data_of(own);
  if (const auto settings = DnsSettings::parse(data); !settings) return refuse(own, settings.error());
  if (custom) {
    auto translation = corefile::translate(data_of(custom), data);
    if (!translation) return refuse(custom, translation.error());
    warn(*custom, "Unsupported", translation->warnings);
    data = std::move(translation->data);
  }

  Json service;
  service["metadata"]["name"] = DnsSettings::kName;
  service["metadata"]["annotations"][DnsSettings::kAnnotation] = json::dump(data);
  const auto done = client::put_charter(client(), std::move(service));
  if (!done && done.error().is(Reason::kInvalid)) return refuse(own ? own : custom, done.error());
  if (!done) return done.error();
  for (const api::ObjectPtr& map : {own, custom})
    if (map && *done)
      events_.record(client::reference_to(api::kConfigMaps, "ConfigMap", *map), "Normal", "Accepted",
                     "the settings go to the nodes");
  return Outcome{};
}

}  // namespace skerry::controllers
