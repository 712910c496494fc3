#include "lib/oci/repository.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/http/range_request.h"
#include "lib/http/redirects.h"
#include "lib/http/retry_after.h"
#include "lib/json/json.h"

namespace skerry::oci {
namespace {

constexpr size_t kMaxBody = 4 << 20;  // of a manifest, a page of tags, a token or an error
constexpr int kMaxTagPages = 200, kMaxReferrersPages = 20;
constexpr size_t kTagsPerPage = 1000;
constexpr std::chrono::seconds kConnectTimeout{5};  // a node that boots without its network waits this long
constexpr char kManifestTypes[] =
    "application/vnd.docker.distribution.manifest.v2+json, application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json, */*";
constexpr char kAccessDenied[] = "pull access denied, repository does not exist or may require authorization: ";

std::string basic_authorization(const Credentials& credentials) {
  if (credentials.username.empty() && credentials.password.empty()) return "";
  return "Basic " + base64_encode(credentials.username + ":" + credentials.password);
}

Error error_of_status(const http::ClientResponse& response, std::string message) {
  const int status = response.status;
  Error error(status == 401   ? Reason::kUnauthorized
              : status == 403 ? Reason::kForbidden
              : status == 429 ? Reason::kTooManyRequests
                              : Reason::kServiceUnavailable,
              std::move(message));
  error.code = status;
  return http::with_retry_after(std::move(error), response.headers);
}

std::string first_error_in(const std::string& body) {
  const Json parsed = json::parse_json(body).value_or(Json());
  const Json& errors = json::find(parsed, "errors");
  if (!errors.is_array() || errors.empty()) return "";
  return (to_lower(json::str(errors[0], "code")) + ": " + json::str(errors[0], "message")).substr(0, 1000);
}

std::string next_page_in(const http::Headers& headers) {
  for (const std::string_view links : headers.all("Link")) {
    for (const std::string_view link : split(links, '<')) {  // `URL>; rel="next", `
      const size_t end = link.find('>');
      if (end == link.npos) continue;
      const std::string parameters = to_lower(link.substr(end));
      if (parameters.find("rel") == std::string::npos || parameters.find("next") != std::string::npos)
        return std::string(link.substr(0, end));
    }
  }
  return "";
}

}  // namespace

bool is_sha256_digest(std::string_view text) {
  return text.size() == 71 && text.starts_with("sha256:") && text.find_first_not_of("0123456789abcdef", 7) == text.npos;
}

Repository::Repository(RegistryEndpoint endpoint, Credentials credentials, Transport transport)
    : endpoint_(std::move(endpoint)), credentials_(std::move(credentials)), transport_(std::move(transport)) {
  if (!credentials_.registry_token.empty()) authorization_ = "Bearer " + credentials_.registry_token;
}

http::ClientRequest Repository::request_for(const std::string& path) const {
  std::string url = endpoint_.base + "/" + endpoint_.repository + "/" + path;
  // For caches that serve several registries.
  if (!endpoint_.ns.empty()) url += (path.find('?') == path.npos ? "?ns=" : "&ns=") + url_encode(endpoint_.ns);
  return {.url = url, .connect_timeout = kConnectTimeout, .stall_timeout = std::chrono::seconds(60)};
}

Error Repository::failure(const Response& response, const char* method) const {
  const std::string detail = transport_.untrusted ? "" : first_error_in(response.body);
  if (response.status == 401 || response.status == 403)
    return error_of_status(response,
                           kAccessDenied + (detail.empty() ? "authorization failed" : "server message: " + detail));
  if (response.status == 404) return Error(Reason::kNotFound, "not found");
  return error_of_status(response, std::string("unexpected status from ") + method + " request to " +
                                       http::url_to_show(response.url) + ": " + std::to_string(response.status) +
                                       (response.status == 429 ? " Too Many Requests" : "") +
                                       (detail.empty() ? "" : ": " + detail));
}

Result<Repository::Response> Repository::send_once(const http::ClientRequest& request, bool foreign,
                                                   const BlobSink* sink) const {
  for (const auto& [name, value] : request.headers)
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
      return Error(Reason::kBadRequest, "the header " + name + " would have control characters");
  Response response;
  response.url = request.url;
  response.foreign = foreign;
  Status taken;
  const auto is_blob = [&] { return sink && http::has_download_body(response); };
  const auto on_head = [&](const http::ClientResponse& head) {
    static_cast<http::ClientResponse&>(response) = head;
    if (is_blob() && sink->begin) taken = sink->begin(http::is_resumed(head));
    return taken.has_value();
  };
  const auto on_chunk = [&](std::string_view chunk) {
    if (is_blob()) taken = sink->add(chunk);
    else if (response.body.append(chunk).size() > kMaxBody)
      taken = Error(Reason::kRequestEntityTooLarge, http::url_to_show(request.url) + " is larger than 4 MiB");
    return taken.has_value();
  };
  auto sent = transport_.send(request, foreign, on_head, on_chunk);
  TRY(taken);
  if (sent) return response;
  // The query of a URL that storage has signed is a credential.
  std::string& message = sent.error().message;
  if (const size_t at = message.find(request.url); foreign && at != message.npos)
    message.replace(at, request.url.size(), http::url_to_show(request.url));
  return sent.error();
}

Result<Repository::Response> Repository::send_following(http::ClientRequest request, bool foreign,
                                                        const BlobSink* sink) const {
  for (int hop = 0; hop <= http::kMaxRedirects; ++hop) {
    Response response = TRY(send_once(request, foreign, sink));
    if (!http::is_redirect(response)) return response;
    if (!http::follow_redirect(request, response)) {
      foreign = true;
      if (request.body) return response;  // it holds the credentials
    }
    if (transport_.untrusted && response.url.starts_with("https:") && !to_lower(request.url).starts_with("https:"))
      return Error(Reason::kForbidden, http::url_to_show(response.url) + " redirects to a URL without TLS");
  }
  return Error(Reason::kServiceUnavailable, http::url_to_show(request.url) + ": too many redirects");
}

Result<Repository::Response> Repository::send_authorized(http::ClientRequest request, const BlobSink* sink) {
  if (!endpoint_.fault.empty()) return Error(Reason::kInvalid, endpoint_.fault);
  std::unique_lock lock(mutex_);
  const std::string used = authorization_;
  lock.unlock();
  if (!used.empty()) request.headers.set("Authorization", used);
  const Response response = TRY(send_following(request, false, sink));
  if (response.status != 401) return response;

  lock.lock();
  std::string authorization = authorization_;  // another thread may have a newer one
  lock.unlock();
  if (response.foreign || authorization == used) authorization = TRY(answer_challenge(response));
  if (authorization.empty() || authorization == used)
    return error_of_status(response, std::string(kAccessDenied) + "authorization failed" +
                                         (used.empty() ? ": no basic auth credentials" : ""));
  if (response.foreign) {
    request.url = response.url;
  } else {
    lock.lock();
    authorization_ = authorization;
    lock.unlock();
  }
  request.headers.set("Authorization", authorization);
  return send_following(std::move(request), response.foreign, sink);
}

// Empty if there is no answer. A site that a redirect has led to gets no credentials.
Result<std::string> Repository::answer_challenge(const Response& refusal) const {
  const Credentials credentials = refusal.foreign ? Credentials() : credentials_;
  for (const std::string_view header : refusal.headers.all("WWW-Authenticate"))
    for (const http::AuthChallenge& challenge : http::parse_auth_challenges(header))
      if (challenge.scheme == "bearer") return "Bearer " + TRY(fetch_token(challenge, credentials, refusal.foreign));
  return basic_authorization(credentials);
}

Result<std::string> Repository::fetch_token(http::AuthChallenge challenge, const Credentials& credentials,
                                            bool foreign) const {
  const std::string &realm = challenge.parameters["realm"], &scope = challenge.parameters["scope"];
  if (!realm.starts_with("https://") && !realm.starts_with("http://"))
    return Error(Reason::kUnauthorized, "the registry names no token server");
  if (!credentials.empty() && !http::may_see_credentials(realm, endpoint_.base))
    return Error(Reason::kUnauthorized, "failed to authorize: the registry names the token server " +
                                            http::url_to_show(realm) + ", which would get the credentials unencrypted");
  const std::string parameters = "service=" + url_encode(challenge.parameters["service"]) + "&scope=" +
                                 url_encode(scope.empty() ? "repository:" + endpoint_.repository + ":pull" : scope);
  http::ClientRequest request{.url = realm};
  const auto oauth_request = [&](const std::string& grant) {
    http::ClientRequest post{.method = "POST", .url = realm};
    post.headers.set("Content-Type", "application/x-www-form-urlencoded");
    post.body = make_bytes("client_id=skerry&" + parameters + "&grant_type=" + grant);
    return post;
  };
  if (!credentials.identity_token.empty()) {
    request = oauth_request("refresh_token&refresh_token=" + url_encode(credentials.identity_token));
  } else {
    request.url += (realm.find('?') == realm.npos ? "?" : "&") + parameters;
    if (const std::string basic = basic_authorization(credentials); !basic.empty())
      request.headers.set("Authorization", basic);
    else if (!credentials.registry_token.empty())
      request.headers.set("Authorization", "Bearer " + credentials.registry_token);
  }
  Response response = TRY(send_following(request, foreign, nullptr));
  // Some token servers speak only OAuth 2.
  if ((response.status == 404 || response.status == 405) && request.method == "GET" && !credentials.password.empty()) {
    request = oauth_request("password&username=" + url_encode(credentials.username) +
                            "&password=" + url_encode(credentials.password));
    response = TRY(send_following(request, foreign, nullptr));
  }
  if (response.status != 200) {
    Error error = error_of_status(response, "failed to authorize: failed to fetch " +
                                                std::string(credentials.empty() ? "anonymous" : "oauth") +
                                                " token: unexpected status from " + request.method + " request to " +
                                                http::url_to_show(realm) + ": " + std::to_string(response.status));
    if (error.is(Reason::kForbidden)) error.reason = Reason::kUnauthorized;
    return error;
  }
  const Json body = json::parse_json(response.body).value_or(Json());
  std::string token = json::str(body, "token");
  if (token.empty()) token = json::str(body, "access_token");
  if (token.empty()) return Error(Reason::kUnauthorized, "the token server's answer holds no token");
  return token;
}

Result<Repository::Manifest> Repository::manifest(const std::string& selector) {
  http::ClientRequest request = request_for("manifests/" + selector);
  request.headers.set("Accept", kManifestTypes);
  Response response = TRY(send_authorized(std::move(request)));
  if (response.status != 200) return failure(response);
  const std::string digest = crypt::sha256_digest(response.body);
  if (is_sha256_digest(selector) && digest != selector)
    return Error(Reason::kInvalid, "the manifest has the digest " + digest + " instead of " + selector);
  return Manifest{std::move(response.body), std::string(response.headers.get("Content-Type")), digest};
}

Result<std::string> Repository::digest_of(const std::string& selector) {
  http::ClientRequest request = request_for("manifests/" + selector);
  request.method = "HEAD";
  request.headers.set("Accept", kManifestTypes);
  const Response response = TRY(send_authorized(std::move(request)));
  if (response.status == 401 || response.status == 429 || (response.status >= 500 && response.status != 501))
    return failure(response, "HEAD");
  // Simple registries and caches answer HEAD with 400, 403, 404, 405 or 501 although GET works.
  if (response.status != 200) return std::string();
  if (is_sha256_digest(selector)) return selector;
  const std::string_view digest = response.headers.get("Docker-Content-Digest");
  return std::string(is_sha256_digest(digest) ? digest : "");
}

Status Repository::for_each_tag(const std::function<void(const std::string&)>& visit) {
  const std::string first_page = "tags/list?n=" + std::to_string(kTagsPerPage);
  http::ClientRequest request = request_for(first_page);
  std::string last;
  for (int page = 0; page < kMaxTagPages; ++page) {
    const Response response = TRY(send_authorized(request));
    if (response.status != 200) return failure(response);
    const auto list = json::parse_json(response.body);
    if (!list || !(list->contains("tags") || list->contains("name")))
      return Error(Reason::kInvalid, "the registry's list of tags is malformed");
    const std::vector<std::string> tags = json::strings(json::find(*list, "tags"));
    for (const std::string& tag : tags) visit(tag);
    const std::string next = next_page_in(response.headers);
    if (next.empty()) {
      // The Link header is optional, so a full page may not be the last. A registry that ignores `last` repeats itself.
      if (tags.size() != kTagsPerPage || tags.back() == last) return {};
      last = tags.back();
      request.url = request_for(first_page + "&last=" + url_encode(last)).url;
      continue;
    }
    request.url = http::resolve_url(response.url, next);
    if (!http::same_site(endpoint_.base, request.url))
      return Error(Reason::kInvalid, "the registry's list of tags continues on another host");
  }
  return Error(Reason::kRequestEntityTooLarge, endpoint_.repository + " has too many tags");
}

Status Repository::for_each_referrers_page(const std::string& digest,
                                           const std::function<void(const std::string&)>& visit) {
  http::ClientRequest request = request_for("referrers/" + digest);
  request.headers.set("Accept", "application/vnd.oci.image.index.v1+json");
  for (int page = 0; page < kMaxReferrersPages; ++page) {
    const Response response = TRY(send_authorized(request));
    if (response.status == 429 || (response.status >= 500 && response.status != 501)) return failure(response);
    // Registries and proxies answer an unknown path with various statuses.
    if (response.status != 200) return Error(Reason::kNotFound, "the registry has no referrers API");
    visit(response.body);
    const std::string next = next_page_in(response.headers);
    if (next.empty()) return {};
    request.url = http::resolve_url(response.url, next);
    if (!http::same_site(endpoint_.base, request.url))
      return Error(Reason::kInvalid, "the registry's list of referrers continues on another host");
  }
  return Error(Reason::kRequestEntityTooLarge, digest + " has too many referrers");
}

Status Repository::read_blob(const std::string& digest, uint64_t offset, const BlobSink& sink) {
  const Response response = TRY(send_authorized(http::resume_from(request_for("blobs/" + digest), offset), &sink));
  if (!http::has_download_body(response)) return failure(response);
  return {};
}

Status Repository::read_foreign_blob(const std::string& url, uint64_t offset, const BlobSink& sink) const {
  if (!url.starts_with("https://") && !url.starts_with("http://")) return Error(Reason::kNotFound, "not found");
  http::ClientRequest request = request_for("");
  request.url = url;
  const Response response = TRY(send_following(http::resume_from(std::move(request), offset), true, &sink));
  if (http::has_download_body(response)) return {};
  // Not Unauthorized or Forbidden, which would count against the registry's credentials.
  return Error(response.status >= 500 ? Reason::kServiceUnavailable : Reason::kNotFound,
               "unexpected status from " + http::url_to_show(response.url) + ": " + std::to_string(response.status));
}

}  // namespace skerry::oci
