// S3's words: how a request is signed (Signature Version 4), and what is read of an answer. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/http/headers.h"

namespace skerry::backup {

struct S3Keys {
  std::string access{}, secret{}, session_token{}, region{};
};

using S3Query = std::map<std::string, std::string>;
std::string encode_s3_query(const S3Query& query);  // "a=1&uploads="
std::string encode_s3_path(std::string_view path);  // slashes stay

// All headers that are signed, and Authorization. `path` and `query` as they are sent.
http::Headers sign_s3(const S3Keys& keys, WallTime now, const std::string& method, const std::string& host,
                      const std::string& path, const std::string& query, std::string_view body);

// What stands in each element of that name, which has no attributes, as it stands there.
std::vector<std::string_view> xml_elements(std::string_view xml, std::string_view name);
// The text of the first; empty if there is none.
std::string xml_text(std::string_view xml, std::string_view name);

// For what strangers wrote and a terminal or a log shows: only printable ASCII and line breaks, and not much.
std::string printable(std::string_view text);

}  // namespace skerry::backup
