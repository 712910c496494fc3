#include "control/apiserver/list_encoder.h"

#include <utility>

#include "lib/json/scan.h"

namespace skerry::apiserver {
namespace {

// As in Kubernetes, the items of a list of a built-in kind leave out what the list itself says.
bool items_name_their_kind(const api::Resource* row) { return row == nullptr || row->custom != nullptr; }

// Of the object that ends `text` and begins at `at`. Every object has metadata, so no member that is removed is the
// only one.
void remove_kind(std::string& text, size_t at) {
  std::pair<size_t, size_t> found[2];
  size_t count = 0;
  for (json::Members member(text, at); count < 2 && member.next();)
    if (member.key == "apiVersion" || member.key == "kind") found[count++] = {member.begin, member.end};
  while (count > 0) {
    const auto [begin, end] = found[--count];
    text.erase(text[end] == ',' ? begin : begin - 1, end - begin + 1);
  }
}

}  // namespace

Result<ListEncoder> ListEncoder::of(const api::List& list, const api::Resource* row, const Form& form,
                                    const api::TableOptions& table, WallTime now) {
  ListEncoder out(row, form, table, now);
  Json document = out.without_items(list);
  const std::string key = out.is_table() ? "rows" : "items";
  if (form.encoding == Form::Encoding::kProtobuf) {
    out.protobuf_ = TRY(api::ProtobufList::of(document));
    out.separator_ = make_bytes("");
  } else if (form.is_indented()) {
    out.indented_.emplace(std::move(document), key, [form](const Json& value) { return *encode(value, form); });
    out.separator_ = make_bytes(out.indented_->separator());
  } else {
    static const Bytes kComma = make_bytes(",");
    std::string text = json::dump(document);
    text.pop_back();
    out.compact_head_ = make_bytes(text + ",\"" + key + "\":[");
    out.separator_ = kComma;
  }
  return out;
}

Json ListEncoder::without_items(const api::List& list) const {
  Json document;
  if (is_table()) {
    document = api::table_of_list(*row_, {}, now_, {.include = include_, .version = table_version_});
    document.erase("rows");
  } else if (is_metadata()) {
    document = {{"kind", "PartialObjectMetadataList"}, {"apiVersion", "meta.k8s.io/" + form_.version}};
  } else {
    document = {{"kind", row_ != nullptr ? std::string(row_->list_kind) : "List"},
                {"apiVersion", row_ != nullptr ? row_->api_version() : "v1"}};
  }
  Json& metadata = document["metadata"] = {{"resourceVersion", std::to_string(list.revision)}};
  if (!list.continue_token.empty()) metadata["continue"] = list.continue_token;
  if (list.remaining) metadata["remainingItemCount"] = *list.remaining;
  return document;
}

Json ListEncoder::value_of(const api::Object& object) const {
  if (is_table()) {
    const api::TableOptions options{.include = include_, .headers = false, .version = table_version_};
    return std::move(api::table_of(*row_, object, now_, options)["rows"][0]);
  }
  if (is_metadata()) return api::partial_metadata(object.json_to_show(), form_.version);
  Json value = object.json_to_show();
  if (!items_name_their_kind(row_))
    for (const char* key : {"apiVersion", "kind"}) value.erase(key);
  return value;
}

Bytes ListEncoder::head(size_t count, size_t item_bytes) const {
  if (protobuf_) return make_bytes(protobuf_->head(item_bytes));
  if (indented_) return make_bytes(count == 0 ? indented_->empty() : indented_->head());
  return compact_head_;
}

Bytes ListEncoder::item(const api::Object& object) const {
  if (form_.is_protobuf_object()) return make_bytes(protobuf_->item(*object.bytes()));
  if (protobuf_) return make_bytes(protobuf_->item(json::dump(value_of(object))));
  if (indented_) return make_bytes(indented_->element(value_of(object)));
  if (!form_.is_as_stored()) return make_bytes(json::dump(value_of(object)));
  if (items_name_their_kind(row_)) return object.bytes();
  std::string text;
  text.reserve(object.size());
  append_item(object, text);
  return make_bytes(std::move(text));
}

void ListEncoder::append_item(const api::Object& object, std::string& out) const {
  if (form_.is_protobuf_object()) return protobuf_->append_item(*object.bytes(), out);
  if (!form_.is_as_stored()) {
    out += *item(object);
    return;
  }
  const size_t at = out.size();
  object.append_bytes_to(out);
  if (!items_name_their_kind(row_)) remove_kind(out, at);
}

Bytes ListEncoder::tail(size_t count) const {
  static const Bytes kCompactTail = make_bytes("]}\n");
  if (protobuf_) return make_bytes(protobuf_->tail());
  if (indented_) return make_bytes(count == 0 ? "" : indented_->tail());
  return kCompactTail;
}

std::vector<Bytes> ListEncoder::whole(const std::vector<api::ObjectPtr>& items) const {
  std::vector<Bytes> parts(1);  // for the head
  parts.reserve(2 * items.size() + 2);
  size_t item_bytes = 0;
  for (const api::ObjectPtr& object : items) {
    if (parts.size() > 1 && !separator_->empty()) parts.push_back(separator_);
    parts.push_back(item(*object));
    item_bytes += parts.back()->size();
  }
  parts.front() = head(items.size(), item_bytes);
  parts.push_back(tail(items.size()));
  return parts;
}

}  // namespace skerry::apiserver
