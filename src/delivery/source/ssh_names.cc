#include "delivery/source/ssh_names.h"

#include <fnmatch.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "delivery/source/web.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/crypto/sha256.h"

namespace skerry::source {

namespace {

bool is_plain_word(std::string_view text, std::string_view also) {
  const auto plain = [&](char c) { return std::isalnum(static_cast<unsigned char>(c)) || also.find(c) != also.npos; };
  return !text.empty() && text[0] != '-' && std::all_of(text.begin(), text.end(), plain);
}

// A leading colon is Git's "transport::address". Some shells interpret a backslash even between single quotes.
bool is_repository_path(std::string_view path) {
  const auto is_unsafe = [](unsigned char c) { return c < ' ' || c == 0x7f || c == '\\'; };
  return !path.empty() && path[0] != '-' && path[0] != ':' && std::ranges::none_of(path, is_unsafe);
}

bool names_host(std::string_view patterns, const std::string& host) {
  if (patterns.starts_with("|1|")) {
    patterns.remove_prefix(3);
    const std::string salt = base64_decode(take_until(patterns, '|')).value_or("");
    unsigned char hash[20] = {};
    HMAC(EVP_sha1(), salt.data(), static_cast<int>(salt.size()), unsigned_bytes(host), host.size(), hash, nullptr);
    return base64_encode({reinterpret_cast<char*>(hash), sizeof hash}) == patterns;
  }
  bool named = false;
  for (const std::string_view pattern : split(patterns, ',')) {
    const bool negated = pattern.starts_with('!');
    std::string escaped = to_lower(pattern.substr(negated));
    if (escaped.starts_with('[')) escaped.insert(0, 1, '\\');
    if (fnmatch(escaped.c_str(), host.c_str(), 0) != 0) continue;
    if (negated) return false;
    named = true;
  }
  return named;
}

}  // namespace

Result<SshAddress> parse_ssh_address(const std::string& text) {
  SshAddress address;
  const size_t scheme = text.find("://");
  const size_t path_start = scheme == text.npos ? 0 : std::min(text.find('/', scheme + 3), text.size());
  if (scheme == text.npos) {
    std::string_view path = text, host = take_until(path, ':');
    if (host.find('@') != host.npos) address.user = take_until(host, '@');
    address.host = host;
    address.path = path;
  } else if (const auto url = Url::parse(text.substr(0, path_start));
             url && (url->scheme == "ssh" || url->scheme == "git+ssh")) {
    // As in Git, the path may have spaces, and has no query or fragment.
    const std::string path = text.substr(path_start);
    address = {url->user_info, url->host, url->port, url_decode(path).value_or(path)};
    if (address.path.starts_with("/~")) address.path.erase(0, 1);
  }
  if (address.user.empty()) address.user = "git";
  if (address.port.empty()) address.port = "22";
  if (!is_plain_word(address.user, "._-@+") || !is_plain_word(address.host, "._-:") ||
      !is_repository_path(address.path))
    return Error(Reason::kBadRequest,
                 in_quotes(url_to_show(text)) + " is not https://, http://, ssh://user@host/path or user@host:path");
  return address;
}

std::string upload_pack_command(const SshAddress& address) {
  std::string command = "git-upload-pack '";
  for (const char c : address.path) {
    if (c == '\'' || c == '!') command += {'\'', '\\', c, '\''};
    else command += c;
  }
  return command + "'";
}

std::vector<std::string_view> words_of(std::string_view line) {
  std::vector<std::string_view> words;
  for (; !(line = trim(line)).empty() && line[0] != '#'; line.remove_prefix(words.back().size()))
    words.push_back(line.substr(0, line.find_first_of(" \t")));
  return words;
}

std::vector<std::string> known_keys(std::string_view text, const SshAddress& address) {
  const std::string host = to_lower(address.port == "22" ? address.host : "[" + address.host + "]:" + address.port);
  std::vector<std::string> keys, revoked;
  while (!text.empty()) {
    const auto words = words_of(take_until(text, '\n'));
    if (words.size() >= 4 && words[0] == "@revoked") revoked.push_back(base64_decode(words[3]).value_or(""));
    else if (words.size() >= 3 && names_host(words[0], host))
      if (auto key = base64_decode(words[2])) keys.push_back(std::move(*key));
  }
  for (const std::string& key : revoked) std::erase(keys, key);
  return keys;
}

std::string ssh_fingerprint(std::string_view key) {
  return "SHA256:" + base64_encode(crypt::sha256(key)).substr(0, 43);
}

}  // namespace skerry::source
