#include "control/controllers/storage/attach_plan.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace skerry::controllers {
namespace {

std::optional<AttachStep> attach_step_of(const AttachFacts& f) {
  using Attachment = AttachFacts::Attachment;
  using Health = AttachFacts::Health;
  if (f.listed && f.attachment != Attachment::kAttached) return AttachStep::kUnlist;
  if (f.wanted) {
    if (f.node == Health::kGone) return {};  // it may be registering anew; if not, its pods will go
    if (f.attachment == Attachment::kNone) return AttachStep::kAttach;
    if (f.attachment == Attachment::kAttached && !f.listed) return AttachStep::kList;
    return {};
  }
  if (f.attachment == Attachment::kNone || f.attachment == Attachment::kGoing) return {};
  if (!f.in_use) return AttachStep::kDetach;
  const bool lost = f.node == Health::kOutOfService ||
                    (f.node != Health::kReady && f.node != Health::kAutonomous && f.unwanted_for >= kUnmountPatience);
  return lost ? AttachStep::kForceDetach : AttachStep::kWaitForUnmount;
}

}  // namespace

std::map<std::string, AttachStep> plan_attachments(const std::map<std::string, AttachFacts>& nodes, bool exclusive) {
  // Only VolumeAttachments count: a node cannot keep a volume from others by saying that it has it.
  bool taken =
      std::ranges::any_of(nodes, [](auto& n) { return n.second.attachment != AttachFacts::Attachment::kNone; });
  std::map<std::string, AttachStep> steps;
  for (auto& [node, facts] : nodes) {
    auto step = attach_step_of(facts);
    if (step == AttachStep::kAttach && exclusive && std::exchange(taken, true)) step = AttachStep::kRefuse;
    if (step) steps[node] = *step;
  }
  return steps;
}

}  // namespace skerry::controllers
