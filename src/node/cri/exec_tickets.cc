#include "node/cri/exec_tickets.h"

#include <algorithm>

#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::cri {
namespace {

constexpr size_t kMostTickets = 100;
constexpr seconds kTicketLifetime{60};

}  // namespace

std::string ExecTickets::issue(std::string path, std::string query) {
  std::string secret = kPath + hex_encode(SystemRandom().bytes(16));
  const MutexLock lock(mutex_);
  if (tickets_.size() >= kMostTickets) tickets_.pop_front();
  tickets_.push_back({crypt::sha256(secret), std::move(path), std::move(query), clock_.mono() + kTicketLifetime});
  return secret;
}

Result<std::deque<ExecTickets::Ticket>::iterator> ExecTickets::find(const http::Request& request) {
  const bool is_local =
      request.remote_address.starts_with("127.0.0.1:") || request.remote_address.starts_with("[::ffff:127.0.0.1]:");
  const auto ticket = std::ranges::find(tickets_, crypt::sha256(request.path), &Ticket::digest);
  if (!is_local || ticket == tickets_.end() || clock_.mono() >= ticket->expires)
    return Error(Reason::kUnauthorized, "Unauthorized");
  return ticket;
}

Status ExecTickets::check(const http::Request& request) {
  const MutexLock lock(mutex_);
  TRY(find(request));
  return {};
}

Result<http::Request> ExecTickets::redeem(http::Request request) {
  const MutexLock lock(mutex_);
  const auto ticket = TRY(find(request));
  request.path = request.raw_path = ticket->path;
  request.raw_query = ticket->query;
  tickets_.erase(ticket);
  return request;
}

}  // namespace skerry::cri
