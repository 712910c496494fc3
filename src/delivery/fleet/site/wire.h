// Wire: a site's one connection to its hub. It blocks, and belongs to one thread.
#pragma once

#include <optional>
#include <string>

#include "delivery/fleet/site/site.h"
#include "lib/http/blocking_connection.h"

namespace skerry::fleet {

class Wire {
 public:
  // Every wait ends with an Error once `stop_fd` can be read.
  Wire(http::Transport transport, int stop_fd);
  // The connection fails when the other host has not acknowledged data for this long.
  void set_ack_timeout(milliseconds timeout);

  // HTTP, with which it begins: the body, or the hub's refusal as an Error.
  Result<std::string> get(const std::string& target, const http::Headers& headers = {});
  Result<std::string> post(const std::string& target, std::string_view body);

  Status send(std::string_view bytes);
  // Nothing if there is none by then, or if `wake_fd` can be read.
  Result<std::optional<Frame>> receive(MonoTime until, int wake_fd);
  MonoTime last_sent() const { return sent_; }
  MonoTime last_heard() const { return heard_; }
  // The time since the last packet that carried data or advanced an upload. It stays short on a slow, busy link.
  milliseconds silence() const;

  // For an answer's next byte. A link of two kilobits brings a whole TLS record in that time.
  static constexpr seconds kPatience{120};

 private:
  Result<std::string> read_response();

  int fd_;
  http::BlockingConnection connection_;
  MonoTime sent_{}, heard_{};
};

}  // namespace skerry::fleet
