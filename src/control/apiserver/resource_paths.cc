#include "control/apiserver/resource_paths.h"

#include <algorithm>
#include <set>
#include <utility>

#include "control/apiserver/node_names.h"
#include "control/apiserver/render.h"
#include "control/apiserver/usage/metrics_api.h"
#include "control/apiserver/watch_session.h"
#include "control/apiserver/watch_socket.h"
#include "control/registry/convert.h"
#include "kube/api/custom_kind.h"
#include "kube/api/heartbeat.h"
#include "kube/api/node.h"
#include "kube/api/watch_frame.h"
#include "kube/auth/authorizer.h"
#include "kube/auth/node_authorizer.h"
#include "lib/base/strings.h"
#include "lib/http/gzip_encoder.h"
#include "lib/http/websocket.h"
#include "lib/json/extent.h"

namespace skerry::apiserver {
namespace {

// Watches end by themselves after 30 to 60 minutes, as with Kubernetes' --min-request-timeout.
constexpr int kMinWatchSeconds = 1800;

bool has_body(api::Verb verb) { return verb == api::Verb::kCreate || verb == api::Verb::kUpdate; }

// Services may not: a container gets the variables of those that its node knows when it starts.
bool may_lag_behind_pods(const api::Resource& row) { return row.is("discovery.k8s.io", "EndpointSlice"); }

// What Kubernetes warns of whenever it is asked for: kinds and versions that something better has taken the place of.
// Empty for all others.
std::string_view deprecation(const api::Resource& row) {
  if (row.custom) return row.custom->deprecation;
  if (row.is("", "Endpoints")) return "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice";
  if (row.is("", "ComponentStatus")) return "v1 ComponentStatus is deprecated in v1.19+";
  return {};
}

// Of custom kinds only the metadata can be sent in protobuf: for the rest the client's next choice holds.
Result<Form> form_for(const http::Request& request, const api::Resource& row) {
  const std::string_view accept = request.headers.get("Accept");
  const Form form = TRY(negotiate(accept, true));
  if (!row.custom || form.encoding != Form::Encoding::kProtobuf || form.as != Form::As::kObject) return form;
  std::string others = ",";  // an empty text would accept anything
  for (std::string_view choice : split(accept, ','))
    if (to_lower(choice).find("protobuf") == std::string::npos) others.append(choice).append(",");
  return negotiate(others, true);
}

// What the URL alone says: enough to authorise.
api::Request addressed(const http::Request& request, const Route& route, const api::UserInfo& user) {
  api::Request out;
  const auto& query = request.query();
  out.options.field_selector = query.get("fieldSelector");
  out.options.label_selector = query.get("labelSelector");
  out.verb = route.verb;
  out.gvr = route.gvr;
  out.ns = route.ns;
  out.name = route.name;
  out.subresource = route.subresource;
  out.user = user;
  return out;
}

// A write that has been carried out must not be answered with "try again". The list of a deletecollection is optional.
void omit_deleted_objects(api::Response& response) {
  if (std::exchange(response.list, nullptr)) response.object = api::Object::from_json(api::success_status_json({}));
}

// Always JSON, which all its clients take.
Result<int> serve_metrics(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                          const Asker& asker, MetricsApi& metrics) {
  api::Request asked = addressed(request, route, asker.user);
  asked.options = TRY(parse_options(request.query()));
  std::string text = MetricsApi::text(route.gvr, TRY(metrics.answer(asked)));
  TRY(asker.memory.resize(text.size()));
  writer.headers().set("Cache-Control", "no-cache, private");
  writer.send(200, "application/json", std::move(text));
  return 200;
}

// Completes what addressed() has made.
Status add_options_and_body(const http::Request& request, const Route& route, api::Request& out) {
  out.user_agent = std::string(request.headers.get("User-Agent"));
  const http::Query query = request.query();
  if (!request.raw_query.empty()) out.options = TRY(parse_options(query));
  if (!request.body.empty() && request.headers.has("Content-Encoding"))
    return Error(Reason::kUnsupportedMediaType, "the body of the request must not be encoded");
  std::string_view type = request.headers.get("Content-Type");
  if (route.verb == api::Verb::kPatch) {
    out.patch_type = TRY(patch_type(type));
    if (out.patch_type == api::PatchType::kApply) {
      Body body = TRY(decode_applied(request.body));
      if (!body.warnings.empty() && out.options.field_validation == "Strict")
        return Error(Reason::kBadRequest,
                     "error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  " +
                         join(body.warnings, "\n  "));
      out.body = std::move(body.value);
      out.body_warnings = std::move(body.warnings);
    } else {
      out.body = TRY(json::parse_json_body(request.body));
      if (out.options.force)
        return Error(
            Reason::kInvalid,
            "PatchOptions.meta.k8s.io \"\" is invalid: force: Forbidden: may not be specified for non-apply patch");
    }
  } else if (has_body(route.verb)) {
    Body body = TRY(decode_body(type, request.body));
    if (body.value.is_null() && route.verb == api::Verb::kUpdate)
      return Error(Reason::kBadRequest, "the request has no body");
    out.body = std::move(body.value);
    out.body_warnings = std::move(body.warnings);
    out.body_text = body.text;
  } else if (route.verb == api::Verb::kDelete || route.verb == api::Verb::kDeleteCollection) {
    Body body = TRY(decode_body(type, request.body));
    if (body.value.is_null() && route.verb == api::Verb::kDelete)
      for (const char* key : {"uid", "resourceVersion"})
        if (query.has(key)) body.value["preconditions"][key] = query.get(key);
    TRY(apply_delete_options(body.value, out.options));
  }
  if (route.verb == api::Verb::kWatch && !out.name.empty()) {  // /watch/.../<name>
    std::string& selector = out.options.field_selector;
    selector += (selector.empty() ? "metadata.name=" : ",metadata.name=") + out.name;
    out.name.clear();
  }
  return {};
}

}  // namespace

Status ResourcePaths::authorize(const http::Request& request, const Route& route, const Asker& asker) const {
  return pipeline_.authorize(addressed(request, route, asker.user), asker.record.get());
}

// For the body, and for what the request changes: a small patch may be one of a large object.
Status ResourcePaths::reserve_for_work(const Route& route, const Json& body, WorkBudget::Share& memory) const {
  const size_t for_body = cost_to_work_on(body);
  if (route.reads() || route.verb == api::Verb::kCreate) return memory.resize(for_body);
  const auto& registry = pipeline_.registry();
  std::vector<api::ObjectPtr> changed;
  if (route.name.empty()) changed = registry.objects(route.gvr, route.ns);
  else if (auto object = registry.find(route.gvr, route.ns, route.name)) changed.push_back(std::move(object));
  // Counting the values of a large object takes milliseconds: who has no room for its bytes is refused before that.
  for (auto cost_of : {least_cost_to_change, cost_to_change}) {
    size_t largest = 0;  // a collection goes one by one
    for (const auto& object : changed) largest = std::max(largest, cost_of(*object));
    TRY(memory.resize(for_body + largest));
  }
  return {};
}

Result<int> ResourcePaths::serve(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                                 const Asker& asker, UnfinishedWrite& unfinished) {
  api::Request asked = addressed(request, route, asker.user);
  // Who may not do it learns nothing else, not even that the body is wrong.
  TRY(pipeline_.authorize(asked, asker.record.get()));
  if (MetricsApi::serves(route.gvr.group, route.gvr.version))
    return serve_metrics(request, writer, route, asker, pipeline_.metrics());
  api::ResourcePtr row = TRY(pipeline_.row_of(asked));
  if (const auto warning = deprecation(*row); !warning.empty())
    writer.headers().add("Warning", warning_header(warning));
  Form form = TRY(form_for(request, *row));
  // Reviews and the like, which are made and never read, have no table.
  if (form.as != Form::As::kObject && !row->allows(api::Verb::kGet) && route.subresource.empty())
    return Error(Reason::kNotAcceptable,
                 "the server was unable to respond with a content type that the client supports");
  if (request.query().flag("pretty")) form.pretty = true;
  TRY(asker.memory.resize(cost_to_parse(request.headers.get("Content-Type"), request.body)));
  TRY(add_options_and_body(request, route, asked));
  TRY(reserve_for_work(route, asked.body, asker.memory));
  if (route.verb == api::Verb::kWatch) return serve_watch(request, writer, std::move(asked), asker);

  api::TableOptions table;
  table.include = TRY(api::parse_include_object(request.query().get("includeObject")));
  if (!form.version.empty()) table.version = form.version;
  bool other_kind = !asked.subresource.empty() && asked.subresource != "status";
  const bool writes = !route.reads() && !asked.options.dry_run;
  Warnings warnings;
  registry::ListDelivery delivery{.max_whole_bytes = lists_.max_whole_bytes()};
  const bool may_defer = writer.can_defer() && is_quick_to_render(form);
  auto handled = pipeline_.handle(std::move(asked), warnings, asker.record.get(), &delivery,
                                  may_defer ? &unfinished.write : nullptr);
  for (const std::string& text : warnings.texts()) writer.headers().add("Warning", warning_header(text));
  api::Response response = TRY(std::move(handled));
  writer.headers().set("Cache-Control", "no-cache, private");
  if (unfinished.write) {
    unfinished.row = other_kind ? nullptr : row;
    unfinished.form = form;
    return response.code;
  }
  if (delivery.snapshot) {
    const Status started =
        lists_.start(request, writer, asker, {row, response.list, std::move(delivery.snapshot), form, table});
    if (started) return 200;
    if (!writes) return started.error();
    omit_deleted_objects(response);
  }
  if (form.is_indented() && !asker.memory.could_have(cost_to_render(response, form))) form = as_compact_json(form);
  if (Status room = asker.memory.resize(cost_to_render(response, form)); !room) {
    if (!writes) return room.error();
    omit_deleted_objects(response);
  }
  Rendered rendered = TRY(render(response, other_kind ? nullptr : row.get(), form, table, clock_.now()));
  writer.send(response.code, rendered.content_type, std::move(rendered.parts));
  return response.code;
}

WatchPlace ResourcePaths::place_for(const http::Party& client, const Form& form, const api::Resource& row, bool gzip) {
  using Job = std::function<void()>;
  const auto post_to = [&](Rounds& rounds) { return std::bind_front(&Rounds::post, &rounds, client.grouped()); };
  if (gzip && may_lag_behind_pods(row))
    return {rendering_, post_to(slice_rounds_), &gzip_frames_, /*max_pending_bytes=*/64 << 10};
  if (gzip) return {deliveries_, post_to(rounds_), &gzip_frames_};
  if (form.is_as_stored() && !registry::is_converted(row)) return {deliveries_, post_to(rounds_)};
  if (form.is_protobuf_object() && !registry::is_converted(row))
    return {rendering_, post_to(protobuf_rounds_), &protobuf_frames_};
  return {rendering_, [this, client](Job job) { renderers_.run(client, [job = std::move(job)](auto&) { job(); }); }};
}

Result<int> ResourcePaths::serve_watch(const http::Request& request, http::ResponseWriter& writer, api::Request asked,
                                       const Asker& asker) {
  audit::Record* record = asker.record.get();
  const auto room = TRY(asker.memory.keep_open(cost_to_watch(request, asked.options)));
  api::ResourcePtr row = TRY(pipeline_.row_of(asked));
  Form form = TRY(form_for(request, *row));
  if (form.encoding == Form::Encoding::kYaml) return Error(Reason::kNotAcceptable, "watches are JSON or protobuf");
  form.pretty = false;
  api::TableOptions table;
  table.include = TRY(api::parse_include_object(request.query().get("includeObject")));
  int seconds = static_cast<int>(asked.options.timeout_s);
  if (asked.options.timeout_s <= 0 || asked.options.timeout_s > 365 * 86400)
    seconds = kMinWatchSeconds + static_cast<int>(random_.below(kMinWatchSeconds));
  // A node's watch stands for days: not beyond its certificate, nor its right to a Secret.
  const bool of_node = !auth::node_of(asked.user).empty();
  const auto secret =
      of_node && asked.gvr == api::kSecrets ? std::make_shared<auth::Attributes>(auth::attributes_of(asked)) : nullptr;
  const bool as_stored = form.is_as_stored() && !registry::is_converted(*row);
  const bool gzip = as_stored && of_node && request.query().flag(api::kGzipEventsParameter) &&
                    http::accepts_gzip(request.headers) && !http::WebSocket::wanted(request);
  auto session = std::make_shared<WatchSession>(
      place_for(asker.party, form, *row, gzip), row, form, table, clock_, asked.options.allow_bookmarks,
      [&pipeline = pipeline_, peer = request.peer, of_node, secret] {
        if (secret && !pipeline.authorizer().authorize(*secret).allowed()) return false;
        if (!peer || !peer->verified) return true;
        return is_name_held(pipeline.registry(), *peer) && (!of_node || SystemClock().now() <= peer->not_after);
      });
  const std::string node(asked.gvr == api::kNodes ? api::node_of_user(asked.user.name) : "");
  auto digests = node.empty() ? std::nullopt : api::OutlineDigests::from_selector(asked.options.label_selector);
  if (digests) asked.options.label_selector.clear();
  auto first = digests ? outlines_.skip_list(node, *digests, asked.options) : std::vector<api::WatchEvent>();
  const auto wake = session->wake();
  auto stream = TRY(pipeline_.watch(asked, wake));
  if (const auto initial = stream->initial_objects(); initial && initial->bytes() > lists_.max_whole_bytes())
    TRY(session->reserve_for_initial_events(initial, as_stored, asker.memory.for_list()));
  if (digests) {
    if (!asked.options.send_initial_events || !asked.options.allow_bookmarks || !asked.options.field_selector.empty())
      digests.reset();
    stream = outlines_.cut(std::move(stream), node, std::move(digests), wake, std::move(first));
  }
  // The store's history is about an hour long. A single object costs no more than a few bookmarks when it is sent anew.
  if (asked.options.timeout_s >= api::kStandingWatch.count() && of_node)
    session->space_bookmarks(asked.options.field_selector.starts_with("metadata.name=") ? 0 : 60);
  std::shared_ptr<http::ResponseStream> out;
  if (http::WebSocket::wanted(request))
    out = TRY(accept_watch_socket(request, writer, form.encoding == Form::Encoding::kProtobuf));
  sessions_.lock()->insert(session);
  ++metrics_.watching;
  writer.headers().set("Cache-Control", "no-cache, private");
  if (gzip) {
    writer.headers().set("Content-Encoding", "gzip");
    writer.headers().set("Priority", may_lag_behind_pods(*row) ? "u=7" : "u=6");  // See lib/http/README.md.
  }
  if (!out) out = writer.stream(200, session->content_type());
  if (record != nullptr) record->started(200);
  session->start(std::move(stream), std::move(out), std::chrono::seconds(seconds),
                 [this, room, weak = std::weak_ptr(session), answering = record != nullptr ? record->hold() : nullptr] {
                   auto s = weak.lock();
                   if (!s) return;
                   s->stop();
                   if (sessions_.lock()->erase(s)) --metrics_.watching;
                 });
  return 200;
}

void ResourcePaths::stop() {
  std::set<std::shared_ptr<WatchSession>> all;
  all.swap(*sessions_.lock());
  metrics_.watching -= static_cast<int>(all.size());
  for (const auto& session : all) session->stop();
  renderers_.stop();
  lists_.stop();
}

}  // namespace skerry::apiserver
