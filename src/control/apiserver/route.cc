#include "control/apiserver/route.h"

#include <vector>

#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kMaxSegments = 64;

struct Segments {
  std::vector<std::string> decoded;
  std::vector<size_t> offset;  // of each in the raw path
  bool ok = true;
};

Segments cut(std::string_view path) {
  Segments s;
  s.decoded.reserve(8);
  s.offset.reserve(8);
  size_t at = 0;
  while (at < path.size() && path[at] == '/') ++at;
  while (at < path.size()) {
    size_t end = path.find('/', at);
    if (end == std::string_view::npos) end = path.size();
    auto decoded = url_decode(path.substr(at, end - at));
    if (!decoded || s.decoded.size() == kMaxSegments) {
      s.ok = s.decoded.size() == kMaxSegments;  // deep proxy paths are fine: only the head matters
      return s;
    }
    s.offset.push_back(at);
    s.decoded.push_back(std::move(*decoded));
    at = end + 1;
  }
  return s;
}

Result<int64_t> parse_number(const http::Query& query, std::string_view name) {
  std::string v = query.get(name);
  if (v.empty()) return int64_t{0};
  auto n = parse_int(v);
  if (!n) return Error(Reason::kBadRequest, "strconv.ParseInt: parsing \"" + v + "\": invalid syntax");
  return *n;
}

bool is_proxy(const std::string& subresource) { return subresource == "proxy"; }

// A safeguard of the wrong type must not be ignored.
Status check_delete_options(const Json& body) {
  const Json &dry_run = json::find(body, "dryRun"), &preconditions = json::find(body, "preconditions");
  const auto check = [](const Json& parent, const std::string& key, Json::value_t type) -> Status {
    const Json& value = json::find(parent, key);
    if (value.is_null() || value.type() == type) return {};
    return Error(Reason::kBadRequest, key + " must be of the type " + Json(type).type_name());
  };
  TRY(check(body, "dryRun", Json::value_t::array));
  if (!std::ranges::all_of(dry_run, &Json::is_string))
    return Error(Reason::kBadRequest, "dryRun must be a list of strings");
  TRY(check(body, "propagationPolicy", Json::value_t::string));
  TRY(check(body, "orphanDependents", Json::value_t::boolean));
  TRY(check(body, "preconditions", Json::value_t::object));
  for (const std::string key : {"uid", "resourceVersion"}) {
    TRY(check(preconditions, key, Json::value_t::string));
    if (json::find(preconditions, key) == "") return Error(Reason::kBadRequest, key + " must not be empty");
  }
  return {};
}

Status set_dry_run(const std::vector<std::string>& values, api::Options& options) {
  for (const auto& v : values) {
    if (v == "All") {
      options.dry_run = true;
      continue;
    }
    return Error(Reason::kBadRequest, "invalid dryRun: \"" + v + "\": supported values: \"All\"");
  }
  return {};
}

}  // namespace

Route parse_route(std::string_view method, std::string_view raw_path, const http::Query& query) {
  Route route;
  Segments all = cut(raw_path);
  auto& parts = all.decoded;
  bool core = !parts.empty() && parts[0] == "api";
  size_t head = core ? 2 : 3;
  if (!all.ok || (!core && (parts.empty() || parts[0] != "apis")) || parts.size() <= head) return route;
  route.gvr.group = core ? "" : parts[1];
  route.gvr.version = core ? parts[1] : parts[2];
  size_t i = head;
  bool watch_path = parts[i] == "watch";
  if (watch_path && ++i == parts.size()) return route;

  size_t left = parts.size() - i;
  if (parts[i] == "namespaces" && left > 1) {
    route.ns = parts[i + 1];
    // /namespaces/<name>/status is about the namespace itself, /namespaces/<name>/pods is not.
    if (left > 2 && parts[i + 2] != "status" && parts[i + 2] != "finalize") {
      i += 2;
      left -= 2;
    } else {
      route.ns.clear();
    }
  }
  route.gvr.resource = parts[i];
  if (left > 1) route.name = parts[i + 1];
  if (left > 2) route.subresource = parts[i + 2];
  if (left > 3) {
    if (!is_proxy(route.subresource)) return {};
    route.rest = std::string(raw_path.substr(all.offset[i + 3] - 1));
  } else if (is_proxy(route.subresource) && !raw_path.empty() && raw_path.back() == '/') {
    route.rest = "/";
  }
  if (route.gvr.resource.empty() || (left > 1 && route.name.empty())) return {};

  route.is_resource = true;
  bool collection = route.name.empty();
  if (method == "GET" || method == "HEAD") {
    route.wants_watch = watch_path || (collection && query.flag("watch"));
    route.verb = route.wants_watch ? api::Verb::kWatch : collection ? api::Verb::kList : api::Verb::kGet;
  } else if (method == "POST") {
    route.verb = api::Verb::kCreate;
  } else if (method == "PUT") {
    route.verb = api::Verb::kUpdate;
  } else if (method == "PATCH") {
    route.verb = api::Verb::kPatch;
  } else if (method == "DELETE") {
    route.verb = collection ? api::Verb::kDeleteCollection : api::Verb::kDelete;
  } else if (method == "OPTIONS" && is_proxy(route.subresource)) {
    route.verb = api::Verb::kOther;
  } else {
    return {};
  }
  return route;
}

Status check_timeout(const Route& route, const http::Query& query) {
  // In a request that is passed on or stays open, the parameter is not the server's.
  if (route.wants_watch || is_proxy(route.subresource)) return {};
  const std::string timeout = query.get("timeout");
  if (timeout.empty()) return {};
  if (const auto parsed = parse_duration(timeout); !parsed)
    return Error(Reason::kBadRequest, "invalid timeout specified in the request URL - " + parsed.error().message);
  return {};
}

Result<api::Options> parse_options(const http::Query& query) {
  api::Options o;
  o.label_selector = query.get("labelSelector");
  o.field_selector = query.get("fieldSelector");
  o.resource_version = query.get("resourceVersion");
  o.resource_version_match = query.get("resourceVersionMatch");
  o.limit = std::max<int64_t>(TRY(parse_number(query, "limit")), 0);
  o.continue_token = query.get("continue");
  o.timeout_s = TRY(parse_number(query, "timeoutSeconds"));
  o.allow_bookmarks = query.flag("allowWatchBookmarks");
  o.send_initial_events = query.flag("sendInitialEvents");
  o.field_manager = query.get("fieldManager");
  o.field_validation = query.get("fieldValidation");
  o.force = query.flag("force");
  TRY(set_dry_run(query.all("dryRun"), o));
  // An unset variable in a script must not force a deletion, or delete what was to be orphaned.
  for (const std::string name : {"gracePeriodSeconds", "propagationPolicy"})
    if (query.has(name) && query.get(name).empty()) return Error(Reason::kBadRequest, name + " must not be empty");
  if (query.has("gracePeriodSeconds")) o.grace_period_s = TRY(parse_number(query, "gracePeriodSeconds"));
  o.propagation_policy = query.get("propagationPolicy");
  if (query.has("orphanDependents") && o.propagation_policy.empty())
    o.propagation_policy = query.flag("orphanDependents") ? "Orphan" : "Background";
  return o;
}

Status apply_delete_options(const Json& body, api::Options& options) {
  if (body.is_null()) return {};
  if (!body.is_object()) return Error(Reason::kBadRequest, "the body of a deletion must be DeleteOptions");
  const std::string kind = json::str(body, "kind");
  if (!kind.empty() && kind != "DeleteOptions")
    return Error(Reason::kBadRequest, "decoded object cannot be converted to DeleteOptions");
  TRY(check_delete_options(body));
  const Json& grace = json::find(body, "gracePeriodSeconds");
  if (grace.is_number_integer()) options.grace_period_s = grace.get<int64_t>();
  else if (!grace.is_null()) return Error(Reason::kBadRequest, "gracePeriodSeconds must be an integer");
  if (json::find(body, "propagationPolicy").is_string())
    options.propagation_policy = json::str(body, "propagationPolicy");
  if (const Json& orphan = json::find(body, "orphanDependents"); orphan.is_boolean()) {
    if (!options.propagation_policy.empty())
      return Error(Reason::kInvalid, "DeleteOptions.meta.k8s.io \"\" is invalid: propagationPolicy: Invalid value: \"" +
                                         options.propagation_policy +
                                         "\": orphanDependents and deletionPropagation cannot be both set");
    options.propagation_policy = orphan.get<bool>() ? "Orphan" : "Background";
  }
  if (json::find(body, {"preconditions", "uid"}).is_string())
    options.precondition_uid = json::str(body, {"preconditions", "uid"});
  if (json::find(body, {"preconditions", "resourceVersion"}).is_string())
    options.precondition_revision = json::str(body, {"preconditions", "resourceVersion"});
  return set_dry_run(json::strings(json::find(body, "dryRun")), options);
}

}  // namespace skerry::apiserver
