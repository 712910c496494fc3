#include "ops/disk_import/port_forward.h"

#include <algorithm>

#include "kube/kubeconfig/credentials.h"
#include "lib/base/thread.h"
#include "lib/http/channels.h"
#include "lib/json/json.h"

namespace skerry::disk_import {
namespace {

constexpr std::chrono::minutes kLongestWrite{5};

// A forwarded port has the framing of exec: channel 0 carries the data in both directions, and channel 1 the errors.
// Each starts with the two bytes of the port's number.
constexpr http::Channel kPortData{0}, kPortErrors{1};

class ForwardedPort final : public Connection {
 public:
  ForwardedPort(const Clock& clock, const std::atomic<bool>& interrupted) : clock_(clock), interrupted_(interrupted) {}
  ~ForwardedPort() override {
    closing_ = true;
    watchdog_.join();
    session_.reset();
    loop_->stop();
  }

  Status open(const http::ChannelRequest& request) {
    TRY(loop_->start());
    const http::ChannelAnswer answer = TRY(http::open_channels(loop_, request));
    if (!answer.session)
      return Error(answer.status / 100 == 5 ? Reason::kServiceUnavailable : Reason::kForbidden,
                   "cannot forward a port to the import pod: " +
                       json::str(json::parse_json(answer.body).value_or(Json()), "message",
                                 std::to_string(answer.status) + " " + answer.body));
    session_ = answer.session;
    watchdog_ = Thread("import-watchdog", [this] { watch(); });
    return {};
  }

  bool write(std::string_view bytes) override {
    write_deadline_ = clock_.mono() + kLongestWrite;
    const bool written = session_->write(kPortData, bytes);
    write_deadline_ = MonoTime::max();
    return written;
  }

  Result<std::string> read(milliseconds timeout) override {
    http::ChannelEvent event = session_->next(timeout);
    if (interrupted_) return Error(Reason::kUnknown, "interrupted");
    if (event.kind == http::ChannelEvent::Kind::kClosed)
      return Error(Reason::kServiceUnavailable, "the connection to the import pod was lost");
    if (event.kind != http::ChannelEvent::Kind::kData) return std::string();
    size_t& prefix = event.channel == kPortErrors ? error_prefix_ : data_prefix_;
    const size_t skipped = std::min(prefix, event.bytes.size());
    prefix -= skipped;
    event.bytes.erase(0, skipped);
    if (event.channel == kPortErrors && !event.bytes.empty()) return Error(Reason::kServiceUnavailable, event.bytes);
    return std::move(event.bytes);
  }

 private:
  // A write has no timeout, so another thread must end it.
  void watch() {
    while (!closing_ && !interrupted_ && clock_.mono() < write_deadline_.load()) sleep_for(milliseconds(50));
    session_->abort();
  }

  const Clock& clock_;
  const std::atomic<bool>& interrupted_;
  const std::shared_ptr<http::EventLoop> loop_ = std::make_shared<http::EventLoop>();
  std::shared_ptr<http::ChannelSession> session_;
  size_t data_prefix_ = 2, error_prefix_ = 2;
  std::atomic<bool> closing_{false};
  std::atomic<MonoTime> write_deadline_{MonoTime::max()};
  Thread watchdog_;
};

}  // namespace

Result<std::unique_ptr<Connection>> forward_port(const kubeconfig::RestConfig& config, const std::string& pod_path,
                                                 uint16_t port, const Clock& clock,
                                                 const std::atomic<bool>& interrupted) {
  kubeconfig::Credentials credentials(config, kubeconfig::Environment::of_process(), clock);
  const kubeconfig::Access access = TRY(credentials.access());
  http::ChannelRequest request;
  request.client = kubeconfig::client_options(config);
  request.client.tls = access.tls;
  request.headers = access.headers;
  request.url = config.server + pod_path + "/portforward?ports=" + std::to_string(port);
  request.transport = http::ChannelRequest::Transport::kWebSocket;
  auto connection = std::make_unique<ForwardedPort>(clock, interrupted);
  TRY(connection->open(request));
  return std::unique_ptr<Connection>(std::move(connection));
}

}  // namespace skerry::disk_import
