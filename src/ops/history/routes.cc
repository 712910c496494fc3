#include "ops/history/routes.h"

#include "control/apiserver/render.h"
#include "control/apiserver/route.h"
#include "kube/api/selector.h"
#include "kube/api/table.h"
#include "ops/history/timeline.h"
#include "ops/history/usage.h"

namespace skerry::history {
namespace {

constexpr std::string_view kRoot = "/v1-skerry/history", kObjects = "/objects";
// A client's clock may be this far ahead.
constexpr Stamp kFutureTolerance = kMinute;
constexpr size_t kLargestListBytes = 32 << 20;

Error no_such_route() { return Error(Reason::kNotFound, "the server could not find the requested resource"); }

std::string whole_seconds(Stamp stamp) { return format_rfc3339(time_of(stamp)); }

void warn_about_clock(const Journal& journal, http::ResponseWriter& writer) {
  if (const Stamp lead = journal.lead(); lead > 0)
    writer.headers().add("Warning", "299 - \"the history is " + api::human_duration(std::chrono::microseconds(lead)) +
                                        " ahead of the server's clock, so its recent times may be wrong\"");
}

Status serve_timeline(Recorder& recorder, const client::RouteCall& call) {
  const http::Query parameters = call.request.query();
  const std::string ns = parameters.get("namespace"), name = parameters.get("name");
  TRY(call.authorize(name.empty() ? read_request("events", ns) : read_request(parameters.get("resource"), ns, name)));
  Json answer;
  TRY(recorder.read([&](Store& store, const Journal& journal) -> Status {
    answer = TRY(read_timeline(store, TRY(parse_timeline_query(parameters, journal.now())), call.is_allowed));
    answer.update({{"now", format_stamp(journal.now())},
                   {"recordedSince", format_stamp(journal.recorded_since())},
                   {"savedUntil", format_stamp(journal.committed_until())}});
    warn_about_clock(journal, call.writer);
    if (!journal.is_recording()) answer["failure"] = journal.last_failure();
    return {};
  }));
  call.writer.send(200, "application/json", json::dump(answer) + "\n");
  return {};
}

Status serve_usage(Recorder& recorder, const client::RouteCall& call) {
  const http::Query parameters = call.request.query();
  UsageQuery query{.ns = parameters.get("namespace"), .by_pod = parameters.get("pods") == "true"};
  TRY(call.authorize(read_request(std::string("pods.") + api::kMetricsGroup, query.ns)));
  Json answer;
  TRY(recorder.read([&](Store& store, const Journal& journal) -> Status {
    query.since = TRY(time_parameter(parameters, "since", journal.now(), 0));
    query.until = TRY(time_parameter(parameters, "until", journal.now(), kEndOfTime));
    answer["series"] = TRY(usage_series(store, query));
    return {};
  }));
  call.writer.send(200, "application/json", json::dump(answer) + "\n");
  return {};
}

// Refuses a moment outside the record, and warns of one in a gap.
Status check_moment(Store& store, const Journal& journal, Stamp at, http::ResponseWriter& writer) {
  if (at < journal.recorded_since() || at > journal.now() + kFutureTolerance)
    return Error(Reason::kBadRequest, whole_seconds(at) + " is outside the history, which reaches from " +
                                          whole_seconds(journal.recorded_since() + kSecond) + " to " +
                                          whole_seconds(journal.now()));
  warn_about_clock(journal, writer);
  const RecordHead last = TRY(store.at_or_before(at));
  if (last.is_gap() || (!journal.is_recording() && TRY(store.after(at)).stamp == 0))
    writer.headers().add("Warning", "299 - \"nothing was recorded at that time; this is the state at " +
                                        whole_seconds(last.stamp) + "\"");
  return {};
}

Result<std::vector<api::ObjectPtr>> objects_at(Store& store, const Subject& wanted, Stamp at) {
  std::vector<Subject> subjects{wanted};
  if (wanted.name.empty()) subjects = TRY(store.subjects_at(wanted.resource, wanted.ns, at));
  std::vector<api::ObjectPtr> objects;
  size_t bytes = 0;
  for (const Subject& subject : subjects) {
    const Json version = TRY(store.version_at(subject.id(), at));
    if (version.is_null()) continue;
    bytes += objects.emplace_back(api::Object::from_json(version))->size();
    if (bytes > kLargestListBytes)
      return Error(Reason::kBadRequest, "the objects at that time exceed 32 MiB; ask for one namespace or name");
  }
  return objects;
}

Status authorize_objects(const apiserver::Route& route, const client::RouteCall& call) {
  if (!route.is_resource) return no_such_route();
  if (route.wants_watch) return Error(Reason::kBadRequest, "the history cannot be watched");
  if (!route.subresource.empty() && route.subresource != "status")
    return Error(Reason::kBadRequest, "the history has no subresources besides status");
  api::Request request;
  request.verb = route.verb;
  request.gvr = route.gvr;
  request.ns = route.ns;
  request.name = route.name;
  request.options = TRY(apiserver::parse_options(call.request.query()));
  return call.authorize(std::move(request));
}

Status serve_objects(Recorder& recorder, const client::RouteCall& call, std::string_view path) {
  const http::Query parameters = call.request.query();
  const apiserver::Route route = apiserver::parse_route("GET", path, parameters);
  TRY(authorize_objects(route, call));
  const api::ResourcePtr row = recorder.catalog().find(route.gvr);
  if (!row || !row->stored || !is_recorded(row->group_resource()))
    return Error(Reason::kBadRequest, "the flight recorder does not record " + route.gvr.group_resource());
  if (row->namespaced ? route.ns.empty() && !route.name.empty() : !route.ns.empty()) return no_such_route();
  if (parameters.get("at").empty()) return Error(Reason::kBadRequest, "the parameter at is required");
  const auto labels = TRY(api::LabelSelector::parse(parameters.get("labelSelector")));
  const auto fields = TRY(api::FieldSelector::parse(*row, parameters.get("fieldSelector")));
  const apiserver::Form form = TRY(apiserver::negotiate(call.request.headers.get("Accept"), true));
  api::TableOptions table{.include = TRY(api::parse_include_object(parameters.get("includeObject")))};
  if (!form.version.empty()) table.version = form.version;

  const Subject wanted{(row->stored_as ? *row->stored_as : *row).group_resource(), route.ns, route.name};
  Stamp at = 0;
  std::vector<api::ObjectPtr> objects;
  TRY(recorder.read([&](Store& store, const Journal& journal) -> Status {
    at = TRY(time_parameter(parameters, "at", journal.now(), 0));
    TRY(check_moment(store, journal, at, call.writer));
    objects = TRY(objects_at(store, wanted, at));
    return {};
  }));
  auto list = std::make_shared<api::List>();
  for (const api::ObjectPtr& object : objects)
    if (labels.matches(object->meta().labels) && fields.matches(*object))
      list->items.push_back(TRY(recorder.registry().show(*row, object)));

  api::Response response;
  if (route.name.empty()) response.list = std::move(list);
  else if (!list->items.empty()) response.object = list->items.front();
  else
    return Error(Reason::kNotFound,
                 row->group_resource() + " \"" + route.name + "\" not found at " + whole_seconds(at));
  apiserver::Rendered rendered = TRY(apiserver::render(response, row.get(), form, table, time_of(at)));
  call.writer.send(200, rendered.content_type, std::move(rendered.parts));
  return {};
}

Status serve_history(Recorder* recorder, const client::RouteCall& call) {
  if (call.request.method != "GET") return Error(Reason::kMethodNotAllowed, "the history can only be read");
  if (recorder == nullptr)
    return Error(Reason::kBadRequest, "the flight recorder is off on this server (--flight-recorder=false)");
  if (!call.request.raw_path.starts_with(kRoot)) return no_such_route();
  const std::string_view path = std::string_view(call.request.raw_path).substr(kRoot.size());
  if (path == "/timeline") return serve_timeline(*recorder, call);
  if (path == "/usage") return serve_usage(*recorder, call);
  if (path.starts_with(kObjects)) return serve_objects(*recorder, call, path.substr(kObjects.size()));
  return no_such_route();
}

}  // namespace

client::ApiRoute history_route(Recorder* recorder) {
  return {.path = std::string(kRoot), .serve = std::bind_front(serve_history, recorder)};
}

}  // namespace skerry::history
