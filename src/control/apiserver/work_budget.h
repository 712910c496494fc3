// WorkBudget: memory for the requests at work: their bodies, what these become, and answers while they are made.
//
// Requests say what they will need and get 429 where it is not free, or where their party has its share already
// (fair_shares.h). The numbers are estimates from the size and the number of values, on the safe side for the worst
// that may be sent.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "control/apiserver/media.h"
#include "kube/api/request.h"
#include "lib/base/fair_shares.h"
#include "lib/base/result.h"
#include "lib/http/pressure.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

class WorkBudget {
 public:
  explicit WorkBudget(size_t bytes)
      : large_from_(bytes / 8),
        largest_(4 * bytes),
        min_large_charge_(8 * bytes / (2 + bytes / (32 << 20))),
        list_total_(bytes),
        bytes_(bytes),
        large_(8 * bytes),
        open_(4 * bytes),
        lists_(bytes) {}

  // The buffers of one streamed list, or of the initial events of a watch, until it is destroyed.
  class ListShare {
   public:
    // TooManyRequests if there is no room. At most max_bytes() are charged, so that any list can be served on its own.
    Status resize(size_t bytes);
    size_t bytes() const { return bytes_; }
    size_t max_bytes() const { return budget_->list_total_ / 2; }
    // What it may add in order to save CPU time. It is 0 unless most of the budget is free.
    size_t spare_bytes() const;

   private:
    friend class WorkBudget;
    ListShare(const WorkBudget& budget, FairShares::Share share) : budget_(&budget), share_(std::move(share)) {}

    const WorkBudget* budget_;
    FairShares::Share share_;
    size_t bytes_ = 0;
  };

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
    // An empty share for the same party, which may outlive this one.
    ListShare for_list() const;

   private:
    WorkBudget* budget_;
    http::Party party_;
    FairShares::Share bytes_, large_;
  };

  size_t used() const { return bytes_.used(); }

 private:
  // A request that needs more than a share of bytes_ can be is charged to large_ instead, or it could never be served.
  // The minimum charge keeps such requests few.
  const size_t large_from_, largest_, min_large_charge_, list_total_;
  FairShares bytes_, large_;
  FairShares open_;   // the bound on connections is none for these: one of HTTP/2 carries hundreds
  FairShares lists_;  // apart from bytes_, so that slow readers cannot keep writes out
};

// Who may use up what there is: those on whom the others depend.
FairShares::Claim claim_of(const http::Party& party);

// Bytes of memory.
size_t cost_to_parse(std::string_view content_type, std::string_view body);
size_t cost_to_work_on(const Json& body);
size_t cost_to_change(const api::Object& stored);
size_t least_cost_to_change(const api::Object& stored);  // without a look into it
size_t cost_to_render(const api::Response& response, const Form& form);
size_t cost_to_convert(const api::Object& stored);  // by a webhook
size_t indented_size(const api::Object& object);    // as an item of a list in YAML or indented JSON
size_t cost_to_watch(const http::Request& request, const api::Options& options);
size_t cost_to_pass_on(const http::Request& request);

}  // namespace skerry::apiserver
