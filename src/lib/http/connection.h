// Connection: what every accepted connection has, whichever protocol it speaks: whom it is for, and its bounds.
// Internal to http.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "lib/http/server_shared.h"
#include "lib/http/transport.h"

namespace skerry::http {

class Connection : public EventSource, public Holding, public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::shared_ptr<ServerShared> shared, Transport transport, std::shared_ptr<const PeerCertificate> peer,
             std::string remote, std::string local);
  ~Connection() override;

  // Any thread.
  ServerShared& shared() const { return *shared_; }
  void belongs_to(const Party& party);
  Party party() const;

  // The loop's thread, like all below.
  virtual void drain() = 0;  // ends what has not been begun; at once if nothing is being answered
  virtual void add_shares_of_bytes(std::vector<Share>& shares) = 0;
  Share share_of_places();

 protected:
  static constexpr size_t kReadRoundBytes = 256 << 10;  // then others have their turn
  // For what is still on its way to us when we have closed our side: it shall not reset what we sent.
  static constexpr std::chrono::seconds kLinger{2};

  virtual bool idle() const = 0;  // nothing is being asked or answered
  // Whether to read again after a read of `bytes` into the loop's buffer. Otherwise epoll tells when there is more.
  bool expects_more_input(size_t bytes) const {
    return transport_.has_buffered() || bytes > EventLoop::kScratchBytes / 2;
  }
  // Anew for each request: whom a certificate was good for may have been locked out.
  void know_peer();
  void introduce(Request& request) const;  // who sends it
  // Until when the next request must begin, and all of a body have come of which there are `bytes`.
  std::chrono::nanoseconds patience() const;
  MonoTime body_due(MonoTime since, size_t bytes) const;

  // An answer of the server's own, to `request` or (null) to what is none.
  struct Refusal {
    int status;
    Headers headers;
    std::string body;
  };
  Refusal refusal(const Request* request, const Error& error) const;
  static Error head_too_large();
  static Error request_late();
  Error body_too_large() const;

  const std::shared_ptr<ServerShared> shared_;
  const std::string remote_, local_;
  Transport transport_;
  std::shared_ptr<const PeerCertificate> peer_;
  bool used_ = false;  // there was a request
  MonoTime idle_since_{};

 private:
  mutable std::mutex party_mutex_;
  Party party_;
};

}  // namespace skerry::http
