#include "control/controllers/storage/attach_plan.h"

#include <doctest/doctest.h>

#include <optional>

namespace skerry::controllers {
namespace {

using Attachment = AttachFacts::Attachment;
using Health = AttachFacts::Health;
using Steps = std::map<std::string, AttachStep>;

TEST_CASE("attach: the life of a volume on one node") {
  const struct {
    std::string what;
    AttachFacts facts;
    std::optional<AttachStep> step;
  } cases[] = {
      {"a pod has come", {true}, AttachStep::kAttach},
      {"to a node that is not there", {.wanted = true, .node = Health::kGone}, {}},
      {"the attacher is at it", {true, Attachment::kAsked, false, true}, {}},
      {"and done", {true, Attachment::kAttached, false, true}, AttachStep::kList},
      {"a silent node keeps what its pods want", {true, Attachment::kAttached, true, true, Health::kNotReady}, {}},
      {"detached by hand", {true, Attachment::kGoing, true, true}, AttachStep::kUnlist},
      {"a node that lives is waited for",
       {false, Attachment::kAttached, true, true, Health::kReady, seconds(9999)},
       AttachStep::kWaitForUnmount},
      {"a silent one for a while",
       {false, Attachment::kAttached, true, true, Health::kNotReady, seconds(359)},
       AttachStep::kWaitForUnmount},
      {"and no longer",
       {false, Attachment::kAttached, true, true, Health::kNotReady, seconds(360)},
       AttachStep::kForceDetach},
      {"an autonomous one for ever",
       {false, Attachment::kAttached, true, true, Health::kAutonomous, seconds(999999)},
       AttachStep::kWaitForUnmount},
      {"out of service", {false, Attachment::kAttached, true, true, Health::kOutOfService}, AttachStep::kForceDetach},
      {"unmounted", {false, Attachment::kAttached, true}, AttachStep::kDetach},
      {"never attached", {false, Attachment::kAsked}, AttachStep::kDetach},
      {"being detached", {false, Attachment::kGoing}, {}},
  };
  for (auto& c : cases) {
    CAPTURE(c.what);
    CHECK(plan_attachments({{"a", c.facts}}, true) == (c.step ? Steps{{"a", *c.step}} : Steps()));
  }
}

TEST_CASE("attach: an exclusive volume is with one node at a time") {
  const AttachFacts wants{true}, leaves{false, Attachment::kGoing}, lies{false, Attachment::kNone, true, true};
  CHECK(plan_attachments({{"a", wants}, {"b", wants}}, true) ==
        Steps{{"a", AttachStep::kAttach}, {"b", AttachStep::kRefuse}});
  CHECK(plan_attachments({{"a", wants}, {"b", wants}}, false) ==
        Steps{{"a", AttachStep::kAttach}, {"b", AttachStep::kAttach}});
  CHECK(plan_attachments({{"a", wants}, {"b", leaves}}, true) == Steps{{"a", AttachStep::kRefuse}});
  CHECK(plan_attachments({{"a", wants}, {"b", lies}}, true) ==
        Steps{{"a", AttachStep::kAttach}, {"b", AttachStep::kUnlist}});
}

}  // namespace
}  // namespace skerry::controllers
