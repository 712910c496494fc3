// Remarks: tells each remark as an event when it is new; those of no Ingress in the log. For one thread at a time.
#pragma once

#include <functional>
#include <set>
#include <utility>

#include "kube/client/events.h"
#include "kube/client/object_source.h"
#include "lib/base/log.h"
#include "net/ingress/translate.h"

namespace skerry::ingress {

class Remarks {
 public:
  static constexpr const char* kEventSource = "skerry-ingress";

  using RecordEvent = std::function<void(const client::ObjectReference& ingress, const Remark&)>;
  Remarks(const client::ObjectSource& ingresses, RecordEvent record)
      : ingresses_(ingresses), record_(std::move(record)) {}

  void set(std::set<Remark> all) {
    for (const Remark& remark : all)
      if (remark.ingress.empty() && !told_.contains(remark)) LOG_WARN("ingress", remark.message);
    for (const Remark& remark : all)
      if (const api::ObjectPtr ingress = told_.contains(remark) ? nullptr : ingresses_.get(remark.ingress))
        record_(client::reference_to(api::kIngresses, "Ingress", *ingress), remark);
    told_ = std::move(all);
  }
  // Has the next set() tell all again.
  void forget() { told_.clear(); }
  bool empty() const { return told_.empty(); }

 private:
  const client::ObjectSource& ingresses_;
  const RecordEvent record_;
  std::set<Remark> told_;
};

}  // namespace skerry::ingress
