#include "delivery/source/git_submodules.h"

#include <algorithm>

#include "delivery/source/ssh_names.h"
#include "delivery/source/web.h"
#include "lib/base/strings.h"

namespace skerry::source {
namespace {

constexpr size_t kMaxGitmodulesBytes = size_t{256} * 1024;

// Takes a value in the syntax of git-config(1), up to the end of its line or the start of a comment.
Result<std::string> take_git_config_value(std::string_view& text) {
  std::string value;
  bool quoted = false;
  for (; !text.empty() && text[0] != '\n'; text.remove_prefix(1)) {
    if (!quoted && (text[0] == '#' || text[0] == ';')) break;
    if (text[0] == '"') {
      quoted = !quoted;
      continue;
    }
    if (text[0] == '\\' && text.size() > 1) text.remove_prefix(text.starts_with("\\\r\n") ? 2 : 1);
    if (text[0] != '\n') value += text[0];
  }
  if (quoted) return Error(Reason::kInvalid, ".gitmodules: a value has no closing quote");
  return std::string(trim(value));
}

using GitConfig = std::map<std::string, std::map<std::string, std::string>>;  // by section header, then by key

Result<GitConfig> parse_git_config(std::string_view text) {
  GitConfig config;
  auto* section = &config[""];
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  for (text = trim(text); !text.empty(); text = trim(text)) {
    const size_t end = text.find_first_of("=#;\n");
    if (text[0] == '[') {
      section = &config[std::string(take_until(text, ']'))];
    } else if (end != std::string_view::npos && text[end] == '=') {
      const std::string key = to_lower(trim(take_until(text, '=')));
      (*section)[key] = TRY(take_git_config_value(text));
    } else {
      take_until(text, '\n');
    }
  }
  return config;
}

Result<std::string> absolute_submodule_url(const std::string& parent, const std::string& url) {
  if (!url.starts_with("./") && !url.starts_with("../")) return url;
  const size_t scheme = parent.find("://");
  const size_t separator = scheme == std::string::npos ? parent.find(':') : parent.find('/', scheme + 3);
  const std::string server = separator == std::string::npos ? parent + "/" : parent.substr(0, separator + 1);
  const std::string base = parent.substr(std::min(server.size(), parent.size()));
  const std::string path = clean_path(base.empty() ? url : base + "/" + url);
  if (path == ".." || path.starts_with("../"))
    return Error(Reason::kInvalid, "its relative URL leads above the root of the server");
  return server + path;
}

}  // namespace

Result<std::map<std::string, std::string>> parse_gitmodules(std::string_view text, bool all) {
  if (text.size() > kMaxGitmodulesBytes)
    return Error(Reason::kRequestEntityTooLarge, ".gitmodules is larger than 256 KiB");
  std::map<std::string, std::string> urls;
  GitConfig config = TRY(parse_git_config(text));
  for (auto& [header, keys] : config)
    if (to_lower(header).starts_with("[submodule") && keys.contains("path") && (all || keys["update"] != "none"))
      urls[clean_path(keys["path"])] = keys["url"];
  return urls;
}

bool is_same_git_server(const std::string& from, const std::string& to) {
  const auto one = parse_ssh_address(from), other = parse_ssh_address(to);
  if (!one && !other) return same_site(from, to);
  return one && other && to_lower(one->host) == to_lower(other->host) && one->port == other->port;
}

Result<Origin> submodule_origin(const Origin& parent, const std::string& url, const std::string& commit) {
  Origin origin{.pin = commit, .credentials = parent.credentials};
  origin.url = TRY(absolute_submodule_url(parent.url, url));
  if (is_same_git_server(parent.url, origin.url)) origin.skip_tls_verify = parent.skip_tls_verify;
  else
    std::erase_if(origin.credentials, [](const auto& item) { return item.first != "ca.crt" && item.first != "proxy"; });
  if (parse_ssh_address(origin.url) && !origin.credentials.contains("identity"))
    return Error(Reason::kUnauthorized, "it needs an SSH key, and credentials are used only for the Source's server");
  return origin;
}

}  // namespace skerry::source
