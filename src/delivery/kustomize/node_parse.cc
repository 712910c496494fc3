// YAML text to Nodes, with kustomize's reading of scalars and merge keys.
#include <algorithm>
#include <unordered_set>

#include "delivery/kustomize/allowance.h"
#include "delivery/kustomize/bad.h"
#include "delivery/kustomize/file_source.h"
#include "delivery/kustomize/node.h"
#include "lib/base/strings.h"
#include "lib/json/yaml_tree.h"

namespace skerry::kustomize {
namespace {

using json::YamlNode;

constexpr size_t kMaxNodes = 1'000'000;
// About what reading a value takes at most, before it becomes a Node.
constexpr size_t kBytesToReadValue = 300;

std::string decode_binary(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t'; });
  return base64_decode(text).value_or(text);
}

Node scalar(const YamlNode& in) {
  if (in.tag == YamlNode::Tag::kString) return Node::string(in.text);
  if (in.tag == YamlNode::Tag::kBinary) return Node::string(decode_binary(in.text));
  Node out = Node::plain(in.text);
  out.tag = in.tag == YamlNode::Tag::kUnknown ? Node::Tag::kString : resolve_tag(out.value);
  return out;
}

Result<Node> convert(const YamlNode& in, Duplicates duplicates);

// "<<": the fields of the map (or of each map of a list, the first one wins) that are not given beside it.
void merge_key(Node& out, Node merged, std::unordered_set<std::string>& seen) {
  for (Node& item : merged.items) merge_key(out, std::move(item), seen);
  for (Node::Field& field : merged.fields)
    if (seen.insert(field.name).second) out.fields.push_back(std::move(field));
}

Result<Node> convert_map(const YamlNode& in, Duplicates duplicates) {
  Node out = Node::map();
  std::vector<Node> merges;
  std::unordered_set<std::string> seen;
  for (size_t i = 0; i < in.children.size(); i += 2) {
    const YamlNode& key = in.children[i];
    TRY(Allowance::spend(key.text.size()));
    // kustomize writes the annotations anew, from a map.
    const bool is_annotations = key.text == "annotations" && duplicates == Duplicates::kError;
    Node value = TRY(convert(in.children[i + 1], is_annotations ? Duplicates::kLastWins : duplicates));
    if (key.is_merge_key()) merges.push_back(std::move(value));
    else if (seen.insert(key.text).second) out.fields.push_back({key.text, std::move(value)});
    else if (duplicates == Duplicates::kLastWins) out.set(key.text, std::move(value));
    else if (duplicates == Duplicates::kError)
      return bad("yaml: unmarshal errors:\n  line " + std::to_string(key.line) + ": mapping key \"" + key.text +
                 "\" already defined");
  }
  for (Node& merged : merges) merge_key(out, std::move(merged), seen);
  return out;
}

Result<Node> convert(const YamlNode& in, Duplicates duplicates) {
  TRY(Allowance::spend(sizeof(Node::Field) + in.text.size()));
  if (in.is_scalar()) return scalar(in);
  if (in.is_map()) return convert_map(in, duplicates);
  Node out = Node::list();
  for (const YamlNode& item : in.children) out.items.push_back(TRY(convert(item, duplicates)));
  return out;
}

}  // namespace

Result<std::vector<Node>> parse_nodes(std::string_view text, Duplicates duplicates) {
  if (text.size() > kMaxFileBytes)
    return bad("yaml: the text is larger than " + std::to_string(kMaxFileBytes >> 20) + " MiB");
  std::vector<Node> out;
  Status converted;
  const size_t most = static_cast<size_t>(std::min<uint64_t>(kMaxNodes, Allowance::limit() / kBytesToReadValue));
  const Status read = json::read_yaml_trees(text, {.max_values = most}, [&](const YamlNode& document) -> Status {
    auto node = convert(document, duplicates);
    if (!node) return converted = node.error();
    out.push_back(std::move(*node));
    return {};
  });
  TRY(converted);
  if (read) return out;
  if (read.error().is(Reason::kRequestEntityTooLarge)) TRY(Allowance::borrow((most + 1) * kBytesToReadValue));
  return bad("yaml: " + json::line_and_cause(read.error()));
}

}  // namespace skerry::kustomize
