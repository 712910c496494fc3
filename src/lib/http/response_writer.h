// HandlerWriter and ServerStream: the two ways a handler speaks to its Exchange. Internal to http.
#pragma once

#include <functional>
#include <mutex>
#include <string>

#include "lib/http/exchange.h"

namespace skerry::http {

// "HTTP/1.1 200 OK", Date and the headers, with the empty line.
std::string response_head(int status, const Headers& headers);
std::string date_now();                        // as in "Date"
bool bodyless(int status);                     // an answer that never has a body
std::string one_line(std::string_view value);  // of a header: no second one can come through it

class HandlerWriter final : public ResponseWriter {
 public:
  // `place` is null on the loop.
  HandlerWriter(std::shared_ptr<Exchange> exchange, std::shared_ptr<Request> request, Workers::Place* place)
      : exchange_(std::move(exchange)), request_(std::move(request)), place_(place) {}

  using ResponseWriter::send;
  Headers& headers() override { return headers_; }
  void send(int status, std::string_view content_type, std::vector<Bytes> parts) override;
  std::shared_ptr<ResponseStream> stream(int status, std::string_view content_type, size_t max_pending) override;
  std::shared_ptr<ByteStream> upgrade(size_t max_pending) override;
  std::shared_ptr<ByteStream> hijack(size_t max_pending) override;
  bool can_defer() const override { return place_ != nullptr && !request_->was_deferred; }
  std::unique_ptr<DeferredResponse> defer() override;
  void belongs_to(const Party& party) override { exchange_->belongs_to(party); }
  Turn take_turn(const Line& line, std::shared_ptr<const void> admitted) override;
  bool answered() const override { return answered_; }
  const std::shared_ptr<EventLoop>& loop() override { return exchange_->shared().loop; }

  void end();  // the handler has returned

 private:
  class Deferred;
  void begin_answer();

  const std::shared_ptr<Exchange> exchange_;
  const std::shared_ptr<Request> request_;
  Workers::Place* const place_;
  Headers headers_;
  bool answered_ = false;
  bool later_ = false;  // the handler is called again
};

class ServerStream final : public ResponseStream {
 public:
  ServerStream(std::shared_ptr<Exchange> exchange, size_t max_pending, bool has_body)
      : max_pending_(max_pending),
        has_body_(has_body),
        loop_(exchange->shared().loop),
        exchange_(std::move(exchange)) {}

  using ResponseStream::write;
  bool write(std::span<const Bytes> parts) override;
  size_t pending() const override;
  bool closed() const override;
  bool wait_pending_at_most(size_t bytes) override;
  void on_drain(std::function<void()> callback) override;
  void on_close(std::function<void()> callback) override;
  void finish() override;
  void abort() override;

  // The connection's side, on the loop.
  bool finished() const;
  void drained();
  void ended();  // once; nothing reaches the exchange afterwards

 private:
  std::shared_ptr<Exchange> exchange() const;

  const size_t max_pending_;
  const bool has_body_;
  const std::shared_ptr<EventLoop> loop_;
  mutable std::mutex mutex_;            // guards the rest
  std::shared_ptr<Exchange> exchange_;  // null: ended
  bool finished_ = false;
  std::function<void()> on_drain_, on_close_;
};

}  // namespace skerry::http
