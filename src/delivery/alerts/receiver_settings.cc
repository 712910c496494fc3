#include "delivery/alerts/receiver_settings.h"

#include <algorithm>

#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/base/user_text.h"

namespace skerry::alerts {
namespace {

// Alertmanager keeps alerts only in memory, and forgets those that are not sent again.
constexpr seconds kAlertmanagerRefresh{60};
constexpr std::string_view kAlertmanagerPath = "/api/v2/alerts";

Error invalid_setting(const std::string& message) { return Error(Reason::kInvalid, message); }

Result<milliseconds> duration_field(const Json& spec, const std::string& key, seconds fallback, seconds least,
                                    seconds most) {
  if (!spec.contains(key)) return milliseconds(fallback);
  const auto value = parse_duration(json::str(spec, key));
  if (!value || *value < least || *value > most)
    return invalid_setting("spec." + key + " must be a duration from " + format_duration(least) + " to " +
                           format_duration(most));
  return std::chrono::floor<milliseconds>(*value);
}

Result<Routing> parse_routing(const Json& spec) {
  Routing routing;
  for (const std::string& name : json::strings(json::find(spec, "alerts"))) {
    if (find_rule(name) == nullptr) return invalid_setting("spec.alerts has the unknown alert " + in_quotes(name));
    routing.alerts.insert(name);
  }
  const auto sites = api::LabelSelector::parse(json::str(spec, "sites"));
  if (!sites) return invalid_setting("spec.sites must be a label selector: " + sites.error().message);
  routing.sites = *sites;
  routing.group_by =
      spec.contains("groupBy") ? json::strings(json::find(spec, "groupBy")) : std::vector<std::string>{"region"};
  for (const std::string& key : routing.group_by)
    if (!is_qualified_name(key)) return invalid_setting("spec.groupBy has the invalid label key " + in_quotes(key));
  // Sites that lose their links within a minute go offline within that minute and one heartbeat of 50 s.
  routing.group_wait = TRY(duration_field(spec, "groupWait", seconds(120), seconds(0), seconds(1800)));
  routing.group_interval = TRY(duration_field(spec, "groupInterval", seconds(300), seconds(0), seconds(1800)));
  routing.repeat_interval =
      TRY(duration_field(spec, "repeatInterval", std::chrono::hours(4), seconds(1), std::chrono::days(365)));
  return routing;
}

// Returns "" if the key is missing. The line break that `echo` leaves is removed.
Result<std::string> one_line_value(const Json& secret, const std::string& key) {
  const auto value = decode_user_secret(fleet::secret_value(secret, key));
  if (!value || std::ranges::any_of(*value, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return invalid_setting("the Secret's key " + key + " must be one line of text");
  return *value;
}

Result<std::string> authorization_header(const Json& secret) {
  const std::string token = TRY(one_line_value(secret, "token"));
  const std::string username = TRY(one_line_value(secret, "username"));
  const std::string password = TRY(one_line_value(secret, "password"));
  if (!token.empty() && !username.empty()) return invalid_setting("the Secret must not have both token and username");
  if (username.empty() && !password.empty()) return invalid_setting("the Secret has a password but no username");
  if (!token.empty()) return "Bearer " + token;
  return username.empty() ? std::string() : "Basic " + base64_encode(username + ":" + password);
}

Result<http::ClientTls> tls_of_secret(const Json& secret) {
  for (const std::string key : {"ca.crt", "tls.crt", "tls.key"})
    if (const std::string pem = fleet::secret_value(secret, key); !pem.empty() && pem.find("-----BEGIN ") == pem.npos)
      return invalid_setting("the Secret's key " + key + " must be in PEM format");
  http::ClientTls tls{.ca_pem = fleet::secret_value(secret, "ca.crt"),
                      .cert_pem = fleet::secret_value(secret, "tls.crt"),
                      .key_pem = fleet::secret_value(secret, "tls.key")};
  if (tls.cert_pem.empty() != tls.key_pem.empty())
    return invalid_setting("the Secret must have both tls.crt and tls.key, or neither");
  return tls;
}

bool is_alertmanager(const Json& receiver) { return json::str(receiver, {"spec", "type"}) == "Alertmanager"; }

}  // namespace

Result<ReceiverSettings> parse_receiver(const Json& receiver) {
  const Json& spec = json::find(receiver, "spec");
  ReceiverSettings settings{.name = json::str(receiver, {"metadata", "name"})};
  settings.routing = TRY(parse_routing(spec));
  settings.timeout = TRY(duration_field(spec, "timeout", seconds(10), seconds(1), seconds(60)));
  settings.send_resolved = json::boolean(spec, "sendResolved", true);
  const Json& labels = json::object_or_empty(json::find(spec, "labels"));
  for (const auto& label : labels.items()) {
    if (label_name(label.key()) != label.key())
      return invalid_setting("spec.labels has the invalid or reserved name " + in_quotes(label.key()));
    settings.labels[label.key()] = json::str(labels, label.key());
  }
  if (is_alertmanager(receiver)) {
    settings.type = ReceiverType::kAlertmanager;
    settings.send_resolved = true;
    settings.routing.repeat_interval = std::min<milliseconds>(settings.routing.repeat_interval, kAlertmanagerRefresh);
  }
  return settings;
}

Result<Endpoint> parse_endpoint(const Json& receiver, const Json& secret) {
  Endpoint endpoint;
  endpoint.url = TRY(one_line_value(secret, "url"));
  const bool secret_has_url = !endpoint.url.empty();
  if (!secret_has_url) endpoint.url = json::str(receiver, {"spec", "url"});
  if (endpoint.url.empty()) return invalid_setting("set spec.url, or the key url in the Secret");
  const auto url = Url::parse(endpoint.url);
  if (!url || (url->scheme != "http" && url->scheme != "https"))
    return invalid_setting("the URL must have the form http://HOST/PATH or https://HOST/PATH");
  if (!url->user_info.empty())
    return invalid_setting("the URL must not contain credentials. Use the Secret's keys username and password");
  endpoint.origin = url->scheme + "://" + url->authority();
  if (is_alertmanager(receiver)) {
    std::string path = url->path;
    while (path.ends_with('/')) path.pop_back();
    if (!path.ends_with(kAlertmanagerPath)) path += kAlertmanagerPath;
    endpoint.url = endpoint.origin + path + url->query;
  }
  endpoint.authorization = TRY(authorization_header(secret));
  endpoint.client.tls = TRY(tls_of_secret(secret));
  // Otherwise, whoever can write a receiver could send the credentials in any Secret to a server of their own.
  if (!secret_has_url && (!endpoint.authorization.empty() || !endpoint.client.tls.key_pem.empty()))
    return invalid_setting("the Secret has credentials, which are only sent to its own key url. Move spec.url there");
  endpoint.client.proxy = TRY(one_line_value(secret, "proxy"));
  if (!endpoint.client.proxy.empty() && !Url::parse(endpoint.client.proxy))
    return invalid_setting("the Secret's key proxy must be a URL");
  return endpoint;
}

}  // namespace skerry::alerts
