#include "control/apiserver/render.h"

#include "control/apiserver/list_encoder.h"
#include "kube/api/protobuf.h"
#include "kube/api/watch_frame.h"

namespace skerry::apiserver {
namespace {

const Bytes kNewline = make_bytes("\n");
const Bytes kEventEnd = make_bytes(std::string(api::kFrameEnd) + "\n");

Bytes event_head(api::EventType type) {
  static const std::vector<Bytes> heads = [] {
    std::vector<Bytes> out;
    for (auto t : {api::EventType::kAdded, api::EventType::kModified, api::EventType::kDeleted,
                   api::EventType::kBookmark, api::EventType::kError})
      out.push_back(make_bytes(std::string(api::kFrameType).append(api::event_type_name(t)).append(api::kFrameObject)));
    return out;
  }();
  return heads[static_cast<size_t>(type)];
}

// For encodings and forms that need values.
Result<Json> value_of(const api::Response& response, const api::Resource* row, const Form& form,
                      const api::TableOptions& table, WallTime now) {
  bool metadata = form.as == Form::As::kMetadata || form.as == Form::As::kMetadataList;
  // A Status that answers a deletion stays a Status.
  bool own = row && response.object && form.as != Form::As::kObject && response.object->meta().name.size() > 0;
  if (form.as == Form::As::kTable && own) return api::table_of(*row, *response.object, now, table);
  if (metadata && own) return api::partial_metadata(response.object->json_to_show(), form.version);
  return response.object->json_to_show();
}

// Kubernetes has the keys of a Status and of its details in this order, and some clients compare the text.
std::string status_text(const Json& status) {
  std::string text;
  for (const std::string key : {"name", "group", "kind", "uid", "causes", "retryAfterSeconds", "apiVersion", "metadata",
                                "status", "message", "reason", "details", "code"})
    if (status.contains(key))
      text += (text.empty() ? "\"" : ",\"") + key +
              "\":" + (key == "details" ? status_text(status[key]) : json::dump(status[key]));
  return "{" + text + "}";
}

}  // namespace

Result<Rendered> render(const api::Response& response, const api::Resource* row, const Form& form,
                        const api::TableOptions& table, WallTime now) {
  Rendered out{std::string(form.content_type()), {}};
  if (response.list) {
    const ListEncoder encoder = TRY(ListEncoder::of(*response.list, row, form, table, now));
    out.parts = encoder.whole(response.list->items);
  } else if (form.is_as_stored() && response.object) {
    out.parts = {response.object->bytes(), kNewline};
  } else if (form.is_protobuf_object() && response.object) {
    out.parts = {make_bytes(TRY(api::text_to_protobuf(*response.object->bytes())))};
  } else if (response.object) {
    out.parts = {make_bytes(TRY(encode(TRY(value_of(response, row, form, table, now)), form)))};
  }
  return out;
}

Form as_compact_json(Form form) {
  form.encoding = Form::Encoding::kJson;
  form.pretty = false;
  return form;
}

Rendered render_error(const Error& error, const Form& form) {
  Json status = api::status_json(error);
  if (form.encoding == Form::Encoding::kJson && !form.pretty)
    return {std::string(form.content_type()), {make_bytes(status_text(status) + "\n")}};
  auto text = encode(status, form);
  if (!text) return {"application/json", {make_bytes(json::dump(status) + "\n")}};
  return {std::string(form.content_type()), {make_bytes(std::move(*text))}};
}

void send_error(const http::Request& request, http::ResponseWriter& writer, const Error& error) {
  auto form = negotiate(request.headers.get("Accept"), false);
  Rendered rendered = render_error(error, form ? *form : Form{});
  if (error.retry_after_s > 0) writer.headers().set("Retry-After", std::to_string(error.retry_after_s));
  if (error.is(Reason::kUnauthorized)) writer.headers().set("WWW-Authenticate", "Basic realm=\"skerry\"");
  writer.headers().set("Cache-Control", "no-cache, private");
  writer.send(error.http_code(), rendered.content_type, std::move(rendered.parts));
}

std::string EventRenderer::content_type() const {
  if (form_.encoding == Form::Encoding::kProtobuf) return "application/vnd.kubernetes.protobuf;stream=watch";
  return "application/json";
}

Json EventRenderer::transform(const api::WatchEvent& event) {
  Json object = event.object->json_to_show();
  if (event.type == api::EventType::kError || !row_) return object;
  if (form_.as == Form::As::kMetadata || form_.as == Form::As::kMetadataList)
    return api::partial_metadata(object, form_.version);
  if (form_.as == Form::As::kTable) {
    api::TableOptions options = table_;
    // The annotation that ends the initial events must reach the client.
    if (event.type == api::EventType::kBookmark && options.include == api::IncludeObject::kNone &&
        !json::find(object, {"metadata", "annotations"}).is_null())
      options.include = api::IncludeObject::kMetadata;
    Json result = api::table_of(*row_, *event.object, clock_.now(), options);
    table_.headers = false;
    return result;
  }
  return object;
}

void EventRenderer::render(std::span<const api::WatchEvent> events, std::vector<Bytes>& out) {
  for (const auto& event : events) {
    if (frames_ != nullptr || form_.encoding == Form::Encoding::kProtobuf) {
      Bytes frame =
          frames_ != nullptr ? frames_->frame_of(event) : protobuf_frame(event.type, json::dump(transform(event)));
      if (frame) out.push_back(std::move(frame));
      continue;
    }
    out.push_back(event_head(event.type));
    bool as_stored = form_.as == Form::As::kObject || event.type == api::EventType::kError;
    out.push_back(as_stored ? event.object->shared_bytes() : make_bytes(json::dump(transform(event))));
    out.push_back(kEventEnd);
  }
}

}  // namespace skerry::apiserver
