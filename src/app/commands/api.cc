// `skerry api`: what this executable knows of the API, without a server.
#include <unistd.h>

#include <iostream>
#include <iterator>

#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "app/config/options.h"
#include "kube/api/transcode.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

Status execute_api(const Options& options) {
  if (options.rest() != std::vector<std::string>{"transcode"}) return wrong_arguments("api", options.rest());
  const auto from = api::parse_encoding(options.text("from")), to = api::parse_encoding(options.text("to"));
  if (!from || !to) return Error(Reason::kBadRequest, "--from and --to must be json, yaml or protobuf");
  const std::string text((std::istreambuf_iterator<char>(std::cin)), std::istreambuf_iterator<char>());
  std::string result = TRY(api::transcode(text, *from, *to));
  if (*to == api::Encoding::kJson && ::isatty(STDOUT_FILENO) == 1) result += "\n";
  if (!os::write_all(STDOUT_FILENO, result)) return internal_error("cannot write to standard output");
  return {};
}

}  // namespace

std::vector<Option> api_options() {
  std::vector<Option> out = all_options();
  out.push_back({"from", 0, OptionType::kString, "json", "API", "Encoding of the input", "json|yaml|protobuf"});
  out.push_back({"to", 0, OptionType::kString, "json", "API", "Encoding of the output", "json|yaml|protobuf"});
  return out;
}

int run_api(const Args& args) {
  return run_command(
      {.name = "api", .table = api_options(), .takes_words = true, .forgives_files = true, .run = execute_api}, args);
}

}  // namespace skerry::app
