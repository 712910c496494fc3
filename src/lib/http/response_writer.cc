#include "lib/http/response_writer.h"

#include <algorithm>
#include <cassert>
#include <cstdio>
#include <ctime>

#include "lib/base/byte_search.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/gzip_encoder.h"

namespace skerry::http {
namespace {

constexpr size_t kGzipFrom = 128 << 10;           // as Kubernetes' API server
constexpr size_t kGzipForBrowsersFrom = 1 << 10;  // which ask seldom, and often over a thin link

bool has_line_break(std::string_view value) {
  const auto breaks = [](auto c) { return (c == '\r') | (c == '\n') | (c == '\0'); };
  return find_byte(value.begin(), value.end(), breaks) != value.end();
}

bool worth_gzip(std::string_view content_type) {
  return starts_with(content_type, "application/") || starts_with(content_type, "text/");
}

}  // namespace

bool bodyless(int status) { return status < 200 || status == 204 || status == 304; }

std::string date_now() {
  static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                            "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  static thread_local time_t formatted_at = 0;
  static thread_local char text[48];
  const time_t now = ::time(nullptr);
  if (std::exchange(formatted_at, now) == now) return text;
  std::tm tm{};
  gmtime_r(&now, &tm);
  snprintf(text, sizeof text, "%s, %02d %s %04d %02d:%02d:%02d GMT", kDays[tm.tm_wday], tm.tm_mday, kMonths[tm.tm_mon],
           tm.tm_year + 1900, tm.tm_hour, tm.tm_min, tm.tm_sec);
  return text;
}

std::string one_line(std::string_view value) {
  std::string line(value);
  for (char& c : line)
    if (c == '\r' || c == '\n' || c == '\0') c = ' ';
  return line;
}

std::string response_head(int status, const Headers& headers) {
  std::string head;
  head.reserve(512);
  head.append("HTTP/1.1 ").append(std::to_string(status)).append(" ").append(status_text(status)).append("\r\n");
  auto line = [&](std::string_view name, std::string_view value) {
    head.append(name).append(": ");
    if (has_line_break(value)) head += one_line(value);
    else head += value;
    head += "\r\n";
  };
  for (const auto& [name, value] : headers) line(name, value);
  if (status >= 200) line("Date", date_now());
  head += "\r\n";
  return head;
}

namespace {

// `job` answers, or says that there is nothing to be answered yet.
template <class F>
void run(const std::shared_ptr<Exchange>& exchange, Workers::Place& place, F&& job) {
  const std::shared_ptr<Request> request = exchange->request();
  if (!request) return;
  HandlerWriter writer(exchange, request, &place);
  try {
    if (!job(*request, writer)) return;
  } catch (const std::exception& e) {
    LOG_ERROR("http", request->method << " " << request->raw_path << ": unhandled exception: " << e.what());
  }
  writer.end();
}

}  // namespace

void run_handler(const std::shared_ptr<Exchange>& exchange, Workers::Place& place) {
  run(exchange, place, [&](const Request& request, ResponseWriter& writer) {
    exchange->shared().handler(request, writer);
    return true;
  });
}

void run_gate(const std::shared_ptr<Exchange>& exchange, Workers::Place& place) {
  run(exchange, place, [&](Request& request, ResponseWriter& writer) {
    if (!exchange->shared().options.gate(request, writer)) return true;
    exchange->admit();
    return false;
  });
}

// ---- HandlerWriter ----------------------------------------------------------------------------------

void HandlerWriter::begin_answer() {
  assert(!answered_);
  answered_ = true;
  headers_.remove("Transfer-Encoding");
  headers_.remove("Content-Length");
}

void HandlerWriter::send(int status, std::string_view content_type, std::vector<Bytes> parts) {
  begin_answer();
  std::erase_if(parts, [](const Bytes& part) { return !part || part->empty(); });
  size_t size = 0;
  for (const Bytes& part : parts) size += part->size();
  const bool large = size > kGzipFrom || (size > kGzipForBrowsersFrom && request_->headers.has("Sec-Fetch-Mode"));
  if (large && worth_gzip(content_type) && !headers_.has("Content-Encoding") && accepts_gzip(request_->headers)) {
    Bytes packed = make_bytes(GzipEncoder().compress(parts, /*last=*/true));
    size = packed->size();
    parts.assign(1, std::move(packed));
    headers_.set("Content-Encoding", "gzip");
    headers_.add("Vary", "Accept-Encoding");
  }
  if (!content_type.empty()) headers_.set("Content-Type", std::string(content_type));
  if (!bodyless(status)) headers_.set("Content-Length", std::to_string(size));
  if (bodyless(status) || request_->method == "HEAD") parts.clear();
  exchange_->answer(status, std::move(headers_), std::move(parts));
}

std::shared_ptr<ResponseStream> HandlerWriter::stream(int status, std::string_view content_type, size_t max_pending) {
  begin_answer();
  const bool has_body = !bodyless(status) && request_->method != "HEAD";
  if (!content_type.empty()) headers_.set("Content-Type", std::string(content_type));
  auto stream = std::make_shared<ServerStream>(exchange_, max_pending, has_body);
  exchange_->answer(status, std::move(headers_), has_body, stream);
  return stream;
}

std::shared_ptr<ByteStream> HandlerWriter::upgrade(size_t max_pending) {
  begin_answer();
  return exchange_->upgrade(std::move(headers_), max_pending);
}

std::shared_ptr<ByteStream> HandlerWriter::hijack(size_t max_pending) {
  begin_answer();
  return exchange_->hijack(max_pending);
}

Turn HandlerWriter::take_turn(const Line& line, std::shared_ptr<const void> admitted) {
  request_->admitted = std::move(admitted);
  if (place_ == nullptr) return exchange_->shared().workers->has_room_in(line) ? Turn::kNow : Turn::kLater;
  const Turn turn = place_->move(line);
  later_ = turn == Turn::kLater;
  return turn;
}

class HandlerWriter::Deferred final : public DeferredResponse {
 public:
  explicit Deferred(HandlerWriter& from) : seat_(*from.place_), writer_(from.exchange_, from.request_, nullptr) {
    writer_.headers_ = std::move(from.headers_);
  }
  ~Deferred() override { writer_.end(); }

  const Request& request() const override { return *writer_.request_; }
  ResponseWriter& writer() override { return writer_; }
  void handle_again() override {
    writer_.later_ = true;
    seat_.run_again_when_freed();
  }

 private:
  Workers::KeptSeat seat_;
  HandlerWriter writer_;
};

std::unique_ptr<DeferredResponse> HandlerWriter::defer() {
  assert(can_defer() && !answered_);
  answered_ = request_->was_deferred = true;
  return std::make_unique<Deferred>(*this);
}

void HandlerWriter::end() {
  if (answered_ || later_) return;
  headers_ = Headers();
  auto [type, body] = exchange_->shared().error_body(500, "internal error");
  send(500, type, std::move(body));
}

// ---- ServerStream -----------------------------------------------------------------------------------

bool ServerStream::write(std::span<const Bytes> parts) {
  const bool empty = std::all_of(parts.begin(), parts.end(), [](const Bytes& part) { return part->empty(); });
  std::lock_guard l(mutex_);
  if (!exchange_ || finished_) return false;
  if (empty || !has_body_) return true;  // an empty chunk would end the response
  const Outgoing::Push pushed = exchange_->push(parts, max_pending_);
  if (pushed == Outgoing::Push::kOverflow) exchange_->abort();
  return pushed == Outgoing::Push::kQueued;
}

std::shared_ptr<Exchange> ServerStream::exchange() const {
  std::lock_guard l(mutex_);
  return exchange_;
}

size_t ServerStream::pending() const {
  auto e = exchange();
  return e ? e->waiting().pending() : 0;
}

bool ServerStream::closed() const {
  auto e = exchange();
  return !e || e->waiting().closed();
}

bool ServerStream::wait_pending_at_most(size_t bytes) {
  auto e = exchange();
  return e && e->wait_pending_at_most(bytes);
}

void ServerStream::on_drain(std::function<void()> callback) {
  std::lock_guard l(mutex_);
  if (exchange_) on_drain_ = std::move(callback);
}

void ServerStream::on_close(std::function<void()> callback) {
  {
    std::lock_guard l(mutex_);
    if (exchange_) {
      on_close_ = std::move(callback);
      return;
    }
  }
  loop_->post(std::move(callback));
}

void ServerStream::finish() {
  std::lock_guard l(mutex_);
  if (!exchange_ || finished_) return;
  finished_ = true;
  exchange_->finish();
}

void ServerStream::abort() {
  std::lock_guard l(mutex_);
  if (exchange_ && !finished_) exchange_->abort();
}

bool ServerStream::finished() const {
  std::lock_guard l(mutex_);
  return finished_;
}

void ServerStream::drained() {
  std::function<void()> callback;
  {
    std::lock_guard l(mutex_);
    callback = on_drain_;
  }
  if (callback) callback();
}

void ServerStream::ended() {
  std::function<void()> drain, close;
  std::shared_ptr<Exchange> exchange;
  {
    std::lock_guard l(mutex_);
    drain = std::exchange(on_drain_, nullptr);
    close = std::exchange(on_close_, nullptr);
    exchange = std::exchange(exchange_, nullptr);
  }
  if (close) close();
}

}  // namespace skerry::http
