// Repository: one repository at one endpoint, over the OCI distribution protocol. Images, charts and artifacts all use
// it; they differ only in the Transport.
#pragma once

#include <functional>
#include <mutex>
#include <string>

#include "lib/http/auth_challenge.h"
#include "lib/http/client.h"
#include "lib/oci/registries.h"

namespace skerry::oci {

struct Transport {
  // Sends one request and follows no redirect. `foreign`: a redirect has led to another site.
  std::function<Result<http::ClientResponse>(const http::ClientRequest&, bool foreign, const http::Client::OnHead&,
                                             const http::Client::OnChunk&)>
      send;
  // A tenant may have named the registry: no redirect may leave TLS, and errors do not quote a response's body.
  bool untrusted = false;
};

// Errors have the status in `code` if the registry or its token server answered: Unauthorized, Forbidden, NotFound,
// TooManyRequests, and ServiceUnavailable for any other status. Thread-safe if the transport is.
class Repository {
 public:
  // The credentials are sent only when the registry asks for them.
  Repository(RegistryEndpoint endpoint, Credentials credentials, Transport transport);

  struct Manifest {
    std::string text, media_type, digest;
  };
  // `selector` is a tag or a digest; a digest is verified. Docker Hub counts this as a pull.
  Result<Manifest> manifest(const std::string& selector);
  // Asks with HEAD, which Docker Hub does not count. Empty if the registry does not tell: manifest() must decide then.
  Result<std::string> digest_of(const std::string& selector);

  Status for_each_tag(const std::function<void(const std::string&)>& visit);
  // Each page is an index of the manifests whose subject is `digest`. NotFound if the registry lacks the referrers API.
  Status for_each_referrers_page(const std::string& digest, const std::function<void(const std::string&)>& visit);

  struct BlobSink {
    std::function<Status(bool resumed)> begin{};  // `resumed`: the bytes start at the offset, not at 0. May be null.
    std::function<Status(std::string_view)> add{};
  };
  // The caller verifies the digest.
  Status read_blob(const std::string& digest, uint64_t offset, const BlobSink& sink);
  // The same from a URL that a manifest names. It gets no credentials.
  Status read_foreign_blob(const std::string& url, uint64_t offset, const BlobSink& sink) const;

 private:
  struct Response : http::ClientResponse {
    std::string url{};  // after redirects
    bool foreign = false;
  };
  http::ClientRequest request_for(const std::string& path) const;
  Result<Response> send_once(const http::ClientRequest& request, bool foreign, const BlobSink* sink) const;
  Result<Response> send_following(http::ClientRequest request, bool foreign, const BlobSink* sink) const;
  Result<Response> send_authorized(http::ClientRequest request, const BlobSink* sink = nullptr);
  Result<std::string> answer_challenge(const Response& refusal) const;
  Result<std::string> fetch_token(http::AuthChallenge challenge, const Credentials& credentials, bool foreign) const;
  Error failure(const Response& response, const char* method = "GET") const;

  const RegistryEndpoint endpoint_;
  const Credentials credentials_;
  const Transport transport_;
  std::mutex mutex_;
  std::string authorization_;  // the last answer to a challenge; guarded by mutex_
};

// There was no answer, or a server error: the registry has refused nothing.
inline bool is_unavailable(const Error& error) {
  return (error.is(Reason::kServiceUnavailable) || error.is(Reason::kTimeout)) &&
         (error.code == 0 || error.code >= 500);
}

// Other credentials can help only against these.
inline bool is_refusal(const Error& error) { return error.is(Reason::kUnauthorized) || error.is(Reason::kForbidden); }

bool is_sha256_digest(std::string_view text);

}  // namespace skerry::oci
