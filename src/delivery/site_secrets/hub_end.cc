#include "delivery/fleet/hub/door.h"
#include "delivery/fleet/hub/restored.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/site_secrets/site_secrets.h"
#include "lib/base/strings.h"
#include "lib/crypto/sealed_box.h"
#include "lib/crypto/sha256.h"

namespace skerry::site_secrets {
namespace {

constexpr size_t kMaxSiteSecretsBytes = 128 << 10;
constexpr char kNotDelivered[] = "SecretsNotDelivered";

// Empty if its name is not SITE.NAME.
std::string site_of_secret(const api::Object& secret) {
  const size_t dot = secret.meta().name.find('.');
  return dot == std::string::npos ? "" : secret.meta().name.substr(0, dot);
}

std::string time_of_last_change(const Json& secret) {
  std::string last = json::str(secret, {"metadata", "creationTimestamp"});
  for (const Json& entry : json::list_of(json::find(secret, "metadata"), "managedFields"))
    last = std::max(last, json::str(entry, "time"));
  return last;
}

class HubEnd final : public fleet::HubFeature {
 public:
  explicit HubEnd(client::AddOnContext& context)
      : client_(context.client),
        random_(context.random),
        sites_(context.caches.of(fleet::sites_gvr())),
        secrets_(context.client, context.prompt, api::kSecrets, {fleet::kSiteSecretsNamespace, "", ""}),
        restored_(context.client, context.prompt, api::kConfigMaps,
                  {fleet::kSharedNamespace, "", std::string("metadata.name=") + api::kRestoredHubMap}) {
    restored_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
      has_changed_ = true;
      if (after) return;
      for (const api::ObjectPtr& site : sites_.all()) announce(site->meta().name);
    });
    secrets_.add_index("site", [](const api::Object& secret) { return std::vector{site_of_secret(secret)}; });
    secrets_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      has_changed_ = true;
      announce(site_of_secret(*(after ? after : before)));
    });
    sites_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (!before || !after) has_changed_ = true;
      if (!after) links_.lock()->erase(before->meta().name);
    });
  }
  void start() override {
    secrets_.start();
    restored_.start();
  }
  void stop() override {
    restored_.stop();
    secrets_.stop();
  }

  void connected(const fleet::VisitPtr& visit, Json& welcome) override {
    (*links_.lock())[visit->occasion.site] = {visit};
    const Json secrets = secrets_of(visit->occasion.site);
    if (secrets.empty() || !visit->features.contains(kFeatureName)) note_old_version(*visit, !secrets.empty());
    else welcome[kFeatureName] = crypt::sha256_hex(json::dump(secrets));
  }

  bool handles(fleet::FrameType type) const override { return type == fleet::FrameType::kSecretsState; }

  Status receive(const fleet::VisitPtr& visit, const fleet::Frame& frame) override {
    if (frame.body.size() > 2048) return Error(Reason::kRequestEntityTooLarge, "the state of its Secrets is too large");
    const Json state = TRY(json::parse_json(frame.body));
    if (!state.contains("key")) {
      visit->faults[kNotDelivered] = fleet::short_line(json::str(state, "problem"));
      return {};
    }
    const std::string& site = visit->occasion.site;
    if (std::exchange((*links_.lock())[site].was_sent, true)) return {};
    if (Status checked = fleet::check_not_restored(client_); !checked) {
      if (!checked.error().is(Reason::kConflict)) return checked;
      visit->faults[kNotDelivered] = checked.error().message;
      return {};
    }
    const std::string text = json::dump(secrets_of(site));
    Json reply = json::object_of("digest", crypt::sha256_hex(text));
    if (text.size() > kMaxSiteSecretsBytes) {
      visit->faults[kNotDelivered] = "its Secrets at the hub exceed 128 KiB, so none is delivered";
      return {};
    }
    const std::string key = base64_decode(json::str(state, "key")).value_or("");
    reply["sealed"] = base64_encode(TRY(crypt::seal_to_key(key, kFeatureName, text, random_)));
    visit->send(fleet::FrameType::kSecrets, json::dump(reply));
    return {};
  }

  std::vector<std::string> notes() override {
    if (!has_changed_.exchange(false)) return notes_;
    notes_ = find_mistakes();
    if (!restored_.all().empty()) notes_.emplace_back(fleet::kRestoredMessage);
    auto links = links_.lock();
    for (const auto& [site, link] : *links)
      if (const fleet::VisitPtr visit = link.visit.lock(); visit && !visit->features.contains(kFeatureName))
        note_old_version(*visit, !secrets_.by_index("site", site).empty());
    return notes_;
  }

 private:
  struct Link {
    std::weak_ptr<fleet::Visit> visit{};
    bool was_sent = false;  // since the last change
  };

  static void note_old_version(fleet::Visit& visit, bool has_secrets) {
    visit.faults[kNotDelivered] = has_secrets ? "its version cannot receive Secrets from the hub" : "";
  }

  Json secrets_of(const std::string& site) const {
    Json all = Json::object();
    for (const api::ObjectPtr& object : secrets_.by_index("site", site)) {
      const Json secret = object->json_to_show();
      all[object->meta().name.substr(site.size() + 1)] =
          json::object_of("changed", time_of_last_change(secret), "revision", object->meta().revision, "type",
                          json::str(secret, "type"), "data", json::object_or_empty(json::find(secret, "data")));
    }
    return all;
  }

  void announce(const std::string& site) {
    const std::string digest = crypt::sha256_hex(json::dump(secrets_of(site)));
    auto links = links_.lock();
    const auto link = links->find(site);
    const fleet::VisitPtr visit = link == links->end() ? nullptr : link->second.visit.lock();
    if (!visit || !visit->features.contains(kFeatureName)) return;
    link->second.was_sent = false;
    visit->send(fleet::FrameType::kSecrets, json::dump(json::object_of("digest", digest)));
  }

  // The first of each kind.
  std::vector<std::string> find_mistakes() const {
    std::vector<std::string> found(2);
    std::map<std::string, std::string> users;  // of each access key
    for (const api::ObjectPtr& secret : secrets_.all()) {
      const std::string site = site_of_secret(*secret);
      if (found[0].empty() && !sites_.get(site))
        found[0] = "the Secret " + secret->key() + " reaches no site: its name must be SITE.NAME";
      if (!found[1].empty() || secret->meta().name != site + "." + kSettingsSecret) continue;
      const std::string key = json::str(settings_in(secret->json()), "s3-access-key");
      if (const auto [other, is_new] = users.emplace(key, site); !is_new && !key.empty())
        found[1] = other->second + " and " + site + " share an S3 access key, so they can delete each other's backups";
    }
    std::erase(found, "");
    return found;
  }

  client::Client& client_;
  Random& random_;
  client::Cache& sites_;
  Guarded<std::map<std::string, Link>> links_;
  std::atomic<bool> has_changed_{false};
  std::vector<std::string> notes_;  // under the hub's lock
  client::Cache secrets_, restored_;
};

}  // namespace

Result<std::unique_ptr<fleet::HubFeature>> make_hub_end(client::AddOnContext& context) {
  return std::unique_ptr<fleet::HubFeature>(std::make_unique<HubEnd>(context));
}

}  // namespace skerry::site_secrets
