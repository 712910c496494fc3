#include "net/certificates/wishes.h"

#include <algorithm>

#include "kube/api/gateway.h"
#include "kube/api/ingress.h"
#include "lib/base/strings.h"
#include "net/certificates/issuer.h"

namespace skerry::issuer {
namespace {

constexpr size_t kMostSecretsOfObject = 100;

std::vector<Json> oldest_wishing_first(const client::Cache& cache) {
  Json::object_t by_age;
  for (const api::ObjectPtr& object : cache.all()) {
    if (!may_wish(*object)) continue;
    Json value = object->json();
    const std::string age = json::str(value, {"metadata", "creationTimestamp"}) + object->key();
    by_age[age] = std::move(value);
  }
  std::vector<Json> all;
  for (auto& entry : by_age) all.push_back(std::move(entry.second));
  return all;
}

bool is_same_wish(const Wish& a, const Wish& b) {
  return a.issuer == b.issuer && a.hosts == b.hosts &&
         std::ranges::equal(a.of, b.of, [](auto& x, auto& y) { return x.uid == y.uid; });
}

}  // namespace

Wishes::Wishes(client::AddOnContext& context, const Settings& settings, client::EventRecorder& events,
               const std::function<void()>& changed)
    : context_(context), settings_(settings), events_(events), services_(context.caches.of(api::kServices)) {
  using Object = const api::ObjectPtr&;
  for (const api::Gvr& kind : context.kinds) context.caches.of(kind).add_handler([=](Object, Object) { changed(); });
  services_.add_handler([=](Object before, Object after) {
    if (api::IngressCharter::stands_in(after ? *after : *before)) changed();
  });
  context.caches.of(api::kConfigMaps).add_handler([=](Object before, Object after) {
    if ((after ? after : before)->key() == api::kHostLedgerKey) changed();
  });
}

std::optional<Wish> Wishes::find(const std::string& secret) const {
  auto wishes = wishes_.lock();
  const auto it = wishes->find(secret);
  return it == wishes->end() ? std::nullopt : std::optional(it->second);
}

// The ledger follows the Ingresses' charter only a moment later.
Result<Owners> Wishes::settle_owners() {
  const auto [ns, name] = api::split_key(api::kHostLedgerKey);
  const auto ledger = context_.client.get(api::kConfigMaps, ns, name);
  if (!ledger && !ledger.error().is(Reason::kNotFound)) return ledger.error();
  const Owners noted = api::hosts_in(ledger ? (*ledger)->json() : Json());
  return api::settle_hosts(api::IngressCharter::of(services_.get(api::IngressCharter::kKey)).owners,
                           {noted.begin(), noted.end()}, noted);
}

void Wishes::add(const api::Gvr& gvr, const Json& object, const Owners& owners, std::map<std::string, Wish>& wishes,
                 std::set<std::string>& refusals) {
  const api::Meta meta = api::parse_meta(object);
  const client::ObjectReference about{
      gvr.api_version(), gvr == api::kIngresses ? "Ingress" : "Gateway", meta.ns, meta.name, meta.uid, "", ""};
  const auto warn = [&](const char* reason, const std::string& why) {
    if (refusals.insert(meta.uid + why).second && !refusals_.contains(meta.uid + why))
      events_.record(about, "Warning", reason, why.substr(0, 1000));
  };
  const auto refuse = [&](const std::string& why) { warn("CertificateRefused", why); };
  const bool cert_manager = context_.catalog.find("cert-manager.io", "v1", "certificates") != nullptr;
  const std::string name = issuer_named_by(object, settings_, cert_manager);
  if (const auto ignored = ignored_annotations(object, settings_, cert_manager); !ignored.empty() && !meta.deleting)
    warn("NotHonoured", join(ignored, "; "));
  if (name.empty() || meta.deleting) return;
  const IssuerSettings* issuer = settings_.find(name);
  if (!issuer) return refuse("the server's settings (acme-email, issuers-file) name no issuer " + in_quotes(name));
  const auto secrets = secrets_named_by(object);
  if (secrets.empty()) return refuse("it names no Secret of its namespace for TLS");
  if (secrets.size() > kMostSecretsOfObject) return refuse("it names more than 100 Secrets");

  for (const auto& [secret, hosts] : secrets) {
    Wish& wish = wishes.try_emplace(api::make_key(meta.ns, secret), Wish{issuer}).first->second;
    if (wish.issuer != issuer) {
      refuse("an older object already requests the Secret " + secret + " from the issuer " + wish.issuer->name);
      continue;
    }
    wish.of.push_back(about);
    if (hosts.empty()) refuse("it names no host for the Secret " + secret);
    std::string refused;
    for (const std::string& host : hosts) {
      const auto place = std::ranges::lower_bound(wish.hosts, host);
      if (place != wish.hosts.end() && *place == host) continue;
      const std::string why = wish.hosts.size() < kMostHosts
                                  ? why_not(meta.ns, host, *issuer, owners, settings_.cluster_domain)
                                  : "a certificate has 100 names at most";
      if (why.empty()) wish.hosts.insert(place, host);
      else refused += (refused.empty() ? "" : "; ") + host + ": " + why;
      if (refused.size() > 1000) break;
    }
    if (!refused.empty()) refuse("no certificate for " + refused);
  }
}

Result<std::vector<std::string>> Wishes::look() {
  const Owners owners = TRY(settle_owners());
  std::map<std::string, Wish> wishes;
  std::set<std::string> refusals;
  for (const api::Gvr& kind : context_.kinds)
    for (const Json& object : oldest_wishing_first(context_.caches.of(kind)))
      add(kind, object, owners, wishes, refusals);
  refusals_ = std::move(refusals);
  std::erase_if(wishes, [](const auto& entry) { return entry.second.hosts.empty(); });

  std::vector<std::string> changed;
  auto current = wishes_.lock();
  for (const auto& [key, wish] : wishes)
    if (!is_same_wish(wish, (*current)[key])) changed.push_back(key);
  for (const auto& entry : *current)
    if (!wishes.contains(entry.first)) changed.push_back(entry.first);
  *current = std::move(wishes);
  return changed;
}

}  // namespace skerry::issuer
