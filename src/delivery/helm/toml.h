// TOML, as toToml writes it and fromToml reads it. Dates are read as text.
#pragma once

#include "delivery/helm/functions.h"

namespace skerry::helm {

std::string write_toml(Heap& heap, const Value& value);
Result<Json> read_toml(Heap& heap, std::string_view text);

}  // namespace skerry::helm
