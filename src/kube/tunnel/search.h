// Search: finds a way for one connection to a node or its pod. Internal to tunnel; the loop's thread only.
//
// Nobody keeps a list of which server holds whose tunnel: it would be written a thousand times when a thousand nodes
// return, and be wrong while it matters. The likeliest is asked first: this server if it has a tunnel of that node,
// else the one that had it last. Then all others are, and last the address is dialled. Each step follows when those
// before have said no, or are slow to answer, as a tunnel may be dead without anybody knowing yet. The first that
// connects is taken, and nothing of the caller's is sent before.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kube/tunnel/holdings.h"

namespace skerry::tunnel {

class Search : public std::enable_shared_from_this<Search> {
 public:
  struct Wish {
    std::string node, whom;  // as in Kind::kCall
    milliseconds patience;
    std::vector<OtherServer> others{};
    IpAddress address{};  // none: it is not dialled
    uint16_t port = 0;
    // Told once, before anything is written to the caller, or it is closed. NotFound: no way was open to a try.
    std::function<void(const Status&)> done{};
  };
  Search(std::shared_ptr<Holdings> holdings, std::shared_ptr<http::EventLoop> loop, Wish wish, StreamPtr caller)
      : holdings_(std::move(holdings)), loop_(std::move(loop)), wish_(std::move(wish)), caller_(std::move(caller)) {}
  void begin();

 private:
  enum class Step { kLikeliest, kOthers, kAddress };
  void go_on_to(Step step);
  void ask_own_tunnel();
  void ask_server(const OtherServer& server);
  void dial_address();
  void no_way(Error why);
  StreamPtr finish(const Status& outcome);

  const std::shared_ptr<Holdings> holdings_;
  const std::shared_ptr<http::EventLoop> loop_;
  Wish wish_;
  StreamPtr caller_;  // null: it is over
  Step step_ = Step::kLikeliest;
  int asked_ = 0;                              // who have not answered
  std::string tunnel_asked_;                   // its id
  std::vector<std::function<void()>> recall_;  // takes back what was asked
  Error why_{Reason::kNotFound, "no tunnel"};
};

}  // namespace skerry::tunnel
