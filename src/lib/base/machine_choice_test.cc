#include "lib/base/machine_choice.h"

#include <doctest/doctest.h>

namespace skerry {
namespace {

// Each letter of `calls` is a machine at the address of that name, and a space is a second. "a" is in the log.
std::string verdicts_for(const std::string& calls) {
  MachineChoice choice;
  MonoTime now;
  std::string verdicts;
  for (const char call : calls) {
    const std::string id(1, call), address = call == 'A' ? "a" : id;
    if (call == ' ') now += seconds(1);
    verdicts += call == ' ' ? ' ' : "+-!x"[static_cast<size_t>(choice.hear(id, address, "a", now, seconds(3)))];
  }
  return verdicts;
}

TEST_CASE("machine choice: the recorded address wins in any order, and a duplicate is reported once") {
  CHECK(verdicts_for("a ab ab ab ab ab") == "+ +- +- +- +! +x");
  CHECK(verdicts_for("b ab ab ab ab") == "+ +- +- +- +!");
  CHECK(verdicts_for("a aA aA aA aA") == "+ +- +- +- +!");
}

TEST_CASE("machine choice: a machine that reboots or moves is never a duplicate") {
  CHECK(verdicts_for("a    b") == "+    +");
  CHECK(verdicts_for("a Aa A A A A") == "+ -+ - - - +");
}

TEST_CASE("machine choice: nobody is stopped while the members may choose differently") {
  CHECK(verdicts_for("bc bc bc bc bc") == "+- +- +- +- +-");
}

}  // namespace
}  // namespace skerry
