#include "store/snapshots/s3.h"

#include "kube/auth/certificates.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"

namespace skerry::backup {

std::string encode_s3_query(const S3Query& query) {
  std::vector<std::string> pairs;
  for (const auto& [name, value] : query) pairs.push_back(url_encode(name) + "=" + url_encode(value));
  return join(pairs, "&");
}

std::string encode_s3_path(std::string_view path) {
  std::vector<std::string> parts;
  for (const std::string_view part : split(path, '/')) parts.push_back(url_encode(part));
  return join(parts, "/");
}

http::Headers sign_s3(const S3Keys& keys, WallTime now, const std::string& method, const std::string& host,
                      const std::string& path, const std::string& query, std::string_view body) {
  std::string time = format_rfc3339(now);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  const std::string digest = auth::sha256_hex(body), scope = time.substr(0, 8) + "/" + keys.region + "/s3/aws4_request";
  http::Headers headers;  // in the order of their names
  // A bucket with Object Lock refuses an object or a part that comes without a checksum. Content-MD5 is the one that
  // all S3-compatible servers know.
  if (method == "PUT") headers.add("content-md5", base64_encode(hash_with(EVP_md5(), body)));
  headers.add("host", host);
  headers.add("x-amz-content-sha256", digest);
  headers.add("x-amz-date", time);
  if (!keys.session_token.empty()) headers.add("x-amz-security-token", keys.session_token);
  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines += name + ":" + value + "\n";
    names += (names.empty() ? "" : ";") + name;
  }
  std::string key = "AWS4" + keys.secret;
  for (const std::string_view part : split(scope, '/')) key = crypt::hmac_sha256(key, part);
  const std::string request = auth::sha256_hex(join({method, path, query, lines, names, digest}, "\n"));
  const std::string signature = crypt::hmac_sha256(key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + request);
  headers.add("Authorization", "AWS4-HMAC-SHA256 Credential=" + keys.access + "/" + scope + ", SignedHeaders=" + names +
                                   ", Signature=" + hex_encode(signature));
  return headers;
}

std::vector<std::string_view> xml_elements(std::string_view xml, std::string_view name) {
  const std::string begin = "<" + std::string(name) + ">", end = "</" + begin.substr(1);
  std::vector<std::string_view> found;
  for (size_t from, to; (from = xml.find(begin)) != xml.npos && (to = xml.find(end, from + begin.size())) != xml.npos;
       xml.remove_prefix(to))
    found.push_back(xml.substr(from + begin.size(), to - from - begin.size()));
  return found;
}

std::string xml_text(std::string_view xml, std::string_view name) {
  static constexpr std::pair<std::string_view, char> kEntities[] = {
      {"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}};
  const auto found = xml_elements(xml, name);
  std::string text;
  for (std::string_view left = found.empty() ? "" : found[0]; !left.empty();) {
    std::pair<std::string_view, char> next{left.substr(0, 1), left[0]};
    for (const auto& entity : kEntities)
      if (left.starts_with(entity.first)) next = entity;
    text += next.second;
    left.remove_prefix(next.first.size());
  }
  return text;
}

std::string printable(std::string_view text) {
  std::string shown(trim(text.substr(0, 2000)));
  for (char& c : shown)
    if ((c < ' ' && c != '\n') || c > '~') c = '?';
  return shown;
}

}  // namespace skerry::backup
