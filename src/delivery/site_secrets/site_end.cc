#include <algorithm>
#include <optional>

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/site_secrets/site_secrets.h"
#include "kube/auth/certificates.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sealed_box.h"

namespace skerry::site_secrets {
namespace {

constexpr char kChangedAtHub[] = "skerry.io/changed-at-hub", kRevisionAtHub[] = "skerry.io/revision-at-hub";

// The time alone misses the removal of a key, and the revisions of a hub that was set up again start from 1.
bool is_newer_at_hub(const Json& content, const Json& annotations) {
  return json::str(content, "changed") > json::str(annotations, kChangedAtHub) ||
         json::integer(content, "revision") > parse_int(json::str(annotations, kRevisionAtHub)).value_or(0);
}

class SiteEnd final : public fleet::SiteFeature, client::Reconciler {
 public:
  SiteEnd(client::AddOnContext& context, fleet::HubLink& link)
      : context_(context),
        link_(link),
        controller_("site-secrets", *this, context.executor),
        delivered_(context.client, context.prompt, api::kSecrets, {fleet::kSharedNamespace, fleet::kFromHub, ""}) {
    delivered_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) { controller_.enqueue(kFeatureName); });
  }
  void start() override {
    delivered_.start();
    controller_.start();
  }
  void stop() override {
    delivered_.stop();
    controller_.stop();
  }

  void connected(const Json& welcome) override {
    // A frame that has come before the welcome is at least as new.
    if (auto state = state_.lock(); state->announced.empty()) state->announced = json::str(welcome, kFeatureName);
    controller_.enqueue(kFeatureName);
  }
  void disconnected() override {
    auto state = state_.lock();
    state->announced.clear();
    state->reported.reset();
  }
  void receive(const fleet::Frame& frame) override {
    if (frame.type != fleet::FrameType::kSecrets) return;
    Json message = json::parse_json(frame.body).value_or(Json());
    auto state = state_.lock();
    state->reported.reset();
    if (message.contains("sealed")) state->received = std::move(message);
    else state->announced = json::str(message, "digest");
    controller_.enqueue(kFeatureName);
  }

 private:
  struct State {
    std::string announced{};  // The hub's digest. It is empty without a connection.
    Json received{};
    std::optional<std::string> reported{};
  };

  Result<client::Outcome> reconcile(const client::Key& /*key*/) override {
    const State state = *state_.lock();
    if (state.announced.empty()) return client::Outcome{};
    const std::string site_secret = TRY(auth::read_secret_file(context_.server_dir + "/site/key"));
    const std::string key = crypt::hmac_sha256(trim(site_secret), kFeatureName);
    if (json::str(state.received, "digest") != state.announced) {
      send(json::object_of("key", base64_encode(TRY(crypt::x25519_public_key(key)))));
      return client::Outcome{};
    }
    const Status written = write_all(key, state.received);
    const std::string problem = written ? "" : fleet::short_line(written.error().message);
    if (std::exchange(state_.lock()->reported, problem) != problem) send(json::object_of("problem", problem));
    return client::Outcome{written ? seconds(0) : seconds(10)};
  }

  void send(const Json& message) { link_.send(fleet::FrameType::kSecretsState, json::dump(message)); }

  // Returns the first error.
  Status write_all(const std::string& key, const Json& received) {
    const std::string text =
        TRY(crypt::unseal_with_key(key, kFeatureName, base64_decode(json::str(received, "sealed")).value_or("")));
    const Json secrets = TRY(json::parse_json(text));
    Status all;
    for (const auto& secret : secrets.items())
      if (const Status written = write(secret.key(), secret.value()); all && !written)
        all = Error(written.error().reason, "cannot write the Secret " + secret.key() + ": " + written.error().message);
    return all;
  }

  Status write(const std::string& name, const Json& content) {
    const Json before = TRY(fleet::read_or_new(context_.client, api::kSecrets, name));
    const bool has_same_data = json::object_or_empty(json::find(before, "data")) == json::find(content, "data");
    if (fleet::is_stored_object(before) && !has_same_data &&
        !json::find(before, {"metadata", "labels"}).contains(fleet::kFromHub))
      return Error(Reason::kAlreadyExists,
                   "the site has its own. To overwrite it, run `kubectl -n kube-system label secret " + name + " " +
                       fleet::kFromHub + "=true` there");
    const Json& annotations = json::find(before, {"metadata", "annotations"});
    if (!has_same_data && !is_newer_at_hub(content, annotations))
      return Error(Reason::kConflict,
                   "the site has a newer one than the hub. Update it at the hub, or run `kubectl -n kube-system "
                   "annotate secret " +
                       name + " " + kChangedAtHub + "-` at the site");
    Json secret = before;
    if (fleet::is_stored_object(before) &&
        json::str(before, "type") != json::str(content, "type")) {  // It is immutable.
      TRY(context_.client.remove(api::kSecrets, fleet::kSharedNamespace, name));
      secret["metadata"] = json::object_of("name", name);
    }
    secret["metadata"]["annotations"][kChangedAtHub] =
        std::max(json::str(content, "changed"), json::str(annotations, kChangedAtHub));
    secret["metadata"]["annotations"][kRevisionAtHub] = std::to_string(json::integer(content, "revision"));
    secret["metadata"]["labels"][fleet::kFromHub] = "true";
    secret["type"] = json::str(content, "type");
    if (!has_same_data) secret["data"] = json::find(content, "data");
    return secret == before ? Status() : fleet::write_back(context_.client, api::kSecrets, secret);
  }

  client::AddOnContext& context_;
  fleet::HubLink& link_;
  Guarded<State> state_;
  client::Controller controller_;
  client::Cache delivered_;
};

}  // namespace

std::unique_ptr<fleet::SiteFeature> make_site_end(client::AddOnContext& context, fleet::HubLink& link) {
  return std::make_unique<SiteEnd>(context, link);
}

Json settings_in(const Json& secret) {
  Json settings = Json::object();
  for (const auto& item : json::object_or_empty(json::find(secret, "data")).items()) {
    const auto text = decode_user_secret(fleet::secret_value(secret, item.key()));
    settings[item.key()] = text && find_invalid_utf8(*text) == std::string::npos ? Json(*text) : Json();
  }
  return settings;
}

}  // namespace skerry::site_secrets
