#include "control/scheduler/volumes/copies.h"

#include <doctest/doctest.h>

namespace skerry::scheduler {

TEST_CASE("volumes: a pod fits the nodes that have its synchronous volume's data, and joins its other pods") {
  using api::replication::Record;
  const Record blank{.copies = {{.node = "a"}, {.node = "b"}, {.node = "c", .removing = true}}};
  const Record idle{.primary = "a",
                    .formatted = true,
                    .copies = {{.node = "a", .in_sync = true}, {.node = "b", .in_sync = true}, {.node = "c"}}};
  Record attached = idle, failed = idle, lost = blank;
  attached.attached = lost.formatted = true;
  failed.copies[0].problem = "the disk is full";
  const struct {
    const char* what;
    const Record& record;
    std::set<std::string> users;
    std::string fitting;
  } cases[] = {{"blank", blank, {}, "ab"},
               {"blank, with a pod", blank, {"b"}, "b"},
               {"formatted, none in sync", lost, {}, ""},
               {"idle", idle, {}, "ab"},
               {"a copy has a problem", failed, {}, "b"},
               {"attached without a pod", attached, {}, "ab"},
               {"attached with a pod", attached, {"a"}, "a"},
               {"another pod waits elsewhere", attached, {"a", "b"}, "a"},
               {"the other pod is fenced", attached, {"c"}, "ab"}};
  for (const auto& one : cases) {
    std::string fitting;
    for (const char* node : {"a", "b", "c", "d"})
      if (copy_refusal(copy_nodes(one.record, one.users), node) == nullptr) fitting += node;
    CHECK_MESSAGE(fitting == one.fitting, std::string(one.what));
  }
}

}  // namespace skerry::scheduler
