// A field manager whose fields anybody may apply without force. It is for what Skerry puts in the place of something
// that users also install themselves.
#pragma once

namespace skerry::api {

inline constexpr char kStandInManager[] = "skerry-stand-in";

}  // namespace skerry::api
