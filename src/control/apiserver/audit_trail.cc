#include "control/apiserver/audit_trail.h"

#include <algorithm>

#include "control/apiserver/connect.h"
#include "control/apiserver/render.h"
#include "kube/client/request_url.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

// "10.0.0.7:40312", "[::1]:40312"
std::string without_port(std::string_view address) {
  address = address.substr(0, address.rfind(':'));
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  return std::string(address);
}

// Only the last one is certain; who sends the others may have made them up.
std::vector<std::string> source_ips(const http::Request& request) {
  std::vector<std::string> out;
  const auto add = [&](std::string_view text, bool again) {
    auto address = IpAddress::parse(trim(text));
    if (!address) return;
    std::string known = address->unmapped().str();
    if (again ? out.empty() || out.back() != known : std::find(out.begin(), out.end(), known) == out.end())
      out.push_back(std::move(known));
  };
  constexpr size_t kMost = 20;
  for (std::string_view text : request.headers.tokens("X-Forwarded-For"))
    if (out.size() < kMost) add(text, true);
  add(request.headers.get("X-Real-Ip"), false);
  add(without_port(request.remote_address), true);
  return out;
}

// Even without managedFields. This is checked before the items are copied to remove those.
bool is_too_large_to_log(const api::List& list) {
  size_t bytes = 0;
  for (const api::ObjectPtr& item : list.items) {
    bytes += item->size() - item->managed_fields().size();
    if (bytes > 2 * audit::kMostEventBytes) return true;
  }
  return false;
}

}  // namespace

audit::Asked asked_over_http(const http::Request& request, const Route& route, const api::UserInfo& user,
                             std::string id, WallTime now) {
  audit::Asked asked;
  if (route.is_resource) {
    api::Request as_value;
    as_value.verb = Connect::is_stream(route) && route.wants_watch ? api::Verb::kGet : route.verb;
    as_value.gvr = route.gvr;
    as_value.ns = route.ns;
    as_value.name = route.name;
    as_value.subresource = route.subresource;
    as_value.options.field_selector = request.query().get("fieldSelector");
    asked.attributes = auth::attributes_of(as_value);
  } else {
    asked.attributes.verb = to_lower(request.method);
    asked.attributes.path = request.path;
  }
  asked.attributes.user = user;
  asked.id = std::move(id);
  asked.uri = request.target;
  asked.user_agent = std::string(request.headers.get("User-Agent"));
  asked.source_ips = source_ips(request);
  asked.received = now;
  return asked;
}

audit::Asked asked_in_process(const api::Request& request, std::string id, WallTime now) {
  return {auth::attributes_of(request), std::move(id), client::request_target(request), "skerry", {"127.0.0.1"}, now};
}

std::string failed_credentials(const http::Request& request) {
  std::string tried;
  const auto add = [&](const char* what) { (tried += tried.empty() ? "" : ", ") += what; };
  const std::string header = to_lower(request.headers.get("Authorization"));
  if (starts_with(header, "basic ")) add("basic");
  if (starts_with(header, "bearer ")) add("bearer");
  if (request.peer) add("x509");
  return tried.empty() ? "Authentication failed, no credentials provided"
                       : "Authentication failed, attempted: " + tried;
}

void record_request(audit::Record& record, const api::Request& request) {
  const bool deletes = request.verb == api::Verb::kDelete || request.verb == api::Verb::kDeleteCollection;
  if (!deletes) return record.sent(request.body);
  if (record.wanted().level < audit::Level::kRequest) return;
  if (auto options = json::parse_json(client::request_body(request))) record.sent(*options);
}

void record_response(audit::Record& record, const Result<api::Response>& response, const api::Resource* row,
                     WallTime now) {
  if (!response) return record.answered(response.error());
  record.answered(response->code);
  if (record.wanted().level < audit::Level::kRequestResponse) return;
  if (response->list && is_too_large_to_log(*response->list)) return record.annotate("audit.k8s.io/truncated", "true");
  api::Response shown = *response;
  if (!record.wanted().managed_fields) {
    if (shown.object) shown.object = api::without_managed(shown.object);
    if (shown.list) {
      auto list = std::make_shared<api::List>(*shown.list);
      for (api::ObjectPtr& item : list->items) item = api::without_managed(item);
      shown.list = std::move(list);
    }
  }
  auto rendered = render(shown, row, Form{}, {}, now);
  if (!rendered) return;
  size_t bytes = 0;
  for (const Bytes& part : rendered->parts) bytes += part->size();
  if (bytes > audit::kMostEventBytes) return record.annotate("audit.k8s.io/truncated", "true");
  std::string text;
  text.reserve(bytes);
  for (const Bytes& part : rendered->parts) text += *part;
  record.returned(std::string(trim(text)));
}

}  // namespace skerry::apiserver
