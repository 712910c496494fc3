#include "delivery/kustomize/remote.h"

#include <algorithm>
#include <cctype>

#include "lib/base/strings.h"

namespace skerry::kustomize {
namespace {

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (to_lower(text.substr(0, prefix.size())) != prefix) return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::string ref_in_query(std::string_view query) {
  std::string ref, version;
  for (std::string_view pair : split(query, '&')) {
    if (pair.starts_with("ref=")) ref = url_decode(pair.substr(4)).value_or("");
    if (pair.starts_with("version=")) version = url_decode(pair.substr(8)).value_or("");
  }
  return ref.empty() ? version : ref;
}

bool submodules_in_query(std::string_view query) {
  for (std::string_view pair : split(query, '&'))
    if (take_prefix(pair, "submodules=")) return parse_bool(pair).value_or(true);
  return true;
}

// Takes "name@" from the front, and returns it.
std::string take_user(std::string_view& text) {
  const size_t at = text.find('@');
  const auto is_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-'; };
  if (at == std::string_view::npos || std::isalpha(static_cast<unsigned char>(text[0])) == 0 ||
      !std::all_of(text.begin(), text.begin() + at, is_name))
    return "";
  std::string user(text.substr(0, at + 1));
  text.remove_prefix(at + 1);
  return user;
}

// Takes all that precedes the repository's path from the front, and returns it. Empty: this is no remote base.
std::string take_host(std::string_view& text) {
  take_prefix(text, "git::");
  if (take_prefix(text, "file://")) return "file://";
  std::string scheme;
  for (const char* known : {"ssh://", "https://", "http://"})
    if (scheme.empty() && take_prefix(text, known)) scheme = known;
  const std::string user = take_user(text);
  if (take_prefix(text, "github.com/") || take_prefix(text, "github.com:"))
    return scheme == "ssh://" || !user.empty() ? user + "github.com:" : "https://github.com/";
  const size_t end = text.find_first_of(scheme.empty() ? ":/" : "/");
  if ((scheme.empty() && user.empty()) || end == std::string_view::npos) return "";
  const std::string host(text.substr(0, end + 1));
  text.remove_prefix(end + 1);
  return scheme + user + host;
}

// Returns the length of the repository's path, which the directory follows.
std::optional<size_t> repository_length(std::string_view path, bool local) {
  constexpr size_t kNone = std::string_view::npos;
  if (const size_t at = path.find("_git/"); at != kNone) return std::min(path.find('/', at + 5), path.size());
  if (const size_t at = path.find("//"); at != kNone) return at;
  if (const size_t at = path.find(".git"); at != kNone) return at + 4;
  if (local) return path.size();
  const size_t slash = path.find('/');
  if (slash == kNone) return std::nullopt;
  return std::min(path.find('/', slash + 1), path.size());
}

}  // namespace

std::optional<RemoteBase> parse_remote_base(std::string_view text) {
  const size_t question = text.find('?');
  std::string_view path = text.substr(0, question);
  const std::string host = take_host(path);
  const std::optional<size_t> length = repository_length(path, host == "file://");
  if (host.empty() || !length || *length == 0) return std::nullopt;
  const std::string directory = clean_path("./" + std::string(path.substr(*length)));
  if (directory == ".." || directory.starts_with("../")) return std::nullopt;
  const std::string_view query = question == std::string_view::npos ? "" : text.substr(question + 1);
  return RemoteBase{.url = host + std::string(path.substr(0, *length)),
                    .ref = ref_in_query(query),
                    .directory = directory == "." ? "" : directory,
                    .submodules = submodules_in_query(query)};
}

}  // namespace skerry::kustomize
