// GitLink: the way to a repository's upload-pack, over HTTP or SSH, and the packets that are spoken on it.
#pragma once

#include "delivery/source/job.h"

namespace skerry::source {

std::string git_packet(const std::string& line);
inline constexpr char kFlushPacket[] = "0000", kDelimiterPacket[] = "0001";

// One answer of the server, which ends with the first flush packet at which `is_whole` agrees.
class GitAnswer {
 public:
  GitAnswer(Sink on_packet, std::function<bool()> is_whole)
      : on_packet_(std::move(on_packet)), is_whole_(std::move(is_whole)) {}
  Status add(std::string_view bytes);
  bool ended() const { return ended_; }

 private:
  const Sink on_packet_;  // never gets an empty one
  const std::function<bool()> is_whole_;
  std::string waiting_;
  bool ended_ = false;
};

class GitLink {
 public:
  virtual ~GitLink() = default;
  // The first request is empty: the server greets. An error unless the answer has ended.
  virtual Status ask(const std::string& request, GitAnswer& answer) = 0;
};

std::unique_ptr<GitLink> link_by_http(const Job& job);
Result<std::unique_ptr<GitLink>> link_by_ssh(const Job& job);

}  // namespace skerry::source
