// Visit: one request as a client's wire sees it: whose it is, if a trusted proxy has brought it, and its line in the
// log.
#pragma once

#include "lib/http/server.h"
#include "net/ingress/access_log.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {

// The client is the last in X-Forwarded-For who is not trusted himself: all before him are his own words. Pure.
void believe_proxies(Visitor& visitor, const http::Headers& headers, const std::vector<IpRange>& trusted);

class Visit {
 public:
  // Both outlive it.
  Visit(const Setup& setup, const Visitor& peer);

  const Visitor& visitor() const { return behind_ ? *behind_ : peer_; }  // the same object from the start
  void begin(const http::Request& request, std::string_view protocol);
  void answered(int status) {
    if (line_) line_->status = status;
  }
  void sent(size_t bytes) {
    if (line_) line_->bytes += bytes;
  }

 private:
  const Setup& setup_;
  const Visitor& peer_;
  std::unique_ptr<Visitor> behind_;
  std::unique_ptr<AccessLine> line_;
};

}  // namespace skerry::ingress
