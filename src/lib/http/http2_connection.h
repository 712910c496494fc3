// Http2Connection: an accepted connection that speaks HTTP/2, with any number of exchanges at once. Internal to http.
//
// Http2Session parses and makes the frames; what they mean is decided here. Everything happens on the loop's thread
// except what exchanges leave word of. However many of them have something to say, it goes out in one write.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "lib/http/connection.h"
#include "lib/http/http2_exchange.h"
#include "lib/http/http2_session.h"

namespace skerry::http {

class Http2Connection final : public Connection, Http2Session::Listener {
 public:
  // Streams open at once, as Kubernetes has it. A client whose certificate is good may have more: a node watches each
  // ConfigMap and Secret of its pods by itself, which for a full one is some hundreds.
  static constexpr uint32_t kMaxStreams = 250, kMaxStreamsKnown = 1000;

  // The heads of all that is asked and not answered yet. HPACK makes them of a few bytes.
  static constexpr size_t kMaxHeadsPerStream = 4 << 10;

  Http2Connection(std::shared_ptr<ServerShared> shared, Transport transport,
                  std::shared_ptr<const PeerCertificate> peer, std::string remote, std::string local);

  void open();  // loop: registers and begins

  // Exchanges, any thread.
  void changed(std::shared_ptr<Http2Exchange> exchange, bool wakes);

  // The loop's thread.
  void cut(Http2Exchange& exchange);
  void list(Http2Exchange& exchange);
  void count_heads(ptrdiff_t bytes) { heads_ += static_cast<size_t>(bytes); }
  void drain() override;
  void add_shares_of_bytes(std::vector<Share>& shares) override;
  void cut() override;

 private:
  bool on_headers_begin(int32_t id, bool opens_stream) override;
  bool on_header(int32_t id, std::string_view name, std::string_view value) override;
  void on_headers_end(int32_t id) override;
  void on_data(int32_t id, std::string_view bytes) override;
  void on_end_of_stream(int32_t id) override;
  void on_reset() override;
  void on_stream_closed(int32_t id, Http2Error error) override;

  Http2Exchange* find(int32_t id) const;
  bool has_room_for(size_t header);  // in the head or the trailers that are being read
  void header(Http2Exchange& exchange, std::string_view name, std::string_view value);
  void head_complete(Http2Exchange& exchange);
  void body(Http2Exchange& exchange, std::string_view bytes);
  void go_away(Http2Error error);  // streams that have begun go on; later ones are refused

  void on_ready(uint32_t events) override;
  void on_wake() override;
  void on_deadline() override;
  void on_stop() override { close(); }

  std::shared_ptr<Http2Connection> self() { return std::static_pointer_cast<Http2Connection>(shared_from_this()); }
  bool idle() const override { return exchanges_.empty(); }
  void read();
  void look_at(Http2Exchange& exchange);    // something has changed
  void read_body(Http2Exchange& exchange);  // what has not come with its head
  void welcome_body(Http2Exchange& exchange);
  void dispatch(Http2Exchange& exchange);
  void work(Http2Exchange& exchange, ExchangeJob job);
  void send_head(Http2Exchange& exchange, const Http2Exchange::Head& head);
  void refuse(Http2Exchange& exchange, const Error& error);
  void reset(Http2Exchange& exchange, Http2Error error);
  void settle(Http2Exchange& exchange);

  void advance();
  bool flush();  // false: closed
  int gather();  // frames into the loop's scratch; how many bytes, below 0: failed
  void late(Http2Exchange& exchange);
  MonoTime due(const Http2Exchange& exchange) const;
  MonoTime due() const;  // for the connection itself
  void expect(MonoTime due);
  void end(Http2Error error);  // says goodbye
  void close();
  void end_exchanges();

  const uint32_t max_streams_;
  std::atomic<size_t> at_work_{0};  // requests that a thread has or will have, also of streams that are gone

  std::mutex mutex_;  // guards the two below
  std::vector<std::shared_ptr<Http2Exchange>> changed_;
  bool closed_ = false;

  // The loop's thread only.
  std::unique_ptr<Http2Session> session_;  // null: closed
  std::map<int32_t, std::shared_ptr<Http2Exchange>> exchanges_;
  std::vector<std::shared_ptr<Http2Exchange>> listed_;  // to be looked at once everything due has been written
  std::string unsent_;                                  // frames that the socket did not take
  bool waiting_ = false;                                // the socket is full
  bool ending_ = false;                                 // the last frame has been made
  bool lingering_ = false;                              // it has been written
  bool read_on_ = false;                                // a read stopped half-way; epoll may not tell of the rest
  uint32_t events_ = 0;
  size_t heads_ = 0;  // bytes
  size_t block_ = 0;  // bytes of the head or the trailers that are being read
  int monsters_ = 0;  // heads and trailers far beyond what a head may have
  bool going_away_ = false;
  MonoTime cancellations_paid_at_{};  // when the cancelled streams so far are within the allowed rate
  MonoTime written_{};
  MonoTime next_look_ = MonoTime::max();
};

}  // namespace skerry::http
