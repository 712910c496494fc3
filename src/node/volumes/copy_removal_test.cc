#include "node/volumes/copy_removal.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"

namespace skerry::agent {
namespace {

TEST_CASE("copy removal: a replaced copy is deleted only when its data is known to live on") {
  const test_support::TempDir directory;
  api::replication::Record record{
      5, 1, 1, "a", true, true, {{"a", "id-a", "a:1", true}, {"b", "id-b"}, {"c", "id-c", "c:1", true}}};
  record.find("b")->removing = true;
  api::replication::Report own{.id = "id-b", .last_write = "w"}, primary;
  const auto plan = [&](const api::replication::Report* report) {
    Json volume;
    api::replication::set_reports(volume, {{"a", primary}, {"b", own}});
    CHECK(questioned_writes(api::replication::reports_of(volume), record) == std::vector<std::string>{"w"});
    return plan_copy_removal(volume, record, directory.path(), report);
  };
  CHECK(plan(nullptr) == CopyRemoval::kDelete);
  REQUIRE(os::write_file_atomic(directory / "data.img", "data"));
  CHECK(plan(nullptr) == CopyRemoval::kSetAside);
  CHECK(plan(&own) == CopyRemoval::kWait);
  primary.has_writes["w"] = false;
  CHECK(plan(&own) == CopyRemoval::kSetAside);
  primary.has_writes["w"] = true;
  CHECK(plan(&own) == CopyRemoval::kDelete);
  record.find("c")->in_sync = false;
  CHECK(plan(&own) == CopyRemoval::kWait);
  record.find("c")->problem = "the disk is full";
  CHECK(plan(&own) == CopyRemoval::kSetAside);
  record.copies.pop_back();
  CHECK(plan(&own) == CopyRemoval::kSetAside);
  const api::replication::Report without_state{.id = "new"};
  CHECK(plan(&without_state) == CopyRemoval::kSetAside);
  const api::replication::Report of_old_process, without_history{.id = "id-b"};
  CHECK(plan(&of_old_process) == CopyRemoval::kSetAside);
  CHECK(plan(&without_history) == CopyRemoval::kSetAside);
  const api::replication::Report blank{.id = "id-b", .is_blank = true}, never_filled{.id = "id-b", .is_partial = true};
  CHECK(plan(&blank) == CopyRemoval::kDelete);
  CHECK(plan(&never_filled) == CopyRemoval::kDelete);
  const api::replication::Report once_filled{.id = "id-b", .checkpoint = 9, .is_partial = true};
  CHECK(plan(&once_filled) == CopyRemoval::kSetAside);
}

TEST_CASE("copy removal: a copy that may have saved blocks is not deleted") {
  const test_support::TempDir directory;
  const std::string copy = directory / "copy";
  REQUIRE(os::make_dirs(copy));
  const api::replication::Report blank{.id = "id-b", .is_blank = true};
  CHECK(plan_copy_removal(Json(), {}, copy, &blank) == CopyRemoval::kDelete);
  const test_support::Unreadable fault(copy);
  CHECK(plan_copy_removal(Json(), {}, copy, &blank) == CopyRemoval::kSetAside);
}

TEST_CASE("copy removal: only a prompt answer about the present record counts") {
  struct : Clock {
    seconds wall{0}, running{0};
    WallTime now() const override { return WallTime(wall); }
    MonoTime mono() const override { return MonoTime(running); }
  } clock;
  RemovalQuestions questions;
  api::replication::Record record{5, 1, 1, "a", true, true, {{"a", "id-a", "a:1", true}, {"c", "id-c", "c:1", true}}};
  Json volume;
  const auto ask = [&] { return questions.question_for(volume, record, "w", clock); };
  const std::string first = ask();
  api::replication::set_reports(volume, {{"a", {.has_writes = {{first, true}}}}});
  CHECK(ask() == first);
  SUBCASE("a restart") { questions = {}; }
  SUBCASE("another record") { ++record.version; }
  SUBCASE("a late answer") { clock.running += RemovalQuestions::kLongestDelay + seconds(1); }
  SUBCASE("a suspended machine") { clock.wall += seconds(3600); }
  const std::string second = ask();
  CHECK(second != first);
  clock.running += seconds(3600);
  CHECK_MESSAGE(ask() == second, "waiting for an answer causes no writes");
}

}  // namespace
}  // namespace skerry::agent
