// CurlRequest: one request on one libcurl easy handle. Internal to http; shared by Client and StreamClient.
#pragma once

#include <curl/curl.h>

#include <memory>
#include <optional>
#include <string>

#include "lib/http/client.h"
#include "lib/http/gzip_decoder.h"

namespace skerry::http {

struct CurlFree {
  void operator()(CURL* p) const { curl_easy_cleanup(p); }
  void operator()(curl_slist* p) const { curl_slist_free_all(p); }
};
using CurlHandle = std::unique_ptr<CURL, CurlFree>;

// Once per process, before any handle; thread-safe.
void init_curl();

class CurlRequest {
 public:
  // `handle` (fresh or used before) gets all options. The callbacks are those of Client::send; `on_chunk` null
  // collects the body.
  CurlRequest(CURL* handle, const ClientOptions& options, const ClientRequest& request, Client::OnHead on_head,
              Client::OnChunk on_chunk);
  // Passes the body on as it was sent, whatever its Content-Encoding.
  void keep_encoding() { decodes_ = false; }
  // What came of it, once libcurl is done with it.
  Result<ClientResponse> result(CURLcode code);
  // After result(): nothing was sent, and a new attempt would take another route (see set_server_urls()).
  bool has_other_route() const { return has_other_route_; }

 private:
  static size_t header(char* data, size_t size, size_t count, void* self);
  static size_t body(char* data, size_t size, size_t count, void* self);
  static curl_socket_t open_detour(void* self, curlsocktype, curl_sockaddr* to);
  static int prepare_socket(void* self, curl_socket_t fd, curlsocktype);
  void set_tls(const ClientTls& tls);
  void set_proxy(const ClientOptions& options);
  bool head_done();
  Status decode(std::string_view bytes);
  Status deliver(std::string_view bytes);
  Status check_complete() const;
  void count_traffic() const;
  std::string known_words(CURLcode code) const;

  CURL* const handle_;
  const ClientRequest& request_;
  const Client::OnHead on_head_;
  const Client::OnChunk on_chunk_;
  std::unique_ptr<curl_slist, CurlFree> headers_, connect_to_;
  char error_[CURL_ERROR_SIZE] = "";
  Detour detour_;
  std::string proxy_option_, proxy_;  // ClientOptions::proxy, and the proxy that it selects for this request
  Status unusable_proxy_;
  bool has_other_route_ = false, is_metered_ = false;
  ClientResponse response_;
  std::optional<GzipDecoder> decoder_;  // from the first byte of a compressed body on
  Status received_;                     // why the body was refused
  bool decodes_ = true, head_ended_ = false, body_begun_ = false;
  bool head_told_ = false, stopped_ = false, too_large_ = false;
};

}  // namespace skerry::http
