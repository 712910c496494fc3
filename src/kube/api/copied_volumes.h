// How a node reports which of its replicated volumes have a current copy in its node backup.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::api::estate {

// An annotation of the Node: the digests of those volumes, separated by commas. Older nodes do not set it.
inline constexpr const char* kCopiedVolumes = "skerry.io/copied-volumes";

// A path names its claim, which the readers of Nodes need not learn.
inline std::string volume_digest(std::string_view path) { return base64url_encode(crypt::sha256(path)).substr(0, 8); }

}  // namespace skerry::api::estate
