// WorkBudget: memory for the requests at work: their bodies, what these become, and answers while they are made.
//
// Requests say what they will need and get 429 where it is not free, or where their party has its share already
// (fair_shares.h). The numbers are estimates from the size and the number of values, on the safe side for the worst
// that may be sent.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "api/request.h"
#include "apiserver/media.h"
#include "base/fair_shares.h"
#include "base/result.h"
#include "http/pressure.h"
#include "http/server.h"

namespace skerry::apiserver {

class WorkBudget {
 public:
  explicit WorkBudget(size_t bytes)
      : large_from_(bytes / 8), largest_(4 * bytes), bytes_(bytes), large_(2 + bytes / (32 << 20)), open_(4 * bytes) {}

  // What one request holds, until it is destroyed.
  class Share {
   public:
    Share(WorkBudget& budget, const http::Party& party);
    // TooManyRequests where there is no room. Small requests always have some: the threads bound them, and what is
    // full must let itself be emptied.
    Status resize(size_t bytes);
    // False: that is too much for one request, however little the others need.
    bool could_have(size_t bytes) const { return bytes <= budget_->largest_; }
    // Room for what goes on without a thread (a watch, a stream), while somebody has what this returns.
    Result<std::shared_ptr<const void>> keep_open(size_t bytes) const;

   private:
    WorkBudget* budget_;
    http::Party party_;
    FairShares::Share bytes_, large_;
  };

  size_t used() const { return bytes_.used(); }

 private:
  // What needs more than a share can be gets one of a few places instead, or it never would be done.
  const size_t large_from_, largest_;
  FairShares bytes_, large_;
  FairShares open_;  // the bound on connections is none for these: one of HTTP/2 carries hundreds
};

// Who may use up what there is: those on whom the others depend.
FairShares::Claim claim_of(const http::Party& party);

// Bytes of memory.
size_t cost_to_parse(std::string_view content_type, std::string_view body);
size_t cost_to_work_on(const Json& body);
size_t cost_to_change(const api::Object& stored);
size_t least_cost_to_change(const api::Object& stored);  // without a look into it
size_t cost_to_render(const api::Response& response, const Form& form);
size_t cost_to_watch(const http::Request& request, const api::Options& options);
size_t cost_to_pass_on(const http::Request& request);

}  // namespace skerry::apiserver
