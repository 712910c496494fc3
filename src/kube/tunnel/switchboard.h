// Switchboard: many connections ("channels") in one sequence of frames each way. Both ends of a tunnel have one.
//
// A channel sends only what the other side has given it credit for, and credit is given as bytes leave for the stream
// at the end. So a reader that stalls stops its own writer, and nobody else. It does no I/O but through those streams,
// and belongs to their loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "kube/tunnel/frames.h"
#include "lib/http/byte_stream.h"

namespace skerry::tunnel {

class Switchboard : public std::enable_shared_from_this<Switchboard> {
 public:
  static constexpr size_t kMostChannels = 512;
  // A channel's window doubles while it is used up and there is `spare`, which all switchboards of a process share.
  static constexpr size_t kFirstWindow = 32 << 10, kLargestWindow = 512 << 10, kSpare = 8 << 20;

  struct Owner {
    std::function<void()> has_news;  // take() may have something; not to be called from within
    // At a node: somebody calls. Answered, then or later, by connect() or hang_up().
    std::function<void(uint32_t channel, std::string_view whom)> called{};
    std::function<void(size_t bytes, size_t pace)> heard{};  // at a server
  };
  Switchboard(Owner owner, std::shared_ptr<size_t> spare) : owner_(std::move(owner)), spare_(std::move(spare)) {}

  // At a server. `answered` is told once, unless hang_up() comes first, and follows a channel by connect() or
  // hang_up(). NotFound: there is no way through here; any other Error is that of the node's own try. 0: too many.
  uint32_t call(std::string_view whom, std::function<void(Result<uint32_t>)> answered);
  // Starts `end`, or aborts it if the channel is gone.
  void connect(uint32_t channel, std::shared_ptr<http::ByteStream> end);
  void hang_up(uint32_t channel, Kind how = Kind::kClose, std::string_view why = "");

  // What has come. An Error: the other side breaks the rules, and end() is due.
  Status feed(std::string_view bytes);
  // What is to be sent: channels' data in turns, about `room` bytes at most, and all else.
  std::string take(size_t room);
  // Aborts all streams, and answers all calls. Nothing is done or told after it.
  void end();
  bool idle() const { return channels_.empty(); }

 private:
  struct Channel {
    std::function<void(Result<uint32_t>)> answered{};  // of a call, until then
    std::shared_ptr<http::ByteStream> end{};
    std::string out{};  // read from it, not sent yet
    std::string in{};   // for it, while it has not got rid of what came before
    size_t credit = kFirstWindow;
    size_t window = kFirstWindow, delivered = 0;  // to the end, since credit was given for it
    size_t since_growth = 0;
    bool paused = false, ended = false;
  };
  Channel* find(uint32_t id);
  Status on_frame(const Frame& frame);
  void on_closed(uint32_t id, Channel& channel, const Frame& frame);
  void say(const Frame& frame);
  static void deliver(Channel& channel);
  void give_credit(uint32_t id, Channel& channel);
  bool send_data(uint32_t id, Channel& channel, size_t& room);
  Channel remove(uint32_t id);

  Owner owner_;
  const std::shared_ptr<size_t> spare_;
  FrameReader reader_;
  std::map<uint32_t, Channel> channels_;
  std::string said_;  // frames, until take()
  uint32_t last_called_ = 0, last_served_ = 0;
  bool ended_ = false;
};

}  // namespace skerry::tunnel
