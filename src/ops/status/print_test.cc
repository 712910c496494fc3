#include "ops/status/print.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::status {
namespace {

TEST_CASE("status screen: any number of findings fits, and one section does not hide another") {
  for (const char* piece : {"", "x", "some words ", "日本語", "\x1b[2J\r\n\t"}) {
    std::string detail;
    for (int i = 0; i < 100; ++i) detail += piece;
    Report report{detail};
    report.cluster.summary = detail;
    for (int i = 0; i < 200; ++i) report.cluster.add({"PodCrashing", "Pod", detail, "Run", "logs"});
    report.gitops.add({"SourceNotReady", "Source", detail + "END", "Run", "describe"});
    const std::string screen = to_screen(report);
    INFO(screen);
    const auto lines = split(trim(screen), '\n');
    CHECK(lines.size() <= 23);
    for (const std::string_view line : lines) CHECK(line.size() <= 80);
    CHECK(screen.find_first_of("\x1b\r\t") == std::string::npos);
    CHECK(decode_user_text(screen).has_value());
    CHECK(screen.find("END\n  Run: describe\n") != std::string::npos);
    const auto shown = std::ranges::count_if(lines, [](std::string_view line) { return line.starts_with("* "); });
    CHECK(lines.back().starts_with(std::to_string(201 - shown) + " more"));
    CHECK(to_json(report)["cluster"]["findings"].size() == 200);
  }
}

TEST_CASE("status screen: volumes get the lines that the findings leave") {
  for (int findings = 0; findings < 12; ++findings) {
    Report report;
    for (int i = 0; i < findings; ++i) report.cluster.add({"PodCrashing", "Pod", "", "Run", "logs"});
    report.volumes.assign(30, {"shop/data", "InSync", "a InSync\x1b[2J"});
    const std::string screen = to_screen(report);
    INFO(screen);
    CHECK(split(trim(screen), '\n').size() <= 23);
    CHECK(screen.find('\x1b') == std::string::npos);
    CHECK((screen.find("* Volume shop/data: a InSync") != std::string::npos) == (findings < 8));
    CHECK(to_json(report)["volumes"].size() == 30);
  }
}

TEST_CASE("status screen: a long command stays whole, and the lines that it wraps to count") {
  const std::string command(700, 'c');
  Report report;
  report.machine.add({"First", "first", "", "Run", command});
  report.machine.add({"Second", "second", "", "Run", command});
  CHECK(to_screen(report).ends_with("* first\n  Run:\n    " + command +
                                    "\n1 more not shown. Add -o json to list them all.\n"));
}

TEST_CASE("status screen: the alternatives to a command in a message are not cut out") {
  const std::string filler(150, 'x');
  Report report;
  report.cluster.add({"DataLost", "Claim", filler + " restore " + filler + " `kubectl annotate`", "Run", "describe"});
  CHECK(to_screen(report).find("restore") != std::string::npos);
}

}  // namespace
}  // namespace skerry::status
