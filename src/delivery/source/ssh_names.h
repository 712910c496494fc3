// What SSH users write: addresses of repositories, and known_hosts.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::source {

struct SshAddress {
  std::string user{}, host{}, port{};
  std::string path{};  // no option; without control characters and backslashes
};
// "ssh://user@host:port/path" or "user@host:path". BadRequest.
Result<SshAddress> parse_ssh_address(const std::string& url);
// The command that the server runs, with the path quoted as Git quotes it.
std::string upload_pack_command(const SshAddress& address);

// The keys that the text names for the host and does not revoke, as they travel. Understands hashed names and patterns.
std::vector<std::string> known_keys(std::string_view known_hosts, const SshAddress& address);

std::string ssh_fingerprint(std::string_view key);  // "SHA256:..."
std::vector<std::string_view> words_of(std::string_view line);

}  // namespace skerry::source
