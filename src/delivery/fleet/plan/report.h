// The report of what_if() in words. Sites and commits have written part of it: nothing in it acts on a terminal or a
// page.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::fleet {

std::string plan_as_text(const Json& report);
// Short enough for the comment of a pull request.
std::string plan_as_markdown(const Json& report);

}  // namespace skerry::fleet
