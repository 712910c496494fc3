// The first bytes of a connection. What is whole stays so whatever follows, and was partial at any point before.
#include <cstdlib>

#include "net/ingress/hello.h"
#include "net/ingress/mesh_link.h"
#include "net/ingress/proxy_protocol.h"
#include "net/ingress/visit.h"

using namespace skerry;
using namespace skerry::ingress;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size), half = bytes.substr(0, size / 2);
  const ClientHello hello = parse_client_hello(bytes), early = parse_client_hello(half);
  if (early.state != ClientHello::State::kPartial &&
      (early.state != hello.state || early.server_name != hello.server_name))
    abort();

  const ProxyHeader header = parse_proxy_header(bytes);
  if (header.size > size) abort();
  if (header.state == ProxyHeader::State::kWhole &&
      parse_proxy_header(bytes.substr(0, header.size - 1)).state != ProxyHeader::State::kPartial)
    abort();
  for (int version : {1, 2})
    if (header.ends && parse_proxy_header(write_proxy_header(version, *header.ends)).ends != header.ends) abort();

  if (const auto flow = parse_tunnel_request(bytes)) {
    const auto again = parse_tunnel_request(write_tunnel_request(*flow));
    if (!again || again->to != flow->to || again->port != flow->port || again->identity != flow->identity) abort();
  }

  Visitor visitor{.address = IpAddress::v4(0x0a000001)};
  believe_proxies(visitor, {{"X-Forwarded-For", std::string(bytes)}}, {{visitor.address, 8}});
  if (!visitor.address) abort();
  if (logged_text(bytes).find_first_of("\r\n\x1b") != std::string::npos) abort();
  return 0;
}
