// Replica: one copy of a volume, in whichever role the record gives it. It is the whole protocol without any I/O of its
// own, so the simulation runs it unchanged (README.md).
//
// It never talks to the server. Its owner passes records in, and tries to store what proposal() returns.
//
// Threads: one, which may block on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kube/api/replication_reports.h"
#include "lib/base/clock.h"
#include "node/replication/heartbeats.h"
#include "node/replication/local_copy.h"
#include "node/replication/primary.h"
#include "node/replication/secondary.h"

namespace skerry::replication {

enum class Attachment {
  kDetached,
  kWaiting,  // To become the primary, for the other copies, or for the lease of the previous primary to end.
  kServing,
  kFenced,  // It was serving and must not any more. The owner kills the pods and fails all open requests.
};

class Replica final : public LinkHandler {
 public:
  struct Parts {
    std::string node, id;
    Disk& disk;
    Links& links;
    Heartbeats& heartbeats;
    const Clock& clock;
  };
  Replica(Parts parts, StoredCopy stored);

  // Ignores a record that is not newer than the one it has.
  void set_record(const Record& record);
  void set_address(std::string address) { address_ = std::move(address); }
  const Record& record() const { return copy_.state().record; }
  // It may be stored only in place of exactly record(). Doing so late or not at all is safe.
  std::optional<Record> proposal() const;

  // Asks for the volume with at least this size, or grows it. This also ends kFenced.
  void attach(uint64_t size);
  void detach();
  // The volume has a file system, and it has been flushed.
  void mark_formatted() { has_formatted_ = attachment_ == Attachment::kServing; }
  Attachment attachment() const { return attachment_; }
  // Why it is waiting or was fenced.
  std::string explanation() const;

  // These are not null only while it is serving. An error of either leads to kFenced.
  Primary* primary() { return is_serving() ? primary_.get() : nullptr; }
  LocalCopy* copy() { return is_serving() ? &copy_ : nullptr; }
  uint64_t size() const { return copy_.state().size; }

  // It may have writes that the volume lacks. It does nothing more, and the owner sets it aside and starts a blank one.
  bool has_diverged() const { return has_diverged_; }
  // Takes the copy out of service for as long as this process runs.
  void retire(std::string reason) { retired_for_ = std::move(reason); }
  StoredCopy stored() const { return {copy_.state(), copy_.stamps()}; }
  // A value that differs from the last one starts a scrub.
  void request_scrub(std::string request) { scrub_request_ = std::move(request); }
  void set_periodic_steps(bool is_periodic) { has_periodic_steps_ = is_periodic; }  // See Generations.
  // The last writes of copies that are being removed. A primary reports whether it has them.
  void set_questioned_writes(std::vector<std::string> writes) { questioned_writes_ = std::move(writes); }
  api::replication::Report report() const;

  // Call it several times a second.
  void tick();
  // Call it when connections may have drained.
  void advance();
  bool knows(const std::string& id) const override;
  void on_message(LinkId link, const std::string& id, const Message& message) override;
  void on_closed(LinkId link) override;

 private:
  bool is_serving() const;
  bool may_be_primary() const;
  bool may_be_clone(const Copy& own) const;
  std::string problem() const;
  void learn_term(uint64_t term);
  void update_role();
  void publish_view();
  void retry_disk();
  void continue_attaching();
  void fence(std::string reason);
  void diverge();
  bool admits(LinkId link, const Message& hello);

  const Parts parts_;
  LocalCopy copy_;
  Secondary secondary_;
  std::unique_ptr<Primary> primary_;
  std::string address_;
  MonoTime term_began_;                          // When this process learned of the latest term or address.
  std::optional<Primary::Rejection> rejection_;  // Another copy has writes or checkpoints that this primary has lost.
  bool has_diverged_ = false, has_periodic_steps_ = false;
  std::string retired_for_, scrub_request_;
  std::vector<std::string> questioned_writes_;

  Attachment attachment_ = Attachment::kDetached;
  uint64_t wanted_size_ = 0;
  bool has_formatted_ = false;
  std::string fence_reason_;

  std::optional<MonoTime> retry_disk_at_;
  MonoTime recovered_at_{};
  milliseconds retry_disk_delay_{0};
};

}  // namespace skerry::replication
