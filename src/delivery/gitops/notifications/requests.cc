#include "delivery/gitops/notifications/requests.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"

namespace skerry::gitops::notifications {
namespace {

using json::object_of;
using Built = Result<http::ClientRequest>;

std::string severity_text(const Event& event) { return event.is_error ? "error" : "info"; }

std::string controller_name(const Event& event) {
  return event.object.api_version.substr(0, event.object.api_version.find('.')) + "-controller";
}

std::string subject_text(const Event& event) {
  return to_lower(event.object.kind) + "/" + event.object.name + "." + event.object.ns;
}

std::string plain_text(const Event& event) {
  std::string text = (event.is_error ? "Error: " : "") + subject_text(event) + "\n" + event.message;
  for (const auto& [key, value] : event.metadata) text.append("\n- ").append(key).append(": ").append(value);
  return text;
}

Json metadata_list(const Event& event, std::string_view name_field) {
  Json list = Json::array();
  for (const auto& [key, value] : event.metadata) list.push_back(object_of(name_field, key, "value", value));
  return list;
}

Json list_with(Json item) {
  Json list = Json::array();
  list.push_back(std::move(item));
  return list;
}

Url below(Url url, const std::string& path) {
  while (url.path.ends_with('/')) url.path.pop_back();
  url.path += path;
  return url;
}

http::ClientRequest post_json(const Url& url, const Json& body, const std::string& bearer_token = "") {
  http::ClientRequest request{.method = "POST",
                              .url = url.scheme + "://" + url.authority() + url.path + url.query,
                              .body = make_bytes(json::dump(body))};
  request.headers.set("Content-Type", "application/json");
  if (!url.user_info.empty())
    request.headers.set("Authorization", "Basic " + base64_encode(url_decode(url.user_info).value_or(url.user_info)));
  if (!bearer_token.empty()) request.headers.set("Authorization", "Bearer " + bearer_token);
  return request;
}

Built generic_request(const Provider& provider, const Event& event) {
  const ObjectId& id = event.object;
  Json body = object_of("severity", severity_text(event), "timestamp", format_rfc3339(event.time), "message",
                        event.message, "reason", event.reason, "reportingController", controller_name(event));
  body["involvedObject"] =
      object_of("apiVersion", id.api_version, "kind", id.kind, "namespace", id.ns, "name", id.name, "uid", event.uid);
  if (!event.metadata.empty()) body["metadata"] = event.metadata;
  http::ClientRequest request = post_json(provider.address, body);
  request.headers.set("Gotk-Component", controller_name(event));
  for (const auto& [name, value] : provider.headers) request.headers.set(name, value);
  if (provider.type == "generic-hmac")
    request.headers.set("X-Signature", "sha256=" + hex_encode(crypt::hmac_sha256(provider.token, *request.body)));
  return request;
}

// Slack reads <...> as a link or a mention.
std::string escape_for_slack(const std::string& text) {
  std::string out;
  for (const char c : text) out += c == '<' ? "&lt;" : c == '>' ? "&gt;" : c == '&' ? "&amp;" : std::string(1, c);
  return out;
}

Json slack_message(const Provider& provider, const Event& event) {
  Json attachment = object_of("color", event.is_error ? "danger" : "good", "author_name", subject_text(event), "text",
                              event.message, "fields", metadata_list(event, "title"));
  attachment["fallback"] = subject_text(event) + ": " + event.message.substr(0, event.message.find('\n'));
  return object_of("username", provider.username.empty() ? controller_name(event) : provider.username, "attachments",
                   list_with(std::move(attachment)));
}

Built slack_request(const Provider& provider, const Event& event) {
  Event escaped = event;
  escaped.message = escape_for_slack(event.message);
  for (auto& entry : escaped.metadata) entry.second = escape_for_slack(entry.second);
  Json body = slack_message(provider, escaped);
  if (!provider.channel.empty()) body["channel"] = provider.channel;
  return post_json(provider.address, body, provider.token);
}

// Discord accepts Slack's format below a webhook's URL.
Built discord_request(const Provider& provider, const Event& event) {
  const Url& url = provider.address;
  return post_json(url.path.ends_with("/slack") ? url : below(url, "/slack"), slack_message(provider, event));
}

Built teams_request(const Provider& provider, const Event& event) {
  const Json blocks = Json::array(
      {object_of("type", "TextBlock", "text", subject_text(event), "size", "large", "weight", "bolder", "wrap", true),
       object_of("type", "TextBlock", "text", event.message, "color", event.is_error ? "attention" : "default", "wrap",
                 true),
       object_of("type", "FactSet", "facts", metadata_list(event, "title"))});
  const Json card = object_of("$schema", "http://adaptivecards.io/schemas/adaptive-card.json", "type", "AdaptiveCard",
                              "version", "1.4", "body", blocks);
  const Json attachment = object_of("contentType", "application/vnd.microsoft.card.adaptive", "content", card);
  return post_json(provider.address, object_of("type", "message", "attachments", list_with(attachment)));
}

Built telegram_request(const Provider& provider, const Event& event) {
  constexpr size_t kMaxTelegramText = 4096;
  const auto chat = split(provider.channel, ':');
  Json body = object_of("chat_id", chat[0], "text", plain_text(event).substr(0, kMaxTelegramText));
  if (chat.size() > 1) body["message_thread_id"] = chat[1];
  return post_json(below(provider.address, "/bot" + provider.token + "/sendMessage"), body);
}

Built matrix_request(const Provider& provider, const Event& event) {
  const std::string text = plain_text(event);
  // The homeserver recognizes a retry by this ID.
  const std::string transaction = crypt::sha256_hex(event.uid + format_rfc3339(event.time, 6) + text);
  const std::string path = "/_matrix/client/r0/rooms/" + url_encode(provider.channel) + "/send/m.room.message/";
  http::ClientRequest request = post_json(below(provider.address, path + transaction),
                                          object_of("msgtype", "m.text", "body", text), provider.token);
  request.method = "PUT";
  return request;
}

Built alertmanager_request(const Provider& provider, const Event& event) {
  Json alert = object_of("status", "firing", "startsAt", format_rfc3339(event.time));
  alert["annotations"]["message"] = event.message;
  for (const auto& [key, value] : event.metadata) alert[key == "summary" ? "annotations" : "labels"][key] = value;
  // Flux capitalizes only the reason's first letter, and users' routes match on that name.
  std::string reason = to_lower(event.reason);
  if (!reason.empty()) reason[0] = event.reason[0];
  alert["labels"].update(object_of("alertname", "Flux" + event.object.kind + reason, "severity", severity_text(event),
                                   "reason", event.reason, "kind", event.object.kind, "name", event.object.name,
                                   "namespace", event.object.ns, "reportingcontroller", controller_name(event)));
  http::ClientRequest request = post_json(provider.address, list_with(std::move(alert)), provider.token);
  if (!provider.password.empty())
    request.headers.set("Authorization", "Basic " + base64_encode(provider.username + ":" + provider.password));
  return request;
}

// "HealthCheckFailed" becomes "health check failed".
std::string reason_in_words(const std::string& reason) {
  std::string words;
  for (const char c : reason) {
    if (c >= 'A' && c <= 'Z' && !words.empty()) words += ' ';
    words += c;
  }
  return to_lower(words);
}

// "/OWNER/REPOSITORY"
std::string repository_path(const Url& address) {
  const std::string path = below(address, "").path;
  return path.ends_with(".git") ? path.substr(0, path.size() - 4) : path;
}

Built commit_status_request(const Provider& provider, const Event& event) {
  const std::string commit = event.revision.substr(event.revision.rfind(':') + 1);
  if ((commit.size() != 40 && commit.size() != 64) || commit.find_first_not_of("0123456789abcdef") != commit.npos)
    return Error(Reason::kInvalid, "the revision " + in_quotes(event.revision) + " is not a Git commit");
  Url api = provider.address;
  api.path = "/repos" + repository_path(provider.address) + "/statuses/" + commit;
  if (to_lower(api.host) == "github.com") api.host = "api.github.com";
  else api.path = (provider.type == "gitea" ? "/api/v1" : "/api/v3") + api.path;
  const std::string context =
      to_lower(event.object.kind) + "/" + event.object.name + "/" + provider.uid.substr(0, provider.uid.find('-'));
  const Json body = object_of("state", event.is_error ? "failure" : "success", "context", context, "description",
                              reason_in_words(event.reason));
  return post_json(api, body, provider.token);
}

struct ProviderType {
  std::string_view name;
  Built (*build)(const Provider&, const Event&);
  bool needs_token = false, needs_channel = false;
};

constexpr ProviderType kProviderTypes[] = {
    {.name = "alertmanager", .build = alertmanager_request},
    {.name = "discord", .build = discord_request},
    {.name = "generic", .build = generic_request},
    {.name = "generic-hmac", .build = generic_request, .needs_token = true},
    {.name = "gitea", .build = commit_status_request, .needs_token = true},
    {.name = "github", .build = commit_status_request, .needs_token = true},
    {.name = "matrix", .build = matrix_request, .needs_token = true, .needs_channel = true},
    {.name = "msteams", .build = teams_request},
    {.name = "slack", .build = slack_request},
    {.name = "telegram", .build = telegram_request, .needs_token = true, .needs_channel = true},
};

Result<ProviderType> find_provider_type(const std::string& name) {
  std::vector<std::string> names;
  for (const ProviderType& type : kProviderTypes) {
    if (type.name == name) return type;
    names.emplace_back(type.name);
  }
  return Error(Reason::kInvalid,
               "Skerry does not support the Provider type " + in_quotes(name) + ". It supports " + join(names, ", "));
}

}  // namespace

Status check_provider_type(const std::string& type) {
  TRY(find_provider_type(type));
  return {};
}

bool sets_commit_status(const std::string& type) {
  const auto found = find_provider_type(type);
  return found && found->build == commit_status_request;
}

Status check_required_fields(const Provider& provider) {
  const ProviderType type = TRY(find_provider_type(provider.type));
  const auto needs = [&](const char* what) {
    return Error(Reason::kInvalid, "the type " + provider.type + " needs " + what);
  };
  if (type.needs_token && provider.token.empty()) return needs("a Secret with the key token");
  if (type.needs_channel && provider.channel.empty()) return needs("spec.channel");
  if (sets_commit_status(provider.type) && std::ranges::count(repository_path(provider.address), '/') != 2)
    return needs("an address of the form https://HOST/OWNER/REPOSITORY");
  return {};
}

Result<http::ClientRequest> request_for(const Provider& provider, const Event& event) {
  return TRY(find_provider_type(provider.type)).build(provider, event);
}

}  // namespace skerry::gitops::notifications
