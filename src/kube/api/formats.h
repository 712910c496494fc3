// The formats of texts that a custom kind's schema may name, as Kubernetes checks them.
#pragma once

#include <string>
#include <string_view>

namespace skerry::api {

// Is `text` what `format` says? A format that Kubernetes does not know says nothing.
bool has_format(std::string_view format, const std::string& text);
bool is_known_format(std::string_view format);

}  // namespace skerry::api
