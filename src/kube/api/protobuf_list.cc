#include "kube/api/protobuf_list.h"

#include "kube/api/protobuf.h"
#include "kube/api/wire.h"

namespace skerry::api {
namespace {

constexpr uint32_t kTypeMetaField = 1, kRawField = 2;  // of runtime.Unknown

}  // namespace

Result<ProtobufList> ProtobufList::of(const Json& list) {
  const std::string empty = TRY(to_protobuf(list));
  const std::string kind = json::str(list, "kind");
  ProtobufList out;
  out.items_ = schema_of_kind(json::str(list, "apiVersion"), kind)->find("items");
  if (out.items_ == nullptr) return Error(Reason::kNotAcceptable, "kind=" + kind + " is not a list");
  for (wire::Reader field(std::string_view(empty).substr(wire::kEnvelope.size())); field.next();) {
    if (field.number == kTypeMetaField) out.type_meta_ = field.bytes;
    else if (field.number == kRawField) out.metadata_ = field.bytes;
    else wire::put_bytes(out.tail_, field.number, field.bytes);
  }
  return out;
}

std::string ProtobufList::head(size_t item_bytes) const {
  std::string out(wire::kEnvelope);
  wire::put_bytes(out, kTypeMetaField, type_meta_);
  wire::put_tag(out, kRawField, wire::kBytes);
  wire::put_varint(out, metadata_.size() + item_bytes);
  return out + metadata_;
}

void ProtobufList::append_item(std::string_view text, std::string& out) const {
  const json::TextIndex index(text);
  wire::put_nested(out, items_->number, [&] { append_message(out, *items_->schema->items, index.root()); });
}

std::string ProtobufList::item(std::string_view text) const {
  std::string out;
  out.reserve(text.size());
  append_item(text, out);
  out.shrink_to_fit();  // Lists count the size of what they keep.
  return out;
}

}  // namespace skerry::api
