// Warnings: what a client is told beside the answer to one request, whether that is carried out or refused.
//
// As in Kubernetes each is told once, and where they are long in all, each is cut and the last ones are left out.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::apiserver {

class Warnings {
 public:
  // Keeps no more than can be told, however often a write is tried and whatever webhooks say.
  void add(const std::vector<std::string>& texts);
  std::vector<std::string> texts() const;

 private:
  std::vector<std::string> kept_;
  std::set<std::string> known_;
  size_t letters_ = 0, letters_if_cut_ = 0;
};

// The value of a Warning header.
std::string warning_header(std::string_view text);

}  // namespace skerry::apiserver
