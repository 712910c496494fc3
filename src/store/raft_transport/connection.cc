#include "store/raft_transport/connection.h"

#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>

#include <cerrno>
#include <cstring>

#include "lib/os/socket_address.h"

namespace skerry::peers {
namespace {

using Io = http::Transport::Io;

constexpr size_t kWriteRound = 128 << 10;  // then others have their turn
constexpr int kPartsAtOnce = 64;

Error broken(std::string why) { return {Reason::kServiceUnavailable, std::move(why)}; }

void set_tcp_option(int fd, int name, int value) { (void)::setsockopt(fd, IPPROTO_TCP, name, &value, sizeof value); }

}  // namespace

Result<TlsContexts> make_tls_contexts(const Credentials& credentials) {
  const auth::KeyPair& own = credentials.own;
  TlsContexts tls;
  tls.dialling = TRY(http::make_client_context({credentials.authority_pem, own.cert_pem, own.key_pem}));
  tls.accepting = TRY(http::make_server_context({own.cert_pem, own.key_pem, credentials.authority_pem}));
  for (SSL_CTX* context : {tls.dialling.get(), tls.accepting.get()}) {
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set1_groups_list(context, "X25519");  // the cheapest: strangers' handshakes share a thread with heartbeats
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                       [](int verified, X509_STORE_CTX*) { return verified; });
    SSL_CTX_set_max_cert_list(context, 8 << 10);
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_NO_CHECK_TIME);
  }
  return tls;
}

Status Connection::dial(const Endpoint& to, const TlsContexts& tls, milliseconds silence) {
  const os::SocketAddress address(to.ip, to.port);
  const int fd = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return broken(std::strerror(errno));
  socket_ = http::Transport(fd);
  set_tcp_option(fd, TCP_NODELAY, 1);
  set_tcp_option(fd, TCP_USER_TIMEOUT, static_cast<int>(silence.count()));
  if (::connect(fd, address.get(), address.size()) != 0 && errno != EINPROGRESS) return broken(std::strerror(errno));
  stage_ = Stage::kConnecting;
  return socket_.use_tls(tls.dialling, false);
}

Status Connection::accept(int fd, const TlsContexts& tls) {
  socket_ = http::Transport(fd);
  set_tcp_option(fd, TCP_NODELAY, 1);
  stage_ = Stage::kHandshake;
  return socket_.use_tls(tls.accepting, true);
}

Status Connection::shake_hands() {
  if (stage_ == Stage::kConnecting) {
    int error = 0;
    socklen_t size = sizeof error;
    (void)::getsockopt(fd(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) return broken(std::strerror(error));
    stage_ = Stage::kHandshake;
  }
  const Io io = socket_.handshake();
  handshake_writes_ = io == Io::kWantWrite;
  if (io == Io::kWantRead || io == Io::kWantWrite) return {};
  if (io != Io::kDone) return broken(socket_.handshake_error());
  const auto shown = socket_.peer();
  const auto name = shown && shown->verified ? parse_peer_name(shown->common_name) : std::nullopt;
  if (!name) return broken("its certificate is not a peer certificate");
  other_ = *name;
  stage_ = Stage::kOpen;
  return {};
}

Result<std::string_view> Connection::read(std::string& buffer) {
  size_t n = 0;
  const Io io = socket_.read(buffer.data(), buffer.size(), n);
  if (io == Io::kEnd || io == Io::kFailed) return broken("the connection has ended");
  return std::string_view(buffer.data(), n);
}

void Connection::push_frame(Bytes message) {
  push(make_bytes(frame_head(message ? message->size() : 0)));
  if (message && !message->empty()) push(std::move(message));
}

Result<size_t> Connection::flush(std::string& scratch) {
  size_t all = 0;
  while (!out_.empty() && all < kWriteRound) {
    iovec parts[kPartsAtOnce];
    int count = 0;
    for (auto it = out_.begin(); it != out_.end() && count < kPartsAtOnce; ++it, ++count) {
      const size_t from = count == 0 ? written_ : 0;
      parts[count] = {const_cast<char*>((*it)->data()) + from, (*it)->size() - from};
    }
    size_t n = 0;
    const Io io = socket_.write(parts, count, scratch.data(), n);
    if (io == Io::kWantWrite) break;
    if (io != Io::kDone) return broken("the connection has ended");
    all += n;
    for (written_ += n; !out_.empty() && written_ >= out_.front()->size(); out_.pop_front())
      written_ -= out_.front()->size();
  }
  return all;
}

short Connection::events() const {
  if (stage_ == Stage::kOpen) return out_.empty() ? POLLIN : POLLIN | POLLOUT;
  return stage_ == Stage::kConnecting || handshake_writes_ ? POLLOUT : POLLIN;
}

}  // namespace skerry::peers
