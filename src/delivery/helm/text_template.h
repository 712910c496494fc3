// Go templates with Sprig's functions outside a chart, as Argo CD's ApplicationSets and Rancher Fleet use them.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::helm {

// `strict`: Go's option missingkey=error. There are no random numbers and no cluster to look into.
// Beside the functions of charts there are Argo CD's `normalize` and `slugify`.
Result<std::string> expand_template(const std::string& text, const Json& data, bool strict);

// Argo CD's `normalize`: a DNS subdomain made of any text.
std::string normalized_name(std::string_view text);

}  // namespace skerry::helm
