// The JSON around the type and the object of a watch event. A reader that finds exactly this frame takes the object's
// bytes without parsing them.
#pragma once

#include <string_view>

namespace skerry::api {

inline constexpr std::string_view kFrameType = R"({"type":")", kFrameObject = R"(","object":)", kFrameEnd = "}";

// A query parameter with which a node's watch asks for each event as a gzip member, without managedFields.
// Accept-Encoding is not enough, because some decoders stop after the first member. It suits a collection that every
// node watches: the server compresses an event once, and may delay events by half a second to send many at a time.
inline constexpr const char* kGzipEventsParameter = "gzipEvents";

}  // namespace skerry::api
