// Requests and answers on their way through the proxy, in no protocol's framing: each side writes its own, so what a
// client says about the end of a message never reaches a pod.
#pragma once

#include <optional>
#include <string>

#include "lib/http/headers.h"

namespace skerry::ingress {

inline constexpr size_t kMostHeadBytes = 32 << 10;
// Who has this much waiting is given no more.
inline constexpr size_t kBacklogBytes = 32 << 10;

// A request's head as a pod gets it.
struct Question {
  std::string method{}, target{}, host{};
  std::string fields{};                // by add_field
  std::optional<uint64_t> length = 0;  // none: known at its end
  std::string upgrade{};               // the protocols that the client offers; what follows a 101 is more of the body
  bool tolerant = false;               // as in Policy
};

struct Answer {
  int status = 0;
  std::string reason{};
  http::Headers headers{};           // see EndToEnd
  std::optional<uint64_t> length{};  // as announced; also where no body follows
  bool own = false;                  // by reply()
};
bool has_body(std::string_view method, int status);

// Whoever waits for an answer: head, data, and one of the two ends. It only takes note, and acts on its next turn.
class Receiver {
 public:
  virtual void on_head(Answer& answer) = 0;
  virtual void on_data(std::string_view data) = 0;
  virtual void on_end(const http::Headers& trailers) = 0;
  virtual void on_broken() = 0;
  virtual bool is_full() const = 0;
  virtual void on_room() = 0;  // for more of the request's body

 protected:
  ~Receiver() = default;
};
// A whole answer of the proxy's own.
void reply(Receiver& to, int status, http::Headers headers = {}, std::string_view page = {});
// Makes an error of those a head without a body, with the status that gRPC has for it.
void say_in_grpc(Answer& own);

// Which of these headers are passed on: not those about the connection and the framing.
class EndToEnd {
 public:
  explicit EndToEnd(const http::Headers& headers);
  bool operator()(std::string_view name) const;

 private:
  std::vector<std::string_view> named_;
};

inline bool is_named(std::string_view name, std::string_view wanted) {
  return name.size() == wanted.size() && http::equal_ignoring_case(name, wanted);
}
// Whether a connection may switch to these protocols. Not to HTTP or TLS: requests would pass that no rule has seen.
bool may_upgrade_to(std::string_view protocols);
// RFC 9110 requires it of a proxy.
void add_date_if_missing(http::Headers& response);
bool is_header_name(std::string_view name);
// Is it fit for a header, and none about the connection or the framing?
bool may_be_edited(std::string_view name, std::string_view value = "");
void add_field(std::string& lines, std::string_view name, std::string_view value);

}  // namespace skerry::ingress
