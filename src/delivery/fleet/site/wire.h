// Wire: a site's one connection to its hub. It blocks, and belongs to one thread.
#pragma once

#include <optional>
#include <string>

#include "delivery/fleet/site/site.h"
#include "lib/http/blocking_connection.h"

namespace skerry::fleet {

class Wire {
 public:
  // Every wait ends with an Error once `stop_fd` can be read. Without an authority the other end may be anybody.
  static Result<Wire> connect(const SiteOptions& options, const std::string& authority, int stop_fd);

  // The TLS connection alone.
  static Result<http::Transport> dial(const SiteOptions& options, const std::string& authority, int stop_fd);

  // HTTP, with which it begins: the body, or the hub's refusal as an Error.
  Result<std::string> get(const std::string& target, const http::Headers& headers = {});

  Status send(std::string_view bytes);
  // Nothing if there is none by then, or if `wake_fd` can be read.
  Result<std::optional<Frame>> receive(MonoTime until, int wake_fd);
  MonoTime last_sent() const { return sent_; }
  MonoTime last_heard() const { return heard_; }

  // For an answer's next byte. A link of two kilobits brings a whole TLS record in that time.
  static constexpr seconds kPatience{120};

 private:
  explicit Wire(http::BlockingConnection connection) : connection_(std::move(connection)) {}

  http::BlockingConnection connection_;
  MonoTime sent_{}, heard_{};
};

}  // namespace skerry::fleet
