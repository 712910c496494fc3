#include "control/apiserver/connect_options.h"

#include "lib/base/strings.h"

namespace skerry::apiserver {

Json connect_options(const Route& route, const api::Subresource& sub, const http::Query& query) {
  Json options = {{"kind", sub.kind}, {"apiVersion", sub.version}};
  if (route.subresource == "proxy") {
    const std::string path = url_decode(route.rest).value_or(route.rest);
    if (!path.empty()) options["path"] = path;
    return options;
  }
  if (route.subresource == "portforward") {
    for (const std::string& ports : query.all("ports"))
      for (std::string_view port : split(ports, ','))
        if (auto number = parse_int(port)) options["ports"].push_back(*number);
    return options;
  }
  for (const char* flag : {"stdin", "stdout", "stderr", "tty"})
    if (query.flag(flag)) options[flag] = true;
  if (std::string container = query.get("container"); !container.empty()) options["container"] = container;
  if (const auto command = query.all("command"); !command.empty()) options["command"] = command;
  return options;
}

}  // namespace skerry::apiserver
