// The JSON around the type and the object of a watch event. A reader that finds exactly this frame takes the object's
// bytes without parsing them.
#pragma once

#include <string_view>

namespace skerry::api {

inline constexpr std::string_view kFrameType = R"({"type":")", kFrameObject = R"(","object":)", kFrameEnd = "}";

}  // namespace skerry::api
