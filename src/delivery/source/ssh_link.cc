// git over SSH; the only code that knows libssh2.
#include <libssh2.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <mutex>

#include "delivery/source/git_link.h"
#include "delivery/source/ssh_names.h"
#include "delivery/source/wire.h"
#include "lib/base/strings.h"
#include "lib/http/guarded_client.h"

namespace skerry::source {

namespace {

constexpr unsigned kSshWindow = 256 << 10;
// libssh2 keeps whatever the peer sends, asked for or not.
constexpr int64_t kMostUnreadBytes = 4 << 20;
constexpr char kKeyExchanges[] =
    "curve25519-sha256,curve25519-sha256@libssh.org,ecdh-sha2-nistp256,ecdh-sha2-nistp384,ecdh-sha2-nistp521,"
    "diffie-hellman-group14-sha256,diffie-hellman-group16-sha512,diffie-hellman-group-exchange-sha256";

class SshLink final : public GitLink {
 public:
  SshLink(const Job& job, SshAddress address) : job_(job), address_(std::move(address)) {}
  ~SshLink() override {
    if (!session_) return;
    if (channel_) libssh2_channel_write(channel_, kFlushPacket, 4);
    libssh2_session_disconnect(session_, "done");
    closing_ = true;  // from now on nothing would block, so all is freed at once
    libssh2_session_free(session_);
  }

  Status open() {
    const auto keys = known_keys(job_.credential("known_hosts"), address_);
    const std::string identity = job_.credential("identity") + "\n";
    if (keys.empty())
      return failure(Reason::kUnauthorized,
                     "the Secret's known_hosts has no key for this host; get it with ssh-keyscan");
    if (identity.size() == 1 || identity.find("ENCRYPTED") != identity.npos)
      return failure(Reason::kUnauthorized, "the Secret needs an identity: a private key without a passphrase");
    TRY(connect_socket());
    TRY(shake_hands(keys));
    const auto signed_in = call([&] {
      return libssh2_userauth_publickey_frommemory(session_, address_.user.data(), address_.user.size(), nullptr, 0,
                                                   identity.data(), identity.size(), "");
    });
    if (!signed_in) return Error(Reason::kUnauthorized, signed_in.error().message);
    TRY(call([&] {
      channel_ =
          libssh2_channel_open_ex(session_, "session", 7, kSshWindow, LIBSSH2_CHANNEL_PACKET_DEFAULT, nullptr, 0);
      return channel_ ? 0 : std::min(-1, libssh2_session_last_errno(session_));
    }));
    TRY(call([&] {
      const int code = libssh2_channel_setenv(channel_, "GIT_PROTOCOL", "version=2");
      return code == LIBSSH2_ERROR_CHANNEL_REQUEST_DENIED ? 0 : code;
    }));
    const std::string command = upload_pack_command(address_);
    TRY(call([&] { return libssh2_channel_exec(channel_, command.c_str()); }));
    return {};
  }

  Status ask(const std::string& request, GitAnswer& answer) override {
    for (std::string_view rest = request; !rest.empty();)
      rest.remove_prefix(TRY(call([&] { return libssh2_channel_write(channel_, rest.data(), rest.size()); })));
    char buffer[16384];
    while (!answer.ended()) {
      const size_t size = TRY(call([&] { return libssh2_channel_read(channel_, buffer, sizeof buffer); }));
      if (size == 0) {
        const ssize_t said = libssh2_channel_read_stderr(channel_, buffer, sizeof buffer);
        return failure(Reason::kServiceUnavailable,
                       said > 0 ? one_line({buffer, static_cast<size_t>(said)}) : "the answer is cut short");
      }
      unread_ =
          std::max<int64_t>(0, unread_ - static_cast<int64_t>(size + size / 8 + 64));  // with their packets' frames
      TRY(answer.add({buffer, size}));
    }
    return {};
  }

 private:
  Error failure(Reason reason, const std::string& what) const {
    return Error(reason, "ssh " + address_.host + " port " + address_.port + ": " + what);
  }

  Status wait_for(short events, seconds patience) {
    pollfd watched{socket_.get(), events, 0};
    for (seconds waited{0}; waited < patience; ++waited) {
      if (poll(&watched, 1, 1000) > 0) return {};
      TRY(job_.may_go_on());
    }
    return failure(Reason::kTimeout, "no answer");
  }

  // Again and again, until it need not wait.
  Result<size_t> call(const std::function<ssize_t()>& step) {
    for (;;) {
      TRY(job_.may_go_on());
      const ssize_t code = step();
      if (code >= 0) return static_cast<size_t>(code);
      if (code != LIBSSH2_ERROR_EAGAIN) break;
      TRY(wait_for(libssh2_session_block_directions(session_) & LIBSSH2_SESSION_BLOCK_OUTBOUND ? POLLOUT : POLLIN,
                   kStallTimeout));
    }
    char* said = nullptr;
    libssh2_session_last_error(session_, &said, nullptr, 0);
    return failure(Reason::kServiceUnavailable, one_line(said));
  }

  Status connect_to(const addrinfo& to) {
    TRY(job_.may_connect(address_.host, http::ip_of(*to.ai_addr)));
    socket_.reset(socket(to.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    int error = socket_ && connect(socket_.get(), to.ai_addr, to.ai_addrlen) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
      TRY(wait_for(POLLOUT, kConnectTimeout));
      socklen_t size = sizeof error;
      getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    }
    if (error != 0) return failure(Reason::kServiceUnavailable, std::strerror(error));
    const int on = 1;
    setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return {};
  }

  Status connect_socket() {
    std::string host = job_.limits.locate ? TRY(job_.limits.locate(to_lower(address_.host))) : "";
    if (host.empty()) host = address_.host;
    addrinfo hints{}, *found = nullptr;
    hints.ai_socktype = SOCK_STREAM;
    if (const int error = getaddrinfo(host.c_str(), address_.port.c_str(), &hints, &found))
      return failure(Reason::kServiceUnavailable, gai_strerror(error));
    Status connected = connect_to(*found);
    for (const addrinfo* next = found->ai_next; next && !connected; next = next->ai_next) connected = connect_to(*next);
    freeaddrinfo(found);
    return connected;
  }

  static ssize_t receive(int fd, void* buffer, size_t size, int flags, void** self) {
    SshLink& link = *static_cast<SshLink*>(*self);
    if (link.closing_ || link.unread_ > kMostUnreadBytes) return -ECONNRESET;
    const ssize_t got = recv(fd, buffer, size, flags);
    if (got <= 0) return got == 0 ? -ECONNRESET : -errno;
    link.unread_ += got;
    return got;
  }

  static ssize_t transmit(int fd, const void* buffer, size_t size, int flags, void** self) {
    if (static_cast<SshLink*>(*self)->closing_) return -ECONNRESET;
    const ssize_t sent = send(fd, buffer, size, flags | MSG_NOSIGNAL);
    return sent < 0 ? -errno : sent;
  }

  Status shake_hands(const std::vector<std::string>& known) {
    static std::once_flag once;
    std::call_once(once, [] { libssh2_init(0); });
    session_ = libssh2_session_init_ex(nullptr, nullptr, nullptr, this);
    if (!session_) return internal_error("no memory for SSH");
    libssh2_session_set_blocking(session_, 0);
    libssh2_session_callback_set2(session_, LIBSSH2_CALLBACK_RECV, reinterpret_cast<libssh2_cb_generic*>(&receive));
    libssh2_session_callback_set2(session_, LIBSSH2_CALLBACK_SEND, reinterpret_cast<libssh2_cb_generic*>(&transmit));
    std::vector<std::string> algorithms;  // so that the host shows a key of a kind that we know of it
    for (const std::string_view kind :
         {"ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "ssh-rsa"})
      if (std::any_of(known.begin(), known.end(), [&](const std::string& key) { return Wire(key).sized() == kind; }))
        algorithms.emplace_back(kind == "ssh-rsa" ? "rsa-sha2-512,rsa-sha2-256" : kind);
    TRY(call(
        [&] { return libssh2_session_method_pref(session_, LIBSSH2_METHOD_HOSTKEY, join(algorithms, ",").c_str()); }));
    TRY(call([&] { return libssh2_session_method_pref(session_, LIBSSH2_METHOD_KEX, kKeyExchanges); }));
    TRY(call([&] { return libssh2_session_handshake(session_, socket_.get()); }));
    size_t size = 0;
    const char* bytes = libssh2_session_hostkey(session_, &size, nullptr);
    const std::string_view key(bytes, size);
    if (key.empty() || std::find(known.begin(), known.end(), key) == known.end())
      return failure(Reason::kUnauthorized,
                     "the host's key " + ssh_fingerprint(key) + " is not the one in known_hosts");
    return {};
  }

  const Job& job_;
  const SshAddress address_;
  os::Fd socket_;
  LIBSSH2_SESSION* session_ = nullptr;
  LIBSSH2_CHANNEL* channel_ = nullptr;  // the session's
  int64_t unread_ = 0;
  bool closing_ = false;
};

}  // namespace

Result<std::unique_ptr<GitLink>> link_by_ssh(const Job& job) {
  SshAddress address = TRY(parse_ssh_address(job.origin.url));
  auto link = std::make_unique<SshLink>(job, std::move(address));
  TRY(link->open());
  return std::unique_ptr<GitLink>(std::move(link));
}

}  // namespace skerry::source
