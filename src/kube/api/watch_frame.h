// The JSON around the type and the object of a watch event. A reader that finds exactly this frame takes the object's
// bytes without parsing them.
#pragma once

#include <string_view>

namespace skerry::api {

inline constexpr std::string_view kFrameType = R"({"type":")", kFrameObject = R"(","object":)", kFrameEnd = "}";

// A query parameter with which a node's watch asks for each event as a gzip member, without managedFields. The server
// compresses an event once for all nodes. Accept-Encoding is not enough, because some decoders stop after one member.
inline constexpr const char* kGzipEventsParameter = "gzipEvents";

}  // namespace skerry::api
