#include "lib/http/guarded_client.h"

#include <dirent.h>
#include <netinet/in.h>

#include "lib/http/curl_request.h"
#include "lib/http/retries.h"

namespace skerry::http {

namespace {

constexpr char kAuthoritiesByHash[] = "/etc/ssl/certs";

struct GuardVerdicts {
  const GuardedClient::Guard& guard;
  Status connecting{}, going_on{};
  bool allowed_any = false;
};

curl_socket_t open_guarded_socket(void* pointer, curlsocktype, curl_sockaddr* to) {
  auto& verdicts = *static_cast<GuardVerdicts*>(pointer);
  verdicts.connecting = verdicts.guard.may_connect(ip_of(to->addr));
  if (!verdicts.connecting) return CURL_SOCKET_BAD;
  verdicts.allowed_any = true;
  return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

int is_ended_by_guard(void* pointer, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  auto& verdicts = *static_cast<GuardVerdicts*>(pointer);
  if (verdicts.going_on) verdicts.going_on = verdicts.guard.may_go_on();
  return verdicts.going_on ? 0 : 1;
}

bool has_authorities_by_hash() {
  DIR* folder = opendir(kAuthoritiesByHash);
  if (!folder) return false;
  bool found = false;
  for (const dirent* entry; !found && (entry = readdir(folder));)
    found = std::string_view(entry->d_name).ends_with(".0");
  closedir(folder);
  return found;
}

}  // namespace

IpAddress ip_of(const sockaddr& address) {
  const char* bytes = reinterpret_cast<const char*>(&address);
  if (address.sa_family == AF_INET) return IpAddress::from_bytes({bytes + offsetof(sockaddr_in, sin_addr), 4});
  if (address.sa_family != AF_INET6) return {};
  return IpAddress::from_bytes({bytes + offsetof(sockaddr_in6, sin6_addr), 16}).unmapped();
}

Result<ClientResponse> GuardedClient::send(const ClientOptions& options, const ClientRequest& request,
                                           const Guard& guard, const Client::OnHead& on_head,
                                           const Client::OnChunk& on_chunk) {
  const SendOnce once = std::bind_front(&GuardedClient::send_once, this, std::cref(options), std::cref(guard));
  return options.retries ? send_with_retries(request, on_head, on_chunk, once, guard.may_go_on)
                         : once(request, on_head, on_chunk);
}

Result<ClientResponse> GuardedClient::send_once(const ClientOptions& options, const Guard& guard,
                                                const ClientRequest& request, const Client::OnHead& on_head,
                                                const Client::OnChunk& on_chunk) {
  init_curl();
  if (!handle_) handle_ = CurlHandle(curl_easy_init());
  CURL* handle = handle_.get();
  if (!handle) return internal_error("cannot create a curl handle: out of memory");
  CurlRequest exchange(handle, options, request, on_head, on_chunk);
  // Read the one authority that is needed instead of all of them, for each poll anew.
  if (request.url.starts_with("https:") && has_authorities_by_hash()) {
    curl_easy_setopt(handle, CURLOPT_CAINFO, nullptr);
    curl_easy_setopt(handle, CURLOPT_CAPATH, kAuthoritiesByHash);
  }
  if (request.headers.get("Accept-Encoding") == "identity") exchange.keep_encoding();
  GuardVerdicts verdicts{guard};
  curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L);  // does not wait for a name server that is silent
  curl_easy_setopt(handle, CURLOPT_NOPROXY, "");     // whatever the environment says
  curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, &open_guarded_socket);
  curl_easy_setopt(handle, CURLOPT_OPENSOCKETDATA, &verdicts);
  curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, &is_ended_by_guard);
  curl_easy_setopt(handle, CURLOPT_XFERINFODATA, &verdicts);
  curl_easy_setopt(handle, CURLOPT_NOPROGRESS, 0L);
  auto result = exchange.result(curl_easy_perform(handle));
  curl_easy_reset(handle);
  TRY(verdicts.going_on);
  if (!verdicts.allowed_any) TRY(verdicts.connecting);
  return result;
}

}  // namespace skerry::http
