#include "app/commands/usage.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "lib/base/strings.h"

namespace skerry::app {
namespace {

// At least three words, capitalized, and not leaning on the line above.
void check_stands_alone(std::string_view help) {
  CAPTURE(std::string(help));
  REQUIRE(std::ranges::count(help, ' ') >= 2);
  CHECK((help[0] >= 'A' && help[0] <= 'Z'));
  for (const char* start : {"Its ", "That ", "The same ", "Likewise"}) CHECK_FALSE(help.starts_with(start));
  for (const char* term : {"authorit", "folder", "control group", " box", "estate"})
    CHECK(help.find(term) == std::string_view::npos);
}

}  // namespace

TEST_CASE("usage: every command, subcommand and flag has help that stands alone") {
  for (const Option& setting : all_options()) check_stands_alone(setting.help);
  for (const Command& command : commands()) {
    CAPTURE(std::string(command.name));
    check_stands_alone(command.help);
    CHECK((command.group.empty() || !command.usage.forms.empty()));
    for (const CommandForm& form : command.usage.forms)
      if (!form.subcommand.empty()) check_stands_alone(form.help);
    for (const Option& flag : own_flags(command)) check_stands_alone(flag.help);
  }
}

TEST_CASE("usage: the settings that a command's help names exist") {
  for (const Command& command : commands()) {
    if (command.usage.settings.empty()) continue;
    const Options shown(shown_flags(command));
    for (const std::string_view name : split(command.usage.settings, ' '))
      CHECK_MESSAGE(shown.has(name), std::string(name));
  }
}

TEST_CASE("usage: a command of k3s or kubectl points to its equivalent") {
  CHECK(unknown_command("crictl").find("skerry ps") != std::string::npos);
  CHECK(unknown_command("ctr").find("skerry images") != std::string::npos);
  CHECK(unknown_command("get").find("kubectl get") != std::string::npos);
}

TEST_CASE("usage: subcommands are checked at both levels, with their aliases and defaults") {
  const auto problem = [](std::string_view command, const Args& arguments) {
    const Status known = check_subcommand(*find_command(command), arguments);
    return known ? std::string() : std::string(split(known.error().message, '\n')[0]);
  };
  CHECK(problem("snapshot", {"ls"}).empty());
  CHECK(problem("images", {"rm", "x"}).empty());
  CHECK(problem("hub", {"token", "create", "x"}).empty());
  CHECK(problem("upgrade", {"latest"}).empty());
  for (const char* command : {"token", "site", "on-site", "witness", "hub"}) CHECK(problem(command, {}).empty());
  CHECK(problem("hub", {"token", "craete"}) == "unknown subcommand \"craete\" (did you mean \"create\"?)");
  CHECK(problem("hub", {"token"}) == "missing subcommand (available: create, list, delete)");
  CHECK(problem("datastore", {}) == "missing subcommand (available: status, move)");
  CHECK(problem("datastore", {"zebra"}) == "unknown subcommand \"zebra\" (available: status, move)");
}

}  // namespace skerry::app
