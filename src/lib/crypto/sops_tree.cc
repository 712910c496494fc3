#include "lib/crypto/sops_tree.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/extent.h"
#include "lib/json/yaml_scalar.h"
#include "lib/json/yaml_tree.h"

namespace skerry::crypt {
namespace {

SopsNode sops_node(const json::YamlNode& in) {
  SopsNode out;
  if (in.is_scalar()) {
    out.value = in.tag == json::YamlNode::Tag::kPlain ? json::plain_scalar(in.text) : Json(in.text);
    if (out.value.is_boolean() && in.text.size() < 4) out.value = in.text;
  } else if (in.is_list()) {
    out.value = Json::array();
    for (const json::YamlNode& item : in.children) out.children.push_back(sops_node(item));
  } else {
    out.value = Json::object();
    for (size_t i = 0; i < in.children.size(); i += 2)
      out.children.emplace_back(sops_node(in.children[i + 1])).key = in.children[i].text;
  }
  return out;
}

Error malformed_sops(const Error& error) {
  return {Reason::kBadRequest, "the SOPS file is malformed: " + json::line_and_cause(error)};
}

Result<std::vector<SopsNode>> read_dotenv(std::string_view bytes) {
  const auto text = decode_user_bytes(bytes);
  if (!text) return malformed_sops(text.error());
  if (static_cast<size_t>(std::ranges::count(*text, '\n')) > json::kMaxBodyValues)
    return Error(Reason::kBadRequest, "the SOPS file has too many values");
  SopsNode top{.value = Json::object()};
  size_t number = 0;
  for (std::string_view line : split(*text, '\n')) {
    ++number;
    if (line.empty() || line[0] == '#') continue;
    const size_t equals = line.find('=');
    if (equals == line.npos) return malformed_sops(error_at_line(number, "this is not NAME=VALUE"));
    std::string value;
    for (size_t i = equals + 1; i < line.size(); ++i) value += line.substr(i, 2) == "\\n" ? (++i, '\n') : line[i];
    top.children.push_back({.key = std::string(line.substr(0, equals)), .value = std::move(value)});
  }
  return std::vector{std::move(top)};
}

}  // namespace

Result<std::vector<SopsNode>> read_sops_tree(std::string_view text, SopsFormat format) {
  if (format == SopsFormat::kDotenv) return read_dotenv(text);
  std::vector<SopsNode> documents;
  const Status read = json::read_yaml_trees(text, {}, [&](const json::YamlNode& document) {
    documents.push_back(sops_node(document));
    return Status();
  });
  if (!read) return malformed_sops(read.error());
  return documents;
}

Json to_json(const SopsNode& node) {
  Json out = node.value;
  for (const SopsNode& child : node.children) (out.is_object() ? out[child.key] : out[out.size()]) = to_json(child);
  return out;
}

}  // namespace skerry::crypt
