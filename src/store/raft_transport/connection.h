// Connection: a socket between two peers with its TLS, in one direction and for one channel. Not thread-safe.
#pragma once

#include <deque>
#include <string>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/http/transport.h"
#include "store/raft_transport/credentials.h"
#include "store/raft_transport/wire.h"

namespace skerry::peers {

struct TlsContexts {
  http::SslContext dialling, accepting;
};
// TLS 1.3; both ends have to show a certificate of the authority, whose dates are not looked at.
Result<TlsContexts> make_tls_contexts(const Credentials& credentials);

class Connection {
 public:
  enum class Stage { kClosed, kConnecting, kHandshake, kOpen };

  Status dial(const Endpoint& to, const TlsContexts& tls, milliseconds silence);
  Status accept(int fd, const TlsContexts& tls);  // owns `fd`
  void close() { *this = Connection(); }

  // Once poll() has said something, until it is open.
  Status shake_hands();
  // Into `buffer`. Empty: nothing for now. An Error also where the other has closed.
  Result<std::string_view> read(std::string& buffer);
  void push(Bytes bytes) { out_.push_back(std::move(bytes)); }
  void push_frame(Bytes message);
  // Writes some of what was pushed, and says how much. `scratch` has 16 KiB or more.
  Result<size_t> flush(std::string& scratch);

  Stage stage() const { return stage_; }
  int fd() const { return socket_.fd(); }
  short events() const;  // for poll()
  bool flushed() const { return out_.empty(); }
  bool has_buffered() const { return stage_ == Stage::kOpen && socket_.has_buffered(); }
  const PeerName& other() const { return other_; }  // once it is open

 private:
  http::Transport socket_;
  Stage stage_ = Stage::kClosed;
  bool handshake_writes_ = false;
  PeerName other_;
  std::deque<Bytes> out_;
  size_t written_ = 0;  // of the first
};

}  // namespace skerry::peers
