#include "net/ingress/visit.h"

#include "lib/base/strings.h"

namespace skerry::ingress {
namespace {

// Some proxies add the port: "10.0.0.7:5000", "[fd00::7]:5000".
Result<IpAddress> forwarded_address(std::string_view text) {
  if (text.starts_with('[')) text = text.substr(1, text.find(']') - 1);
  else if (text.find(':') == text.rfind(':')) text = text.substr(0, text.find(':'));
  return IpAddress::parse(text);
}

}  // namespace

void believe_proxies(Visitor& visitor, const http::Headers& headers, const std::vector<IpRange>& trusted) {
  if (!is_among(trusted, visitor.address)) return;
  for (auto hops = headers.tokens("X-Forwarded-For"); !hops.empty() && is_among(trusted, visitor.address);
       hops.pop_back()) {
    const auto address = forwarded_address(hops.back());
    if (!address) break;
    visitor.address = address->unmapped();
  }
  visitor.name = visitor.address.str();
  if (const auto said = headers.tokens("X-Forwarded-Proto"); !said.empty()) {
    visitor.tls = to_lower(said.back()) == "https";
    visitor.port = visitor.tls ? 443 : 80;
  }
  if (const auto said = headers.tokens("X-Forwarded-Port"); !said.empty())
    if (const int64_t port = parse_int(said.back()).value_or(0); port > 0 && port <= UINT16_MAX)
      visitor.port = static_cast<uint16_t>(port);
}

Visit::Visit(const Setup& setup, const Visitor& peer) : setup_(setup), peer_(peer) {
  if (!peer.mesh.address && is_among(setup.settings.forwarded_from, peer.address))
    behind_ = std::make_unique<Visitor>(peer);
}

void Visit::begin(const http::Request& request, std::string_view protocol) {
  if (behind_) believe_proxies(*behind_, request.headers, setup_.settings.forwarded_from);
  if (!setup_.log) return;
  line_ = std::make_unique<AccessLine>(setup_.log, visitor(), protocol);
  line_->status = 499;  // the client has left before its answer
  line_->add("method", request.method);
  line_->add("host", request.headers.get("Host"));
  line_->add("path", request.raw_path);  // the query often has secrets
  line_->add("agent", request.headers.get("User-Agent"));
}

}  // namespace skerry::ingress
