#include "kube/api/network_attachments.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::api::network_attachments {
namespace {

constexpr size_t kMostSelections = 32, kLongestInterfaceName = 15;

Error invalid_selection(const std::string& why) {
  return {Reason::kInvalid, std::string("the annotation ") + kNetworks + " is invalid: " + why};
}

Json elements_of_short_form(std::string_view annotation) {
  Json elements = Json::array();
  for (std::string_view item : split(annotation, ',')) {
    if (trim(item).empty()) continue;
    Json& element = elements.emplace_back();
    if (const size_t slash = item.find('/'); slash != std::string_view::npos) {
      element["namespace"] = trim(item.substr(0, slash));
      item.remove_prefix(slash + 1);
    }
    const size_t at = item.find('@');
    element["name"] = trim(item.substr(0, at));
    if (at != std::string_view::npos) element["interface"] = trim(item.substr(at + 1));
  }
  return elements;
}

}  // namespace

Result<std::vector<Selection>> parse(std::string_view annotation, const std::string& pod_namespace) {
  const bool is_json = annotation.find_first_of("[{\"") != std::string_view::npos;
  const Result<Json> elements = is_json ? json::parse_json(annotation) : elements_of_short_form(annotation);
  if (!elements) return invalid_selection(elements.error().message);
  if (!elements->is_array() || elements->size() > kMostSelections)
    return invalid_selection("it must be a list of at most 32 networks");
  std::vector<Selection> all;
  for (const Json& element : *elements) {
    Selection one{json::str(element, "namespace"), json::str(element, "name"), json::str(element, "interface"),
                  element};
    if (one.ns.empty()) one.ns = pod_namespace;
    if (one.interface.empty()) one.interface = "net" + std::to_string(all.size() + 1);
    if (!is_dns_label(one.ns) || !is_dns_subdomain(one.name))
      return invalid_selection(in_quotes(one.ns + "/" + one.name) + " is not the name of a network");
    if (one.interface.size() > kLongestInterfaceName || !is_label_value(one.interface))
      return invalid_selection(in_quotes(one.interface) + " is not the name of an interface");
    if (one.interface == "eth0" || one.interface == "lo" ||
        std::ranges::count(all, one.interface, &Selection::interface) > 0)
      return invalid_selection("the pod already has an interface " + one.interface);
    all.push_back(std::move(one));
  }
  return all;
}

}  // namespace skerry::api::network_attachments
