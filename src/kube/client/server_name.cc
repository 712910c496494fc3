#include "kube/client/server_name.h"

#include <utility>

#include "lib/base/clock.h"
#include "lib/base/ip_address.h"

namespace skerry::client {

bool has_dns_name(std::string_view url) {
  if (const size_t scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
  return !url.starts_with('[') && !IpAddress::parse(url.substr(0, url.find_first_of(":/")));
}

bool answers_ping(http::Client& client, const std::string& url, http::ClientTls tls) {
  client.set_tls(std::move(tls));
  http::ClientRequest request;
  request.url = url + "/ping";
  request.timeout = seconds(5);
  request.max_body_bytes = 4096;
  return client.send(request).has_value();
}

std::string server_name_for(const std::string& url, const std::string& ca_pem) {
  if (!has_dns_name(url)) return kNameOfEveryServer;
  http::Client client;
  const bool needs_it = !answers_ping(client, url, {.ca_pem = ca_pem}) &&
                        answers_ping(client, url, {.ca_pem = ca_pem, .server_name = kNameOfEveryServer});
  return needs_it ? kNameOfEveryServer : "";
}

}  // namespace skerry::client
