#include "store/raft/witness/service.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/os/socket_address.h"
#include "store/raft/witness/forms.h"
#include "store/raft/witness/record_file.h"

namespace skerry::raft::witness {
namespace {

constexpr std::string_view kGreeting = "skerry witness 1";
constexpr size_t kNonceBytes = 16;
constexpr size_t kGreetingBytes = kGreeting.size() + kNonceBytes;
constexpr size_t kAskedBytes = kGreetingBytes + kRequestBytes + kNonceBytes + kSealBytes;
constexpr size_t kMaxCallers = 256;
constexpr auto kCallerPatience = seconds(5);

Status await_socket(int fd, short events, MonoTime due) {
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(due - SystemClock().mono()).count();
    if (left <= 0) return Error(Reason::kTimeout, "no answer");
    pollfd one{fd, events, 0};
    if (::poll(&one, 1, static_cast<int>(left)) > 0) return {};
  }
}

// Appends what has come to `said`, up to `size` in all. False: nothing more will.
bool receive_some(int fd, std::string& said, size_t size) {
  char bytes[kAnswerBytes];
  const ssize_t n = ::recv(fd, bytes, std::min(sizeof bytes, size - said.size()), 0);
  if (n > 0) said.append(bytes, static_cast<size_t>(n));
  return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

Status receive_more(int fd, std::string& said, size_t more, MonoTime due) {
  for (const size_t size = said.size() + more; said.size() < size;) {
    TRY(await_socket(fd, POLLIN, due));
    if (!receive_some(fd, said, size)) return Error(Reason::kServiceUnavailable, "it has closed the connection");
  }
  return {};
}

// So little always fits into a new socket; if not, the other side gives up.
void send_little(int fd, std::string_view bytes) { (void)::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL); }

bool ends_sealed(const std::string& key, std::string_view said) {
  const size_t end = said.size() - kSealBytes;
  return same_seal(seal(key, said.substr(0, end)), said.substr(end));
}

Result<std::vector<IpAddress>> addresses_of_host(const std::string& host) {
  if (auto literal = IpAddress::parse(host)) return std::vector{*literal};
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found))
    return Error(Reason::kServiceUnavailable, "look up " + host + ": " + gai_strerror(error));
  std::vector<IpAddress> out;
  for (const addrinfo* at = found; at; at = at->ai_next) {
    os::SocketAddress address;
    std::memcpy(address.get(), at->ai_addr, std::min<size_t>(at->ai_addrlen, sizeof address));
    out.push_back(address.ip());
  }
  ::freeaddrinfo(found);
  return out;
}

Result<Answer> ask_address(const os::SocketAddress& to, const std::string& key, const Request& request, MonoTime due) {
  const os::Fd socket(::socket(to.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket || (::connect(socket.get(), to.get(), to.size()) != 0 && errno != EINPROGRESS))
    return errno_error("connect", errno);
  TRY(await_socket(socket.get(), POLLOUT, due));
  int error = 0;
  socklen_t size = sizeof error;
  (void)::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) return errno_error("connect", error);

  std::string said;
  TRY(receive_more(socket.get(), said, kGreetingBytes, due));
  if (!said.starts_with(kGreeting))
    return internal_error("the server at that address is not a witness of a supported version");
  said += encode_request(request) + SystemRandom().bytes(kNonceBytes);
  said += seal(key, said);
  send_little(socket.get(), std::string_view(said).substr(kGreetingBytes));
  TRY(receive_more(socket.get(), said, kAnswerBytes + kSealBytes, due));
  if (!ends_sealed(key, said)) return Error(Reason::kUnauthorized, "the token does not match that of the witness");
  return decode_answer(std::string_view(said).substr(kAskedBytes, kAnswerBytes));
}

}  // namespace

std::string key_for(const std::string& token, MemberId witness) { return seal(token, number_bytes(witness)); }

Result<Answer> ask_service(const std::string& host, uint16_t port, const std::string& key, const Request& request,
                           milliseconds timeout) {
  const std::vector<IpAddress> addresses = TRY(addresses_of_host(host));
  Result<Answer> answer = Error(Reason::kServiceUnavailable, host + " has no address");
  for (const IpAddress& address : addresses) {
    answer =
        ask_address({address, port}, key, request, SystemClock().mono() + timeout / static_cast<int>(addresses.size()));
    if (answer) break;
  }
  return answer;
}

Result<Service> Service::listen(std::string folder, std::string token, IpAddress address, uint16_t port) {
  Service service;
  service.folder_ = std::move(folder);
  service.token_ = std::move(token);
  auto open = [&](const IpAddress& ip) {
    const os::SocketAddress own(ip, port);
    service.door_.reset(::socket(own.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int fd = service.door_.get(), yes = 1, no = 0;
    if (fd < 0) return false;
    (void)::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (!ip.is_v4()) (void)::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
    return ::bind(fd, own.get(), own.size()) == 0 && ::listen(fd, kMaxCallers) == 0;
  };
  if (address ? open(address) : open(IpAddress::from_bytes(std::string(16, '\0'))) || open(IpAddress::v4(0)))
    return service;
  return errno_error("listen on port " + std::to_string(port), errno);
}

uint16_t Service::port() const { return os::SocketAddress::of_socket(door_.get()).port(); }

void Service::serve(milliseconds time) {
  std::vector<pollfd> sockets;
  for (const Caller& caller : callers_) sockets.push_back({caller.socket.get(), POLLIN, 0});
  sockets.push_back({door_.get(), POLLIN, 0});
  if (!callers_.empty() && time.count() < 0) time = kCallerPatience;
  (void)::poll(sockets.data(), sockets.size(), static_cast<int>(time.count()));
  const MonoTime now = SystemClock().mono();
  for (size_t i = 0; i < callers_.size(); ++i)
    if ((sockets[i].revents != 0 && !hear(callers_[i])) || now >= callers_[i].due) callers_[i].socket.reset();
  std::erase_if(callers_, [](const Caller& caller) { return !caller.socket; });
  if (sockets.back().revents != 0) greet();
}

void Service::greet() {
  os::SocketAddress from;
  socklen_t size = from.size();
  os::Fd socket(::accept4(door_.get(), from.get(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!callers_.empty() && (socket ? callers_.size() >= kMaxCallers : errno == EMFILE)) {
    // Who floods the port pushes out only himself.
    const auto own = std::ranges::find(callers_, from.ip(), &Caller::from);
    callers_.erase(own == callers_.end() ? callers_.begin() : own);
  }
  if (!socket) return;
  std::string said = std::string(kGreeting) + SystemRandom().bytes(kNonceBytes);
  send_little(socket.get(), said);
  callers_.push_back({std::move(socket), std::move(said), SystemClock().mono() + kCallerPatience, from.ip()});
}

void Service::delegate_files(os::Broker& broker) {
  ask_broker_ = broker.add([this](std::string_view bytes) -> Result<os::SocketMessage> {
    const std::optional<Request> request = decode_request(bytes);
    if (!request) return Error(Reason::kBadRequest, "the request is invalid");
    const Answer answer = TRY(answer_from_disk(*request));
    return os::SocketMessage{encode_answer(answer)};
  });
}

Result<Answer> Service::answer_request(const Request& request) {
  if (!ask_broker_) return answer_from_disk(request);
  return decode_answer(TRY(ask_broker_(encode_request(request))).bytes);
}

Result<Answer> Service::answer_from_disk(const Request& request) {
  if (disk_ && request.ask == Ask::kLook) TRY(disk_->run(SystemClock().mono(), false));
  return answer_from_file(folder_, request);
}

bool Service::hear(Caller& caller) {
  std::string& said = caller.said;
  if (!receive_some(caller.socket.get(), said, kAskedBytes)) return false;
  if (said.size() < kAskedBytes) return true;
  const auto request = decode_request(std::string_view(said).substr(kGreetingBytes, kRequestBytes));
  const std::string key = request ? key_for(token_, request->witness) : "";
  if (!request || !ends_sealed(key, said)) {
    // An answer whose seal is wrong: by that a server tells a wrong token from a broken link.
    send_little(caller.socket.get(), std::string(kAnswerBytes + kSealBytes, '\0'));
    return false;
  }
  const Result<Answer> answer = answer_request(*request);
  said += encode_answer(answer);
  said += seal(key, said);
  send_little(caller.socket.get(), std::string_view(said).substr(kAskedBytes));
  if (answer && answer->granted && request->ask != Ask::kLook && request->ask != Ask::kPreVote)
    log::write(
        log::Level::kInfo, "witness",
        record_path(folder_, request->witness) +
            (request->ask == Ask::kCreate ? ": a cluster has added this witness"
                                          : (request->ask == Ask::kVote ? ": votes" : ": a server continues alone") +
                                                (" in term " + std::to_string(request->term))));
  return false;
}

}  // namespace skerry::raft::witness
