#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cstring>

#include "kube/lan_discovery/lan.h"
#include "lib/os/socket_address.h"

namespace skerry::lan {
namespace {

os::Fd listen_at(const char* address) {
  const os::SocketAddress at(*IpAddress::parse(address), kPort);
  os::Fd socket(::socket(at.family(), SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  (void)::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (at.family() == AF_INET6) {
    (void)::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    (void)::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
  }
  if (::bind(socket.get(), at.get(), at.size()) != 0) socket.reset();
  return socket;
}

bool sent_to_the_link(msghdr& message) {
  const cmsghdr* note = CMSG_FIRSTHDR(&message);
  if (!note || note->cmsg_type != IPV6_PKTINFO) return false;
  in6_pktinfo to;
  std::memcpy(&to, CMSG_DATA(note), sizeof to);
  return IN6_IS_ADDR_MC_LINKLOCAL(&to.ipi6_addr);
}

}  // namespace

std::optional<Packet> answer_to(const Packet& question, const Offer& offer) {
  if (question.answer || question.role != offer.role) return std::nullopt;
  for (const std::string& cluster : offer.clusters)
    if (question.cluster.empty() || question.cluster == cluster)
      return Packet{true, offer.role, question.nonce, offer.port, cluster, offer.name};
  return std::nullopt;
}

// Bound to the address of broadcasts, a socket gets nothing else.
Responder::Responder(Offer offer)
    : offer_(std::move(offer)),
      four_(listen_at("255.255.255.255")),
      six_(listen_at("::")),
      stop_(::eventfd(0, EFD_CLOEXEC)) {
  if (stop_ && (four_ || six_)) thread_ = Thread("lan", [this] { run(); });
}

Responder::~Responder() { (void)::eventfd_write(stop_.get(), 1); }

void Responder::set(Offer offer) {
  const std::lock_guard lock(mutex_);
  offer_ = std::move(offer);
}

void Responder::run() {
  pollfd all[] = {{stop_.get(), POLLIN, 0}, {four_.get(), POLLIN, 0}, {six_.get(), POLLIN, 0}};
  while (!all[0].revents) {
    if (::poll(all, 3, -1) <= 0) continue;
    for (const pollfd& socket : {all[1], all[2]})
      if (socket.revents) hear(socket.fd);
    if (answers_ >= kAnswersPerSecond) (void)::poll(all, 1, 100);  // a flood is left to the kernel to drop
  }
}

void Responder::hear(int socket) {
  char bytes[kQuestionBytes];
  alignas(cmsghdr) char notes[CMSG_SPACE(sizeof(in6_pktinfo))];
  os::SocketAddress from;
  iovec part{bytes, sizeof bytes};
  msghdr message{};
  message.msg_name = from.get();
  message.msg_namelen = from.size();
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = notes;
  message.msg_controllen = sizeof notes;
  const ssize_t got = ::recvmsg(socket, &message, 0);
  if (const MonoTime now = SystemClock().mono(); now - second_ >= seconds(1)) second_ = now, answers_ = 0;
  if (got <= 0 || answers_ >= kAnswersPerSecond || (socket == six_.get() && !sent_to_the_link(message))) return;
  const auto question = decode({bytes, static_cast<size_t>(got)});
  const std::lock_guard lock(mutex_);
  const auto answer = question ? answer_to(*question, offer_) : std::nullopt;
  if (!answer) return;
  ++answers_;
  const std::string out = encode(*answer);
  (void)::sendto(socket, out.data(), out.size(), 0, from.get(), from.size());
}

}  // namespace skerry::lan
