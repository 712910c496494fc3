#include "node/peers/neighbours.h"

#include <sys/eventfd.h>

#include "lib/base/log.h"

namespace skerry::neighbours {
namespace {

constexpr size_t kSenders = 8;  // streams at once
constexpr size_t kAhead = 256 << 10;

// Of "10.0.0.7:40312" or "[fd00::7]:40312".
IpAddress remote_ip(std::string_view text) {
  text = text.substr(0, text.rfind(':'));
  if (text.starts_with('[')) text = text.substr(1, text.size() - 2);
  return IpAddress::parse(text).value_or(IpAddress()).unmapped();
}

}  // namespace

Neighbours::Neighbours(std::string own_name, Credentials credentials, client::ObjectSource& nodes, const Clock& clock)
    : own_name_(std::move(own_name)),
      nodes_(nodes),
      clock_(clock),
      credentials_(std::move(credentials)),
      stopped_(eventfd(0, EFD_CLOEXEC)),
      senders_(kSenders, clock, "neighbours") {}

Neighbours::~Neighbours() { stop(); }

void Neighbours::stop() {
  (void)eventfd_write(stopped_.get(), 1);
  for (const auto& one : streams_.with([](auto& all) { return all; }))
    if (const auto stream = one.lock()) stream->abort();
  senders_.stop();
}

void Neighbours::serve(const std::string& service, Service handler) {
  (*services_.lock())[service] = std::move(handler);
}

Result<std::string> Neighbours::node_of(const http::PeerCertificate* peer) const {
  if (!peer) return Error(Reason::kUnauthorized, "Unauthorized");
  const Credentials own = *credentials_.lock();
  std::string node = TRY(node_named_by(peer->der, own, clock_.now()));
  if (!nodes_.get(node)) return Error(Reason::kForbidden, "node " + node + " is not known to " + own_name_);
  return node;
}

Result<std::string> Neighbours::who_asks(const http::Request& request) const {
  std::string node = TRY(node_of(request.peer.get()));
  if (!is_within(own_networks(), remote_ip(request.remote_address)))
    return Error(Reason::kForbidden, "the request of node " + node + " does not come from a network of " + own_name_);
  return node;
}

Status Neighbours::route(const http::Request& request, http::ResponseWriter& writer) {
  const std::string node = TRY(who_asks(request)), path = request.path.substr(kPrefix.size());
  const size_t slash = std::min(path.find('/'), path.size());
  const Service service = services_.with([&](auto& all) {
    const auto found = all.find(path.substr(0, slash));
    return found == all.end() ? nullptr : found->second;
  });
  if (!service) return Error(Reason::kNotFound, "this node has no such service");
  return service({node, path.substr(std::min(slash + 1, path.size())), request}, writer);
}

void Neighbours::answer(const http::Request& request, http::ResponseWriter& writer) {
  const Status done = route(request, writer);
  if (done || writer.answered()) return;
  writer.headers().set("Skerry-Reason", std::string(reason_name(done.error().reason)));
  writer.send(done.error().http_code(), "text/plain", done.error().message);
}

Status Neighbours::stream(http::ResponseWriter& writer, std::function<Status(const Sink&)> produce) {
  auto streams = streams_.lock();
  std::erase_if(*streams, [](const auto& one) {
    const auto stream = one.lock();
    return !stream || stream->closed();
  });
  if (streams->size() >= kSenders) return http::too_many_requests();
  const auto stream = writer.stream(200, "application/octet-stream");
  streams->push_back(stream);
  senders_.post([stream, produce = std::move(produce)] {
    const Status done = produce([&](std::string_view bytes) -> Status {
      for (size_t at = 0; at < bytes.size(); at += kAhead)
        if (!stream->write(std::string(bytes.substr(at, kAhead))) || !stream->wait_pending_at_most(kAhead))
          return Error(Reason::kServiceUnavailable, "the client disconnected");
      return {};
    });
    if (done) return stream->finish();
    LOG_WARN("neighbours", "a response to a peer was interrupted: " << done.error().message);
    stream->abort();
  });
  return {};
}

}  // namespace skerry::neighbours
