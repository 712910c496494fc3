// The conditions of metrics: CEL over `result`, in which the words of Argo's language (Expr) may stand.
//
// All numbers are floating, so that `result[0] * 100 > 95` means what it says.
#pragma once

#include <string_view>

#include "lib/json/json.h"

namespace skerry::rollouts {

Status check_condition(std::string_view condition);
Result<bool> holds(std::string_view condition, Json result);

}  // namespace skerry::rollouts
