// Backend: where the queue drains to.
#pragma once

#include <memory>
#include <string>

#include "lib/base/clock.h"
#include "lib/http/client.h"
#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

struct Verdict {
  // Only data that the backend itself has judged is kRefused. Wrong credentials or URLs lose nothing.
  enum Outcome : uint8_t { kRetry, kAccepted, kRefused };
  Outcome outcome = kRetry;
  int status = 0;         // 0 if there was no response
  std::string message{};  // printable
  uint64_t rejected = 0;  // items of an accepted batch
  seconds retry_after{0};
  uint64_t sent_bytes = 0;
};

class Backend {
 public:
  virtual ~Backend() = default;
  // `frames` are those of a Batch. It waits for the network. Thread-safe.
  virtual Verdict send(Signal signal, const std::string& frames) = 0;
  // Calls end soon, and later ones at once.
  virtual void stop() = 0;
};

struct Endpoint {
  std::string url{};           // OTLP's paths are appended to it. Empty if there is no such backend.
  std::string headers_file{};  // It has a line "Name: value" for each, and is read for each request.
};
// The URL that stands for the backend of the site's hub.
inline constexpr char kThroughHub[] = "hub";

Result<http::Headers> read_headers_file(const std::string& path);
// Pure.
Verdict judge_response(Signal signal, const http::ClientResponse& response);
// A request that gives up on a dead link, but not on a slow one.
http::ClientRequest upload_request(std::string url, std::string body);

// An OTLP/HTTP receiver, or for kSamples a receiver of remote write.
class HttpBackend final : public Backend {
 public:
  explicit HttpBackend(Endpoint endpoint);
  Verdict send(Signal signal, const std::string& frames) override { return send_for_site("", signal, frames); }
  // Marks all items with the site, unless that is empty.
  Verdict send_for_site(const std::string& site, Signal signal, const std::string& frames);
  void stop() override { client_.stop(); }

 private:
  Result<http::ClientRequest> request_for(Signal signal, std::string body) const;

  const Endpoint endpoint_;
  http::Client client_;
};

}  // namespace skerry::telemetry
