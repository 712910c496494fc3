// ServerConnection: one accepted connection, from the handshake to its end. Internal to http.
//
// Where the handshake agrees on HTTP/2, an Http2Connection goes on with the socket; otherwise this speaks HTTP/1.1.
// Its life on the loop: handshake -> head -> (gate) -> body -> answering (a worker, a stream) -> head ..., until either
// side closes, or the handler takes the connection over (then its socket moves into a SocketStream).
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "lib/http/connection.h"
#include "lib/http/outgoing.h"
#include "lib/http/parser.h"
#include "lib/http/socket_stream.h"

namespace skerry::http {

class ServerStream;

// How a request's handler answered.
struct Answer {
  enum class Kind { kWhole, kStream, kTakeOver } kind = Kind::kWhole;
  bool keep_alive = true;
  std::shared_ptr<ServerStream> stream{};
  std::shared_ptr<SocketStream> taken{};
};

class ServerConnection final : public Connection, public StreamOwner {
 public:
  ServerConnection(std::shared_ptr<ServerShared> shared, Transport transport, std::string remote, std::string local)
      : Connection(std::move(shared), std::move(transport), nullptr, std::move(remote), std::move(local)) {}

  void open();  // loop: registers and begins

  // Workers, any thread. push() queues response bytes; answered() says what comes after them; false: it is closed.
  Outgoing::Push push(std::span<const Bytes> parts, size_t bound) { return out_.push(parts, bound); }
  bool answered(Answer answer);
  void admit() {  // the gate lets the body through
    admitted_ = true;
    wake();
  }
  std::shared_ptr<Request> request();  // until it is answered
  void wake() { shared_->loop->wake(shared_from_this()); }
  void abort();
  const Outgoing& waiting() const { return out_; }
  bool wait_pending_at_most(size_t bytes) { return out_.wait_pending_at_most(bytes); }

  void drain() override;
  void add_shares_of_bytes(std::vector<Share>& shares) override;
  void cut() override;

 private:
  enum class State { kHandshake, kHead, kGate, kBody, kAnswering, kStreaming, kTakenOver, kLingering, kClosed };

  void on_ready(uint32_t events) override;
  void on_wake() override;
  void on_deadline() override;
  void on_stop() override { close(); }
  void on_stream_change() override { count_waiting(); }
  void on_stream_end() override { close(); }

  std::shared_ptr<ServerConnection> self() { return std::static_pointer_cast<ServerConnection>(shared_from_this()); }
  bool idle() const override { return state_ == State::kHandshake || state_ == State::kHead; }
  void forget_request();
  size_t held() const;  // bytes, but for what waits to be written
  void ready(uint32_t events);
  void woken();
  void count_waiting();
  void request_handshake_step();
  void take_handshake_step();
  void go_on_with_http2();
  void expect_first_request();
  void read();
  void process_input();
  bool process_head();  // false: wait for more
  void ask_gate();
  void begin_body();
  bool process_body();
  void dispatch();
  void advance();
  bool take_answer();
  bool flush();  // false: closed
  void finish_answer();
  void hand_over(std::shared_ptr<SocketStream> taken);
  void refuse(const Error& error);
  void listen();
  void set_timeout(std::chrono::nanoseconds after);
  void close();

  Outgoing out_;
  std::atomic<bool> abort_wanted_{false}, admitted_{false};

  std::mutex mutex_;                  // guards the three below
  std::shared_ptr<Request> request_;  // changed by the loop's thread only, and the gate's while it is asked
  std::optional<Answer> answer_;
  bool closed_ = false;

  // The loop's thread only.
  State state_ = State::kHandshake;
  std::unique_ptr<HandshakePool::Handshake> handshake_;  // from the first bytes to its end
  std::string input_;
  size_t scanned_ = 0;   // input_ before this holds no end of a head
  int empty_lines_ = 0;  // since the last request
  HeadInfo head_;
  std::unique_ptr<ChunkDecoder> chunks_;
  MonoTime body_since_{};
  std::optional<Answer> current_;
  std::shared_ptr<SocketStream> taken_;  // has the socket; until it ends
  bool waiting_ = false;                 // the socket is full
  bool peer_ended_ = false;
  bool read_on_ = false;     // a read stopped half-way; epoll may not tell of the rest
  bool sent_ahead_ = false;  // input has come while the gate or a handler has the request
  uint32_t events_ = 0;
  MonoTime waiting_since_{};
  size_t head_bytes_ = 0;  // of request_
  bool at_work_ = false;   // a handler has it
  size_t counted_ = 0;     // our part of shared_->waiting_bytes
};

}  // namespace skerry::http
