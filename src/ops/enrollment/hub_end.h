// HubEnd: the feature of a hub that serves new machines, and the users who approve them. Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "delivery/fleet/hub/feature.h"
#include "kube/client/add_on_slot.h"
#include "ops/enrollment/approver.h"
#include "ops/enrollment/assigner.h"
#include "ops/enrollment/declared_sites.h"
#include "ops/enrollment/hub_key.h"
#include "ops/enrollment/queue.h"
#include "ops/enrollment/site_faults.h"

namespace skerry::enrollment {

class HubEnd final : public fleet::HubFeature {
 public:
  using Slot = client::AddOnSlot<HubEnd>;

  // `tpm_authorities` has the certificates of TPM manufacturers in PEM, or is empty.
  HubEnd(client::AddOnContext& context, std::shared_ptr<Slot> slot, std::string tpm_authorities);
  void start() override;
  void stop() override;

  void connected(const fleet::VisitPtr& visit, Json& welcome) override;
  bool handles(fleet::FrameType type) const override {
    return type == fleet::FrameType::kJoinReply || type == fleet::FrameType::kPassphraseId;
  }
  Status receive(const fleet::VisitPtr& visit, const fleet::Frame& frame) override;
  void declared(const Commits& commits) override;
  void refused(const fleet::Applicant& site, const std::string& address) override;
  std::vector<std::string> notes() override;
  std::optional<Status> serve(const http::Request& request, http::ResponseWriter& writer) override;

  // The queue, and unless `only_waiting` also the other Machines and the places that Git declares.
  Result<Json> list(bool only_waiting);
  // `fingerprint` may be the first eight or more digits. Returns the Machine, or {site} for a refused site.
  Result<Json> approve(const std::string& fingerprint, const Decision& decision);
  // Lets a locked machine have its recovery key. Returns its identifiers.
  Result<Json> unlock(const std::string& fingerprint, const std::string& user);
  // `fingerprint` is the one with which a machine has enrolled, or with which it waits because it is locked.
  Result<std::string> recovery_key(const std::string& fingerprint, const std::string& user);
  client::AddOnContext& context() { return context_; }

 private:
  Result<Commits> commits() const;
  Result<Json> answer(const http::Request& request);
  Result<Json> assign(const Facts& facts, const std::string& token, Queue::Entry& entry);
  Status release_key(const Facts& facts, Queue::Entry& entry);
  Result<Queue::Entries::value_type> find_waiting(const std::string& fingerprint);

  client::AddOnContext& context_;
  const std::shared_ptr<Slot> slot_;
  const std::string tpm_authorities_;
  const std::string proof_key_;
  Guarded<Commits> commits_;
  Guarded<Queue> queue_;
  JoinBroker broker_;
  DeclaredSites sites_;
  SiteFaults faults_;
  HubKeyMonitor key_;

  Mutex deciding_;  // It is held during writes, so nothing under the hub's lock takes it.
  Records records_ GUARDED_BY(deciding_);
  Approver approver_ GUARDED_BY(deciding_);
  Assigner assigner_ GUARDED_BY(deciding_);
  struct Unlock {
    std::string disk;
    MonoTime at;
  };
  std::map<std::string, Unlock> unlocked_ GUARDED_BY(deciding_);  // Users' decisions, by the request's fingerprint.
};

}  // namespace skerry::enrollment
