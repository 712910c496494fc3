// Kubernetes' protobuf encoding (application/vnd.kubernetes.protobuf): the "k8s\0" envelope around a message whose
// fields the tables know.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/schema.h"
#include "lib/base/result.h"
#include "lib/json/json.h"
#include "lib/json/text_index.h"

namespace skerry::api {

// The built-in type of a kind, also of lists and options ("meta.k8s.io" and any group for Status, DeleteOptions, ...);
// null if unknown.
const Schema* schema_of_kind(std::string_view api_version, std::string_view kind);

// With envelope. NotAcceptable for kinds that have no protobuf form.
Result<std::string> to_protobuf(const Json& object);
// The same from text that json::dump() has written.
Result<std::string> text_to_protobuf(std::string_view text);
// BadRequest on malformed bytes or unknown kinds, RequestEntityTooLarge for more than json::kMaxBodyValues values.
Result<Json> from_protobuf(std::string_view bytes);

// One frame of a watch stream: four bytes of length, then a WatchEvent around an object in either encoding (with
// its envelope).
std::string watch_frame(std::string_view event_type, std::string_view object);

// The message alone, without envelope.
std::string encode_message(const Schema& schema, const Json& object);
void append_message(std::string& out, const Schema& schema, const json::TextValue& object);
Result<Json> decode_message(const Schema& schema, std::string_view bytes);

}  // namespace skerry::api
