// Http2Exchange: one stream of an HTTP/2 connection: a request and its answer. Internal to http.
//
// A handler's thread answers and others write; they only leave word (Http2Connection::changed()), and the loop takes it
// from there.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "lib/http/exchange.h"
#include "lib/http/http2_session.h"

namespace skerry::http {

class Http2Connection;

class Http2Exchange final : public Exchange,
                            public Holding,
                            public Http2Body,
                            public std::enable_shared_from_this<Http2Exchange> {
 public:
  Http2Exchange(std::shared_ptr<Http2Connection> connection, int32_t id, Party party);

  ServerShared& shared() override;
  std::shared_ptr<Request> request() override;
  void belongs_to(const Party& party) override;
  void admit() override;
  void answer(int status, Headers headers, std::vector<Bytes> body) override;
  void answer(int status, Headers headers, bool has_body, std::shared_ptr<ServerStream> stream) override;
  std::shared_ptr<ByteStream> upgrade(Headers headers, size_t max_pending) override;
  std::shared_ptr<ByteStream> hijack(size_t max_pending) override;

  Outgoing::Push push(std::span<const Bytes> parts, size_t bound) override;
  void finish() override { changed(); }
  void abort() override;
  const Outgoing& waiting() const override { return out_; }
  bool wait_pending_at_most(size_t bytes) override { return out_.wait_pending_at_most(bytes); }

  // A proxied answer's.
  bool is_head() const { return is_head_; }  // has the request asked for a head alone?
  // Bytes that wait elsewhere because of it, asked on the loop.
  void also_held(std::function<size_t()> ask);
  void changed(bool wakes = true);  // something is to be looked at on the loop

  void cut() override;

 private:
  friend class Http2Connection;
  enum class State { kHead, kBody, kAnswering, kClosed };
  enum class Gate { kNotAsked, kAsked, kPassed };
  struct Head {
    int status;
    Headers headers;
    bool has_body;
  };

  Party party() const;
  // The loop's thread, like all below but end().
  size_t held() const;  // bytes, but for what waits to be written
  void forget_request();
  bool ended_by_handler() const;  // all of the answer is in out_, or has been
  Piece take(std::span<char> into) override;
  void end();  // nobody is there any more

  const std::shared_ptr<Http2Connection> connection_;
  const int32_t id_;
  Outgoing out_;
  std::atomic<bool> changed_{false}, admitted_{false}, abort_wanted_{false};
  enum class Urgency : uint8_t { kNormal, kWithOthers, kBackground };
  std::atomic<Urgency> urgency_{Urgency::kNormal};
  std::atomic<bool> awaits_turn_{false};

  mutable std::mutex mutex_;  // guards the six below
  Party party_;
  std::shared_ptr<Request> request_;  // until it is answered; changed by the loop only, and the gate while it is asked
  std::optional<Head> head_;          // of the answer, until it is sent
  std::shared_ptr<ServerStream> stream_;  // the answer's body, if it is one
  std::function<size_t()> also_held_;
  bool closed_ = false;

  // The loop's thread only.
  State state_ = State::kHead;
  Gate gate_ = Gate::kNotAsked;
  std::string body_;         // as far as it has come, until a handler gets it
  size_t head_bytes_ = 0;    // as RFC 9113 counts them
  size_t head_held_ = 0;     // memory that the head takes
  size_t body_at_work_ = 0;  // the size of the body that a handler has
  size_t counted_ = 0;       // our part of ServerShared::waiting_bytes
  bool is_head_ = false;
  bool whole_ = false;     // the request has ended
  bool sleeping_ = false;  // nghttp2 asks for more of the answer only when told that there is
  bool moved_ = false;     // some of the answer has been taken since we last looked
  bool stuck_ = false;     // some was left then
  bool listed_ = false;    // in the connection's list of those to look at
  MonoTime since_{};       // the head's or body's beginning; while an answer waits: when some of it last went
  MonoTime waiting_since_{};
};

}  // namespace skerry::http
