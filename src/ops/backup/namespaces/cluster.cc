#include "ops/backup/namespaces/cluster.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

// Pages are asked for by their number of items, which is adjusted until they have about kUsualPageBytes.
constexpr size_t kFirstPageItems = 8, kMaxPageItems = 500;
constexpr size_t kUsualPageBytes = 1 << 20, kMaxPageBytes = 8 << 20, kMaxAnswerBytes = 256 << 20;

Error api_refusal(int status, const std::string& body) {
  const Json said = json::parse_json(body).value_or(Json());
  return Error(status == 404 ? Reason::kNotFound : reason_from_name(json::str(said, "reason")),
               printable(json::str(said, "message", std::to_string(status) + " " + body)));
}

std::string root_of_version(const std::string& version) {
  return (version == "v1" ? "/api/" : "/apis/") + encode_s3_path(version);
}

}  // namespace

std::string core_path(const std::string& ns, const std::string& rest) { return "/api/v1/namespaces/" + ns + rest; }

std::string Cluster::Kind::path(const std::string& ns) const {
  return root_of_version(api_version) + "/namespaces/" + ns + "/" + url_encode(plural);
}

Cluster::Cluster(const kubeconfig::RestConfig& config, const Clock& clock, const std::atomic<bool>& interrupted)
    : config_(config),
      clock_(clock),
      interrupted_(interrupted),
      credentials_(config, kubeconfig::Environment::of_process(), clock),
      client_(kubeconfig::client_options(config)) {}

Status Cluster::goes_on() const { return interrupted_ ? Error(Reason::kUnknown, "interrupted") : Status(); }

Result<Json> Cluster::ask(const std::string& method, const std::string& path, const Json& body) {
  const char* type = method == "PATCH" ? "application/merge-patch+json" : "application/json";
  return json::parse_json(TRY(send(method, path, kMaxAnswerBytes, body.is_null() ? nullptr : type, json::dump(body))));
}

Result<std::string> Cluster::post_bytes(const std::string& path, std::string body) {
  return send("POST", path, kMaxAnswerBytes, "application/octet-stream", std::move(body));
}

Result<std::string> Cluster::send(const std::string& method, const std::string& path, size_t max_bytes,
                                  const char* content_type, std::string body) {
  if (method != "DELETE") TRY(goes_on());
  const kubeconfig::Access access = TRY(credentials_.access());
  if (std::exchange(tls_generation_, access.generation) != access.generation) client_.set_tls(access.tls);
  http::ClientRequest request{.method = method, .url = config_.server + path, .headers = access.headers};
  request.max_body_bytes = max_bytes;
  request.detour = detour_;
  if (content_type != nullptr) {
    request.headers.set("Content-Type", content_type);
    request.body = make_bytes(std::move(body));
  }
  http::ClientResponse answer = TRY(client_.send(request));
  if (answer.status / 100 != 2) return api_refusal(answer.status, answer.body);
  return std::move(answer.body);
}

Result<Json> Cluster::list(const std::string& path) {
  Json items = Json::array();
  TRY(for_each(path, [&](Json item) {
    items.push_back(std::move(item));
    return Status();
  }));
  return items;
}

Status Cluster::for_each(const std::string& path, const std::function<Status(Json)>& take, int64_t revision) {
  const std::string start =
      revision == 0 ? "" : "&resourceVersionMatch=Exact&resourceVersion=" + std::to_string(revision);
  std::string next;
  for (size_t limit = kFirstPageItems;;) {
    const std::string query =
        "?limit=" + std::to_string(limit) + (next.empty() ? start : "&continue=" + url_encode(next));
    const auto text = send("GET", path + query, limit > 1 ? kMaxPageBytes : kMaxAnswerBytes);
    if (!text && text.error().is(Reason::kRequestEntityTooLarge) && limit > 1) {
      limit = (limit + 7) / 8;
      continue;
    }
    if (!text) return text.error();
    Json page = TRY(json::parse_json(*text));
    if (!page.contains("items")) return internal_error("the answer for " + path + " is not a list");
    const std::string kind = json::str(page, "kind"), version = json::str(page, "apiVersion");
    for (Json& item : page["items"]) {
      if (!item.contains("kind")) item["kind"] = kind.substr(0, kind.rfind("List"));
      item["apiVersion"] = version;
      // A restore gives an Application's Secret or ConfigMap its field managers back.
      if (revision == 0 && !path.ends_with("/secrets") && !path.ends_with("/configmaps"))
        item["metadata"].erase("managedFields");
      TRY(take(std::move(item)));
    }
    next = json::str(page, {"metadata", "continue"});
    if (next.empty()) return {};
    limit = std::clamp<size_t>(limit * kUsualPageBytes / text->size(), 1, std::min(8 * limit, kMaxPageItems));
  }
}

Result<std::vector<Cluster::Kind>> Cluster::kinds_of(const std::string& version) {
  const auto parts = split(version, '/');
  if (parts.size() > 2 || !std::ranges::all_of(parts, is_dns_subdomain))
    return Error(Reason::kInvalid, "its apiVersion is invalid");
  std::vector<Kind> kinds;
  const Json answer = TRY(ask("GET", root_of_version(version)));
  for (const Json& row : json::list_of(answer, "resources")) {
    const std::vector<std::string> verbs = json::strings(json::find(row, "verbs"));
    if (json::boolean(row, "namespaced") && json::str(row, "name").find('/') == std::string::npos &&
        std::ranges::count(verbs, "list") > 0 && std::ranges::count(verbs, "create") > 0)
      kinds.push_back({version, json::str(row, "kind"), json::str(row, "name")});
  }
  return kinds;
}

Result<std::shared_ptr<http::ChannelSession>> Cluster::exec(const std::string& pod_path, const std::string& word,
                                                            const std::string& argument) {
  return exec_in(pod_path, "holder", {word, argument}, {.in = true, .out = true, .err = true});
}

Result<std::shared_ptr<http::ChannelSession>> Cluster::exec_in(const std::string& pod_path,
                                                               const std::string& container,
                                                               const std::vector<std::string>& command,
                                                               http::ChannelOptions channels) {
  if (!std::exchange(loop_runs_, true)) TRY(loop_->start());
  const kubeconfig::Access access = TRY(credentials_.access());
  http::ChannelRequest request;
  request.client = kubeconfig::client_options(config_);
  request.client.tls = access.tls;
  request.headers = access.headers;
  request.url = config_.server + pod_path + "/exec?container=" + url_encode(container) +
                (channels.in ? "&stdin=true" : "") + (channels.out ? "&stdout=true" : "") +
                (channels.err ? "&stderr=true" : "");
  for (const std::string& argument : command) request.url += "&command=" + url_encode(argument);
  request.channels = channels;
  // A WebSocket would be given up while it waits for other nodes or for the bucket.
  request.transport = http::ChannelRequest::Transport::kSpdy;
  const http::ChannelAnswer answer = TRY(http::open_channels(loop_, request));
  if (!answer.session) return api_refusal(answer.status, answer.body);
  return answer.session;
}

}  // namespace skerry::backup
