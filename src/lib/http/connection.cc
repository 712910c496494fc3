#include "lib/http/connection.h"

#include <algorithm>
#include <utility>

namespace skerry::http {
namespace {

constexpr int64_t kMinBodyBytesPerSecond = 1024;

Error refused_with(Reason reason, int code, std::string message) {
  Error error(reason, std::move(message));
  error.code = code;
  return error;
}

}  // namespace

Connection::Connection(std::shared_ptr<ServerShared> shared, Transport transport,
                       std::shared_ptr<const PeerCertificate> peer, std::string remote, std::string local)
    : shared_(std::move(shared)),
      remote_(std::move(remote)),
      local_(std::move(local)),
      transport_(std::move(transport)),
      peer_(std::move(peer)),
      party_(party_from(remote_)) {
  shared_->connections++;
}

Connection::~Connection() { shared_->connections--; }

void Connection::belongs_to(const Party& party) {
  std::lock_guard l(party_mutex_);
  if (party_.name != party.name) party_ = party;
}

Party Connection::party() const {
  std::lock_guard l(party_mutex_);
  return party_;
}

void Connection::know_peer() {
  if (peer_ && shared_->options.known) belongs_to(shared_->party_of(*peer_, remote_));
}

// Who has never asked anything goes first, then who asks nothing now.
Share Connection::share_of_places() {
  std::chrono::nanoseconds since{0};
  if (idle()) since = shared_->loop->now() - idle_since_ + (used_ ? std::chrono::hours(0) : std::chrono::hours(1));
  return {shared_from_this(), {party(), 1, since, true}};
}

void Connection::introduce(Request& request) const {
  request.remote_address = remote_;
  request.local_address = local_;
  request.tls = transport_.tls();
  request.peer = peer_;
}

// Who connects has something to ask; only then may a connection idle.
std::chrono::nanoseconds Connection::patience() const {
  const ServerOptions& options = shared_->options;
  return used_ ? options.idle_timeout : std::min(options.idle_timeout, options.head_timeout);
}

// So much time, and more the more has come: a slow link may upload, a client that drips may not.
MonoTime Connection::body_due(MonoTime since, size_t bytes) const {
  return since + shared_->options.body_timeout +
         std::chrono::seconds(static_cast<int64_t>(bytes) / kMinBodyBytesPerSecond);
}

Connection::Refusal Connection::refusal(const Request* request, const Error& error) const {
  const int status = error.http_code();
  if (request && shared_->options.refused) shared_->options.refused(*request, status);
  auto [type, body] = shared_->error_body(status, error.message);
  Headers headers{{"Content-Type", type}, {"Content-Length", std::to_string(body.size())}};
  if (error.retry_after_s > 0) headers.set("Retry-After", std::to_string(error.retry_after_s));
  return {status, std::move(headers), std::move(body)};
}

Error Connection::head_too_large() { return refused_with(Reason::kBadRequest, 431, "request head too large"); }

Error Connection::request_late() { return refused_with(Reason::kTimeout, 408, "the request did not arrive in time"); }

Error Connection::body_too_large() const {
  return {Reason::kRequestEntityTooLarge,
          "Request entity too large: limit is " + std::to_string(shared_->options.max_body_bytes)};
}

}  // namespace skerry::http
