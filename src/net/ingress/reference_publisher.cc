#include "net/ingress/reference_publisher.h"

#include "kube/api/ingress_references.h"
#include "lib/base/strings.h"

namespace skerry::ingress {

ReferencePublisher::ReferencePublisher(client::AddOnContext& context, std::function<void()> changed)
    : context_(context), changed_(std::move(changed)) {
  context.caches.of(api::kServices).add_handler([this](auto& before, auto& after) {
    note_change(api::kServices, before, after);
  });
}

void ReferencePublisher::stop() {
  for (auto& [gvr, cache] : watches_) cache->stop();
}

Result<std::set<Remark>> ReferencePublisher::publish(const std::vector<Json>& ingresses, const Owners& owners) {
  read_.lock()->clear();
  failure_ = {};
  std::map<api::Gvr, std::vector<std::string>> listed;
  const auto keys_once = [&](const api::Gvr& gvr) {
    return listed.contains(gvr) ? listed[gvr] : listed[gvr] = keys(gvr);
  };
  ResolvedReferences references({[this](auto& gvr, auto& key) { return find(gvr, key); }, keys_once});
  Translation translation = translate(ingresses, owners, references);
  TRY(Status(failure_));
  TRY(write(references.published()));
  return std::move(translation.remarks);
}

void ReferencePublisher::note_change(const api::Gvr& gvr, const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const auto was_read = [&](const std::string& key) { return read_.lock()->contains({gvr.resource, key}); };
  if (was_read("") || was_read((after ? after : before)->key())) changed_();
}

void ReferencePublisher::watch(const api::Gvr& gvr, const std::string& key) {
  read_.lock()->emplace(gvr.resource, key);
  if (gvr == api::kServices || watches_.contains(gvr)) return;
  auto& cache = watches_[gvr] = std::make_unique<client::Cache>(context_.client, context_.prompt, gvr);
  cache->add_handler([this, gvr](auto& before, auto& after) { note_change(gvr, before, after); });
  cache->on_listed(changed_);  // an object may have been deleted before the watch began
  cache->start();
}

// Not from the watch's cache, which may not be filled yet.
Json ReferencePublisher::find(const api::Gvr& gvr, const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  if (!is_dns_subdomain(name) || (!ns.empty() && !is_dns_label(ns))) return {};
  watch(gvr, key);
  const auto object = context_.client.get(gvr, ns, name);
  if (!object && !object.error().is(Reason::kNotFound)) failure_ = object.error();
  return object ? (*object)->json() : Json();
}

std::vector<std::string> ReferencePublisher::keys(const api::Gvr& gvr) {
  watch(gvr, "");
  std::vector<std::string> all;
  const auto list = context_.client.list(gvr);
  if (list) {
    for (const api::ObjectPtr& object : list->items) all.push_back(object->key());
  } else if (!list.error().is(Reason::kNotFound) ||
             context_.client.get(api::kCustomResourceDefinitions, "", gvr.group_resource())) {
    failure_ = list.error();  // just after a start, a CRD exists before its kind is served
  }
  return all;
}

Status ReferencePublisher::write(const Json& published) {
  using Place = api::IngressReferences;
  client::Client& client = context_.client;
  if (!published.is_null()) watch(api::kSecrets, api::make_key(Place::kNamespace, Place::kName));
  const auto there = client.get(api::kSecrets, Place::kNamespace, Place::kName);
  if (!there && !there.error().is(Reason::kNotFound)) return there.error();
  if (published.is_null()) return there ? client.remove(api::kSecrets, Place::kNamespace, Place::kName) : Status();
  Json secret = there ? (*there)->json() : Json();
  const std::string text = base64_encode(json::dump(published));
  if (json::str(secret, {"data", Place::kField}) == text) return {};
  secret["metadata"]["name"] = Place::kName;
  secret["data"][Place::kField] = text;
  TRY(there ? client.update(api::kSecrets, Place::kNamespace, secret)
            : client.create(api::kSecrets, Place::kNamespace, secret));
  return {};
}

}  // namespace skerry::ingress
