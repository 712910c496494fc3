// Objects that kubectl knows as Go types, printed with their keys in the order in which Go declares them.
#pragma once

#include <span>
#include <string_view>

#include "kubectl/commands/session.h"
#include "kubectl/output/printer.h"
#include "lib/base/result.h"
#include "lib/json/json.h"
#include "lib/json/json_text.h"

namespace skerry::kubectl {

// `-o json` keeps the order; every other format sorts the keys.
Status print_typed(Session& session, const output::OutputFormat& format, const json::OrderedJson& object);

// `object` with `keys` first, in that order, then all others.
json::OrderedJson in_order(const Json& object, std::span<const std::string_view> keys);
// metadata of any object.
json::OrderedJson metadata_in_order(const Json& metadata);

}  // namespace skerry::kubectl
