#include "lib/http/redirects.h"

#include "lib/base/strings.h"
#include "lib/base/url.h"

namespace skerry::http {
namespace {

std::string site_of(const Url& url) { return url.scheme + "://" + url.authority(); }

}  // namespace

bool is_redirect(const ClientResponse& response) {
  return response.status / 100 == 3 && response.status != 304 && response.headers.has("Location");
}

bool follow_redirect(ClientRequest& request, const ClientResponse& redirect) {
  const std::string from = request.url;
  request.url = resolve_url(from, std::string(redirect.headers.get("Location")));
  if (request.method == "POST" && redirect.status <= 303) {
    request.method = "GET";
    request.body = nullptr;
  }
  if (same_site(from, request.url)) return true;
  for (const char* name : {"Authorization", "Cookie", "Host"}) request.headers.remove(name);
  return false;
}

bool same_site(const std::string& from, const std::string& to) {
  const auto a = Url::parse(from), b = Url::parse(to);
  if (!a || !b || to_lower(a->host) != to_lower(b->host)) return false;
  if (a->scheme == b->scheme) return a->port_or_default() == b->port_or_default();
  return b->scheme == "https" && a->port.empty() && b->port.empty();
}

std::string resolve_url(const std::string& base, const std::string& reference) {
  const auto from = Url::parse(base);
  const size_t mark = reference.find_first_of(":/?");
  if (!from || (mark != reference.npos && reference[mark] == ':')) return reference;
  if (reference.starts_with("//")) return from->scheme + ":" + reference;
  if (reference.starts_with('/')) return site_of(*from) + reference;
  const std::string path = reference.substr(0, reference.find('?'));
  if (path.empty()) return site_of(*from) + from->path + reference;
  const std::string folder = from->path.substr(0, from->path.rfind('/'));
  return site_of(*from) + clean_path(folder + "/" + path) + reference.substr(path.size());
}

std::string url_to_show(const std::string& url) {
  const auto parts = Url::parse(url);
  std::string shown = parts ? site_of(*parts) + parts->path : url.substr(url.rfind('@') + 1);
  shown = shown.substr(0, std::min<size_t>(shown.find_first_of("?\n"), 200));
  std::erase_if(shown, [](unsigned char c) { return c < ' '; });
  return shown;
}

}  // namespace skerry::http
