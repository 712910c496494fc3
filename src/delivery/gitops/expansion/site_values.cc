#include "delivery/gitops/expansion/site_values.h"

#include <cctype>

#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

std::string with_masked_values(std::string_view text) {
  std::string masked;
  for (size_t start = text.find(kEncryptedValue); start != text.npos; start = text.find(kEncryptedValue)) {
    masked.append(text.substr(0, start)).append(kSiteValue);
    text.remove_prefix(std::min(text.find(']', start), text.size() - 1) + 1);
  }
  return masked.append(text);
}

void mask_strings(Json& value) {
  if (value.is_string()) value = with_masked_values(value.get_ref<const std::string&>());
  if (value.is_structured())
    for (Json& member : value) mask_strings(member);
}

}  // namespace

void mask_encrypted_values(Json& object) {
  mask_strings(object);
  if (json::str(object, "kind") != "Secret" || !json::find(object, "data").is_object()) return;
  for (Json& value : object["data"]) {
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    value = base64_encode(with_masked_values(base64_decode(text).value_or(kSiteValue)));
  }
}

void collect_flux_variables(std::string_view text, std::set<std::string>& names) {
  for (size_t start = text.find("${"); start != text.npos; start = text.find("${")) {
    text.remove_prefix(start + 2);
    size_t end = 0;
    while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) != 0 || text[end] == '_')) ++end;
    const std::string_view rest = text.substr(end);
    const bool has_default = rest.starts_with(":=") || rest.starts_with(":-") || rest.starts_with('=');
    if (end > 0 && !has_default) names.emplace(text.substr(0, end));
  }
}

}  // namespace skerry::gitops
