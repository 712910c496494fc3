// `skerry api`: what this executable knows of the API, without a server.
#include <unistd.h>

#include <iostream>
#include <iterator>

#include "app/commands/command_line.h"
#include "app/config/options.h"
#include "kube/api/transcode.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr const char* kApiUsage =
    "Reads one object of the Kubernetes API from standard input and writes it in another encoding.\n\n"
    "Usage: skerry api transcode --from json|yaml|protobuf --to json|yaml|protobuf\n\n"
    "JSON and protobuf are written to the byte as Kubernetes writes them; on a terminal a newline follows.\n";

Status execute_api(const Options& options) {
  if (options.rest() != std::vector<std::string>{"transcode"})
    return Error(Reason::kBadRequest, "transcode, please (see --help)");
  const auto from = api::parse_encoding(options.text("from")), to = api::parse_encoding(options.text("to"));
  if (!from || !to) return Error(Reason::kBadRequest, "--from and --to: json, yaml or protobuf");
  const std::string text((std::istreambuf_iterator<char>(std::cin)), std::istreambuf_iterator<char>());
  std::string result = TRY(api::transcode(text, *from, *to));
  if (*to == api::Encoding::kJson && ::isatty(STDOUT_FILENO) == 1) result += "\n";
  if (!os::write_all(STDOUT_FILENO, result)) return internal_error("cannot write to standard output");
  return {};
}

}  // namespace

std::vector<Option> api_options() {
  std::vector<Option> out = all_options();
  out.push_back({"from", 0, OptionType::kString, "json", "API", "encoding of what is read", "json|yaml|protobuf"});
  out.push_back({"to", 0, OptionType::kString, "json", "API", "encoding of what is written", "json|yaml|protobuf"});
  return out;
}

int run_api(const Args& args) {
  return run_command({.name = "api",
                      .table = api_options(),
                      .help = kApiUsage,
                      .takes_words = true,
                      .forgives_files = true,
                      .run = execute_api},
                     args);
}

}  // namespace skerry::app
