#include "control/apiserver/availability.h"

#include "lib/base/strings.h"
#include "lib/json/extent.h"

namespace skerry::apiserver {
namespace {

constexpr std::chrono::seconds kLookAgain{30}, kAnswerWithin{5};
constexpr Backoff kAfterFailure{std::chrono::milliseconds(200), std::chrono::seconds(30)};
constexpr int kTries = 3;  // one pod of several may be away without being known to be
constexpr size_t kLargestSchema = 2 << 20, kMostResourceValues = 20'000;

// Of a whole OpenAPI document (version 2) what is this group's and version's: its paths and all definitions.
std::string part_of_openapi(const std::string& text, const api::RemoteApi& api) {
  if (text.size() > kLargestSchema) return "";
  auto document = json::parse_json_body(text, 2 * kMostResourceValues);  // whoever asks for OpenAPI has it parsed
  if (!document) return "";
  Json paths = Json::object();
  const std::string prefix = "/apis/" + api.api_version() + "/";
  for (const auto& [path, item] : json::object_or_empty(json::find(*document, "paths")).items())
    if (path.starts_with(prefix)) paths[path] = item;
  if (paths.empty()) return "";
  return json::dump(
      {{"paths", std::move(paths)}, {"definitions", json::object_or_empty(json::find(*document, "definitions"))}});
}

}  // namespace

Result<client::Outcome> Availability::reconcile(const client::Key& name) {
  const auto object = registry_.find(api::kApiServices, "", name);
  const auto [group, version] = api::split_api_service_name(name);
  const RemoteApiPtr remote = aggregation_.apis().find(group, version);
  if (!object || !remote) {
    failures_.lock()->erase(name);
    return client::Outcome{};
  }
  const Finding finding = look(remote->api);
  if (registry_.leads()) TRY(tell(object, finding));  // servers that see it differently would write in turns
  auto failures = failures_.lock();
  if (finding.status == "True") {
    failures->erase(name);
    return client::Outcome{kLookAgain};
  }
  const auto [failure, first] = failures->try_emplace(name, kAfterFailure);
  if (first && remote->api.available) aggregation_.apis().record_outage(name, finding.reason);
  return client::Outcome{failure->second.next()};
}

Availability::Finding Availability::look(const api::RemoteApi& api) const {
  const std::string service = "service/" + api.service + " in " + in_quotes(api.ns);
  const auto object = registry_.find(api::kServices, api.ns, api.service);
  if (!object) return {"False", "ServiceNotFound", service + " is not present"};
  const Json spec = json::find(object->json(), "spec");
  if (json::str(spec, "type") == "ExternalName") return ask(api);
  std::string port_name;
  bool listens = false;
  for (const auto& port : json::array_or_empty(json::find(spec, "ports"))) {
    if (json::integer(port, "port") != api.port) continue;
    port_name = json::str(port, "name");
    listens = true;
  }
  if (!listens) return {"False", "ServicePortError", service + " is not listening on port " + std::to_string(api.port)};
  bool has_slice = false;
  for (const auto& slice : registry_.objects(api::kEndpointSlices, api.ns)) {
    const std::string* owner = api::find_label(slice->meta().labels, "kubernetes.io/service-name");
    has_slice = has_slice || (owner != nullptr && *owner == api.service);
  }
  if (!has_slice) return {"False", "EndpointsNotFound", "cannot find endpointslices for " + service};
  if (!aggregation_.endpoint_of(api))
    return {"False", "MissingEndpoints",
            "endpointslices for " + service + " have no addresses with port name " + in_quotes(port_name)};
  Finding finding;
  for (int i = 0; i < kTries && finding.status != "True"; ++i) finding = ask(api);
  return finding;
}

Availability::Finding Availability::ask(const api::RemoteApi& api) const {
  const std::string path = "/apis/" + api.api_version();
  const auto answer = aggregation_.fetch(api, path, kAnswerWithin);
  if (!answer) return {"False", "FailedDiscoveryCheck", answer.error().message};
  if (answer->status < 200 || answer->status > 299)
    return {"False", "FailedDiscoveryCheck",
            "failing or missing response from https://" + api.server_name() + ":" + std::to_string(api.port) + path +
                ": bad status from it: " + std::to_string(answer->status)};
  auto resources = json::parse_json_body(answer->body, kMostResourceValues);  // it is kept
  read_documents(api, resources && resources->is_object() ? std::move(*resources) : Json());
  return {"True", "Passed", "all checks passed"};
}

// A server that has no OpenAPI works all the same.
void Availability::read_documents(const api::RemoteApi& api, Json resources) const {
  const RemoteApiPtr known = aggregation_.apis().find(api.group, api.version);
  if (!known) return;
  RemoteDocuments documents = *known->documents;
  const bool same = documents.resources == resources;
  if (same && !documents.resources.is_null()) return;  // its schemas change with its resources, if at all
  documents.resources = std::move(resources);
  if (auto index = aggregation_.fetch(api, "/openapi/v3", kAnswerWithin); index && index->status == 200)
    if (auto paths = json::parse_json_body(index->body)) {
      const std::string url = json::str(*paths, {"paths", "apis/" + api.api_version(), "serverRelativeURL"});
      const size_t hash = url.find("hash=");
      documents.openapi_v3 = hash == std::string::npos ? (url.empty() ? "" : "0") : url.substr(hash + 5);
    }
  if (auto answer = aggregation_.fetch(api, "/openapi/v2", kAnswerWithin); answer && answer->status == 200)
    documents.openapi_v2 = part_of_openapi(answer->body, api);
  aggregation_.apis().learn(api.name(), std::move(documents));
}

Status Availability::tell(const api::ObjectPtr& object, const Finding& finding) {
  Json value = object->json();
  Json& conditions = value["status"]["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  Json* known = nullptr;
  for (Json& condition : conditions)
    if (json::str(condition, "type") == "Available") known = &condition;
  const std::string before = known != nullptr ? json::str(*known, "status") : "";
  if (known != nullptr && before == finding.status && json::str(*known, "reason") == finding.reason &&
      json::str(*known, "message") == finding.message)
    return {};
  if (known == nullptr) known = &conditions.emplace_back(Json{{"type", "Available"}});
  if (before != finding.status) (*known)["lastTransitionTime"] = format_rfc3339(clock_.now());
  (*known)["status"] = finding.status;
  (*known)["reason"] = finding.reason;
  (*known)["message"] = finding.message;
  auto written = client_.update_status(api::kApiServices, "", std::move(value));
  return written || written.error().is(Reason::kNotFound) ? Status() : Status(written.error());
}

}  // namespace skerry::apiserver
