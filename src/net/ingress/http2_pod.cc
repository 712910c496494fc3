// HTTP/2 to a pod, for gRPC and h2c.
#include "lib/base/strings.h"
#include "net/ingress/http2.h"
#include "net/ingress/pod_wire.h"

namespace skerry::ingress {
namespace {

using http::Http2Session;

class Http2PodWire final : public PodWire, Http2Session::Listener {
 public:
  Http2PodWire(Wires& wires, http::Transport transport)
      : PodWire(wires, std::move(transport)), session_(*this, http2_options(/*is_server=*/false)) {}

 private:
  void ask(const Question& q) override {
    http::Headers fields{{":method", q.method},
                         {":scheme", transport_.tls() ? "https" : "http"},
                         {":authority", host_for(q)},
                         {":path", q.target},
                         {"te", "trailers"}};
    for (std::string_view line : split(q.fields, '\n'))
      if (const size_t colon = line.find(':'); colon != line.npos)
        fields.add(std::string(line.substr(0, colon)), std::string(trim(line.substr(colon + 1))));
    if (q.length > 0u) fields.add("content-length", std::to_string(*q.length));
    stream_ = {};
    stream_.id = session_.request(http::http2_fields(fields), q.length == 0u ? nullptr : &stream_.body);
  }

  void send(std::string_view data) override { stream_.body.data += data; }
  void finish() override { stream_.body.whole = true; }
  size_t backlog() const override { return stream_.body.data.size(); }
  size_t bytes_kept() const override {
    return PodWire::bytes_kept() + Http2Session::kMemoryBytes + stream_.body.data.capacity();
  }
  void on_drained() override { want_turn(); }

  size_t listen(std::string_view input, Call* call) override {
    if (session_.receive(input).has_value() || stream_.field_bytes > kMostHeadBytes) return fail(Failure::kFinal), 0;
    if (call && !call->is_full()) session_.consume(stream_.id, std::exchange(stream_.unconsumed, 0));
    session_.resume(stream_.id);
    const size_t waiting = backlog();
    const bool alive = session_.write_to(out_, kBacklogBytes) && !ended_;
    if (!call) {
      if (!alive || !session_.may_request()) close();
    } else if (stream_.whole) {
      complete(stream_.answer.headers, alive && stream_.closed_by && session_.may_request());
    } else if (stream_.id < 0 || stream_.closed_by == http::Http2Error::kRefusedStream) {
      fail(Failure::kUnheard);
    } else if (!alive || stream_.closed_by) {
      fail(Failure::kDropped);
    } else if (backlog() < waiting) {
      call->on_room();
    }
    return input.size();
  }

  bool is_wanted(int32_t id) const { return call_ && id == stream_.id && stream_.field_bytes <= kMostHeadBytes; }

  bool on_header(int32_t id, std::string_view name, std::string_view value) override {
    if (!is_wanted(id)) return true;
    stream_.field_bytes += name.size() + value.size() + 32;
    if (name == ":status") stream_.answer.status = static_cast<int>(parse_int(value).value_or(502));
    else if (name == "content-length") stream_.answer.length = parse_int(value);
    else stream_.answer.headers.add(std::string(name), std::string(value));
    return true;
  }

  void on_headers_end(int32_t id) override {
    if (!is_wanted(id) || stream_.answer.status == 0) return;
    if (Answer answer = std::exchange(stream_.answer, {}); answer.status >= 200) call_->on_head(answer);
  }

  void on_data(int32_t id, std::string_view data) override {
    stream_.unconsumed += data.size();
    if (is_wanted(id)) call_->on_data(data);
  }

  void on_end_of_stream(int32_t id) override {
    if (is_wanted(id)) stream_.whole = true;
  }

  void on_stream_closed(int32_t id, http::Http2Error error) override {
    if (is_wanted(id)) stream_.closed_by = error;
  }

  struct Stream {
    int32_t id = 0;
    http::Http2Buffer body{};
    Answer answer{};  // the fields being read: its head, then its trailers
    size_t field_bytes = 0, unconsumed = 0;
    bool whole = false;
    std::optional<http::Http2Error> closed_by{};
  } stream_;
  Http2Session session_;
};

}  // namespace

std::shared_ptr<PodWire> make_http2_pod_wire(Wires& wires, http::Transport transport) {
  return std::make_shared<Http2PodWire>(wires, std::move(transport));
}

}  // namespace skerry::ingress
