#include "kube/api/node.h"

namespace skerry::api {
namespace {

constexpr std::string_view kNodeUser = "system:node:";

}  // namespace

std::vector<std::string> machine_addresses(const Json& node) {
  std::vector<std::string> out;
  for (const char* type : {"InternalIP", "ExternalIP"})
    for (const Json& a : json::array_or_empty(json::find(node, {"status", "addresses"})))
      if (std::string address = json::str(a, "address"); json::str(a, "type") == type && !address.empty())
        out.push_back(std::move(address));
  return out;
}

std::string user_of_node(std::string_view node) { return std::string(kNodeUser) + std::string(node); }

std::string_view node_of_user(std::string_view user) {
  return user.starts_with(kNodeUser) ? user.substr(kNodeUser.size()) : std::string_view();
}

}  // namespace skerry::api
