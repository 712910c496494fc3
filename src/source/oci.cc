// Artifacts and charts from registries.
#include <algorithm>

#include "base/strings.h"
#include "base/url.h"
#include "http/auth_challenge.h"
#include "json/json.h"
#include "source/spool.h"
#include "source/web.h"
#include "tree/builder.h"
#include "tree/tar.h"

namespace skerry::source {

namespace {

constexpr int kMostPagesOfTags = 200;

bool is_oci_digest(std::string_view text) { return text.starts_with("sha256:") && tree::is_digest(text.substr(7)); }

std::string registry_host(std::string_view named) {
  if (const size_t scheme = named.find("://"); scheme != named.npos) named.remove_prefix(scheme + 3);
  return to_lower(take_until(named, '/'));
}

std::string docker_authorization(const std::string& config, const std::string& host) {
  const Json parsed = json::parse_json(config).value_or(Json());
  for (const auto& [key, entry] : json::object_or_empty(json::find(parsed, "auths")).items())
    if (registry_host(key) == host)
      return "Basic " +
             json::str(entry, "auth", base64_encode(json::str(entry, "username") + ":" + json::str(entry, "password")));
  return "";
}

// Tags cannot have the '+' of a version, and have '_' in its place.
std::string with_replaced(std::string text, char from, char to) {
  std::replace(text.begin(), text.end(), from, to);
  return text;
}

class Repository {
 public:
  Repository(const Job& job, const std::string& host, std::string name)
      : web_(job),
        name_(std::move(name)),
        base_((job.origin.plain_http ? "http://" : "https://") + host + "/v2/" + name_ + "/"),
        credentials_(docker_authorization(job.credential(".dockerconfigjson"), host)) {
    if (credentials_.empty()) credentials_ = web_.authorization();
    if (credentials_.starts_with("Bearer ")) authorization_ = credentials_;
  }

  // `path` is relative to the repository.
  Result<WebAnswer> get(const std::string& path, http::Headers headers = {}, Sink sink = {}) {
    WebRequest request{.url = resolve_url(base_, path),
                       .headers = std::move(headers),
                       .authorization = authorization_,
                       .sink = std::move(sink)};
    if (!same_site(base_, request.url)) return Error(Reason::kInvalid, "the registry's list goes on at another host");
    WebAnswer answer = TRY(web_.send(request));
    if (answer.status == 401) {
      // Where a redirect has led, a token is asked for without credentials.
      const bool redirected = !same_site(base_, answer.url);
      request.url = answer.url;
      request.authorization = TRY(answer_challenge(answer, redirected ? "" : credentials_));
      if (!redirected) authorization_ = request.authorization;
      answer = TRY(web_.send(request));
    }
    TRY(answer.ok());
    return answer;
  }

  Result<std::string> highest_tag(const std::string& range) {
    HighestVersion highest = TRY(HighestVersion::in(range));
    std::string best, page = "tags/list?n=1000";
    for (int pages = 0; !page.empty(); ++pages) {
      if (pages == kMostPagesOfTags) return Error(Reason::kRequestEntityTooLarge, name_ + " has too many tags");
      const WebAnswer answer = TRY(get(page));
      const auto list = json::parse_json(answer.body);
      if (!list) return Error(Reason::kInvalid, "the registry's list of tags is malformed");
      for (const std::string& tag : json::strings(json::find(*list, "tags")))
        if (highest.offer(with_replaced(tag, '_', '+'))) best = tag;
      std::string_view link = answer.headers.get("Link");
      take_until(link, '<');
      page = link.empty() ? "" : resolve_url(answer.url, std::string(take_until(link, '>')));
    }
    if (best.empty()) return Error(Reason::kNotFound, name_ + " has no tag in the range " + range);
    return best;
  }

  // Returns the digest that what went to the sink must have.
  Result<std::string> get_layer(const Json& layer, Sink sink) {
    std::string digest = json::str(layer, "digest");
    if (!is_oci_digest(digest)) return Error(Reason::kInvalid, "a layer has no SHA-256 digest");
    TRY(get("blobs/" + digest, {{"Accept-Encoding", "identity"}}, std::move(sink)));
    return digest;
  }

 private:
  Result<std::string> answer_challenge(const WebAnswer& refusal, const std::string& credentials) {
    for (http::AuthChallenge& challenge : http::parse_auth_challenges(refusal.headers.get("WWW-Authenticate"))) {
      if (challenge.scheme != "bearer") continue;
      const std::string &realm = challenge.parameters["realm"], &scope = challenge.parameters["scope"];
      if (!credentials.empty() && !http::may_see_credentials(realm, base_))
        return Error(Reason::kUnauthorized,
                     "the token server " + url_to_show(realm) + " would get the credentials unencrypted");
      const WebRequest request{.url = realm + (realm.find('?') == realm.npos ? "?" : "&") +
                                      "service=" + url_encode(challenge.parameters["service"]) +
                                      "&scope=" + url_encode(scope.empty() ? "repository:" + name_ + ":pull" : scope),
                               .authorization = credentials};
      const WebAnswer answer = TRY(web_.send(request));
      TRY(answer.ok());
      const Json body = json::parse_json(answer.body).value_or(Json());
      return "Bearer " + json::str(body, "token", json::str(body, "access_token"));
    }
    return credentials;
  }

  Web web_;
  const std::string name_, base_;
  std::string credentials_, authorization_;
};

// The name of the file that the layer is, as `oras push` makes them; empty for an archive.
std::string file_name_of(const Json& layer) {
  const std::string title = json::str(layer, {"annotations", "org.opencontainers.image.title"});
  const bool packed =
      json::str(layer, "mediaType").ends_with("gzip") || title.ends_with(".tar") || title.ends_with("gz");
  return packed ? "" : title;
}

Result<tree::Tree> layers_as_files(const Job& job, Repository& repository, const Json& layers) {
  tree::Builder builder(&job.store, job.limits.bounds);
  for (const Json& layer : layers) {
    const std::string name = file_name_of(layer);
    if (name.empty()) return Error(Reason::kInvalid, "the artifact has both files and archives: choose by mediaType");
    std::string content;
    const Sink gather = [&](std::string_view bytes) {
      return content.append(bytes).size() > job.limits.bounds.file_bytes ? builder.count(name, content.size())
                                                                         : Status();
    };
    const std::string digest = TRY(repository.get_layer(layer, gather));
    if (digest != "sha256:" + tree::digest_of(content))
      return Error(Reason::kInvalid, "the layer " + digest + " came damaged");
    TRY(builder.add(clean_path(name), std::move(content)));
  }
  return builder.finish();
}

Result<tree::Tree> unpack_artifact(const Job& job, Repository& repository, const Json& manifest,
                                   const std::string& media_type) {
  Json layers = Json::array();
  for (const Json& layer : json::list_of(manifest, "layers"))
    if (media_type.empty() || json::str(layer, "mediaType") == media_type) layers.push_back(layer);
  if (layers.empty())
    return Error(Reason::kInvalid, "the artifact has no layer" + (media_type.empty() ? "" : " of type " + media_type));
  if (!file_name_of(layers[0]).empty()) return layers_as_files(job, repository, layers);
  Spool spool(job);
  const std::string digest = TRY(repository.get_layer(layers[0], spool.sink()));
  TRY(spool.digest(digest));
  return tree::from_tar(spool.fd(), job.store, job.limits.bounds);
}

}  // namespace

Result<Fetched> fetch_oci(const Job& job, const Origin& wanted) {
  const auto url = Url::parse(wanted.url);
  if (!url || url->scheme != "oci" || url->path.size() < 2)
    return Error(Reason::kBadRequest, in_quotes(url_to_show(wanted.url)) + " is not oci://host/repository");
  std::string_view digest_in_url = std::string_view(url->path).substr(1), tag_in_url = take_until(digest_in_url, '@');
  Repository repository(job, registry_host(url->authority()), clean_path(take_until(tag_in_url, ':')));
  const std::string pin = wanted.pin.empty() ? std::string(digest_in_url) : wanted.pin;
  if (!pin.empty() && !is_oci_digest(pin))
    return Error(Reason::kBadRequest, in_quotes(one_line(pin)) + " is no digest");
  if (!pin.empty() && pin == job.memo.revision) return Fetched{};
  std::string tag = wanted.ref.empty() ? std::string(tag_in_url) : wanted.ref;
  if (pin.empty() && tag.empty()) tag = wanted.semver.empty() ? "latest" : TRY(repository.highest_tag(wanted.semver));

  const http::Headers accept{
      {"Accept", "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json"}};
  const WebAnswer answer =
      TRY(repository.get("manifests/" + (pin.empty() ? url_encode(with_replaced(tag, '+', '_')) : pin), accept));
  const std::string digest = "sha256:" + tree::digest_of(answer.body),
                    revision = pin.empty() ? one_line(tag) + "@" + digest : pin;
  if (!pin.empty() && digest != pin)
    return Error(Reason::kInvalid, "the manifest has the digest " + digest + " instead of " + pin);
  if (revision == job.memo.revision) return Fetched{};
  const Json manifest = json::parse_json(answer.body).value_or(Json());
  const tree::Tree files = TRY(unpack_artifact(job, repository, manifest, wanted.media_type));
  return Fetched{
      Snapshot{files, revision, one_line(json::str(manifest, {"annotations", "org.opencontainers.image.revision"}))}};
}

}  // namespace skerry::source
