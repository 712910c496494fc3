#include "kube/client/decode_answer.h"

#include <algorithm>

#include "lib/base/http_reason.h"
#include "lib/base/strings.h"
#include "lib/http/retry_after.h"
#include "lib/json/extent.h"

namespace skerry::client {
namespace {

Result<api::List> decode_list(Json body) {
  api::List list;
  const std::string kind = json::str(body, "kind");
  if (!ends_with(kind, "List")) return internal_error("a list request was answered with kind \"" + kind + "\"");
  const std::string item_kind = kind.substr(0, kind.size() - 4), api_version = json::str(body, "apiVersion");
  list.revision = parse_int(json::str(body, {"metadata", "resourceVersion"})).value_or(0);
  list.continue_token = json::str(body, {"metadata", "continue"});
  if (const Json& n = json::find(body, {"metadata", "remainingItemCount"}); n.is_number_integer())
    list.remaining = n.get<int64_t>();
  auto items = body.find("items");
  if (items == body.end() || !items->is_array()) return list;
  list.items.reserve(items->size());
  for (Json& item : *items) {
    if (!item.is_object()) return internal_error("a list contains an item that is not an object");
    // Lists of Kubernetes leave out what the list itself tells.
    if (!item_kind.empty() && !item.contains("kind")) item["kind"] = item_kind;
    if (!item_kind.empty() && !item.contains("apiVersion")) item["apiVersion"] = api_version;
    list.items.push_back(api::Object::from_json(item));
    item = nullptr;
  }
  return list;
}

}  // namespace

// Servers answer with a Status; whatever stands between may answer anything.
Error error_of_answer(const http::ClientResponse& response, std::string_view body) {
  Error e;
  auto status = json::parse_json_body(body);
  if (status && json::str(*status, "kind") == "Status") {
    e = api::error_from_status(*status, response.status);
  } else {
    std::string text(trim(body.substr(0, 300)));
    e = Error(reason_from_code(response.status),
              "the server answered " + std::to_string(response.status) + (text.empty() ? "" : ": " + text));
    e.code = response.status;
  }
  if (e.retry_after_s == 0)
    e.retry_after_s = static_cast<int>(std::min(http::retry_after(response.headers), seconds(300)).count());
  return e;
}

Result<api::Response> decode_answer(api::Verb verb, http::ClientResponse answer) {
  if (answer.status < 200 || answer.status > 299) return error_of_answer(answer, answer.body);
  api::Response response;
  response.code = answer.status;
  for (auto warning : answer.headers.all("Warning")) response.warnings.emplace_back(warning);
  if (verb != api::Verb::kList) {
    response.object = TRY(api::Object::from_bytes(make_bytes(std::move(answer.body))));
    return response;
  }
  Json body = TRY(json::parse_json(answer.body));
  answer.body = std::string();
  response.list = std::make_shared<api::List>(TRY(decode_list(std::move(body))));
  return response;
}

}  // namespace skerry::client
