// Transcode: one object from one of the API's encodings into another, byte for byte as Kubernetes writes it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

enum class Encoding { kJson, kYaml, kProtobuf };

// "json", "yaml", "protobuf".
std::optional<Encoding> parse_encoding(std::string_view name);

// BadRequest for text that is not what it should be; NotAcceptable for protobuf of kinds that have none.
Result<std::string> transcode(std::string_view text, Encoding from, Encoding to);

// Indented by two, without a newline at the end. Fields stand in the order in which Kubernetes declares them; those of
// kinds that are not built in, and what else has no schema, by name.
std::string ordered_json(const Json& object);

}  // namespace skerry::api
