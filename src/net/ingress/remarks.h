// Remarks: tells each remark as an event when it is new; those of no Ingress in the log. For one thread at a time.
#pragma once

#include "kube/client/events.h"
#include "kube/client/object_source.h"
#include "lib/base/log.h"
#include "net/ingress/translate.h"

namespace skerry::ingress {

class Remarks {
 public:
  // `node` is empty on the server.
  Remarks(client::Client& client, Executor& executor, const client::ObjectSource& ingresses, std::string node)
      : ingresses_(ingresses), events_(client, executor, "skerry-ingress", std::move(node)) {}

  void set(std::set<Remark> all) {
    for (const Remark& remark : all)
      if (remark.ingress.empty() && !told_.contains(remark)) LOG_WARN("ingress", remark.message);
    for (const Remark& remark : all)
      if (const api::ObjectPtr ingress = told_.contains(remark) ? nullptr : ingresses_.get(remark.ingress))
        events_.record(client::reference_to(api::kIngresses, "Ingress", *ingress), "Warning", remark.reason,
                       remark.message);
    told_ = std::move(all);
  }
  // Has the next set() tell all again.
  void forget() { told_.clear(); }
  bool empty() const { return told_.empty(); }
  void stop() { events_.stop(); }

 private:
  const client::ObjectSource& ingresses_;
  client::EventRecorder events_;
  std::set<Remark> told_;
};

}  // namespace skerry::ingress
