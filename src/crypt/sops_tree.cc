#include "crypt/sops_tree.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <sstream>

#include "base/strings.h"
#include "json/extent.h"
#include "json/yaml_scalar.h"

namespace skerry::crypt {
namespace {

// JSON is read as the YAML that it is. yaml-cpp stops for nothing but an exception.
class SopsBuilder final : public YAML::EventHandler {
 public:
  std::vector<SopsNode> take() { return std::move(open_[0].children); }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override { add(make(mark, nullptr)); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    throw YAML::Exception(mark, "SOPS writes no aliases");
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t, const std::string& text) override {
    if (wants_key()) {
      key_ = text;
      return;
    }
    const bool plain = tag == "?";
    SopsNode node = make(mark, plain ? json::plain_scalar(text) : Json(text));
    if (node.value.is_boolean() && text.size() < 4) node.value = text;
    add(std::move(node));
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {
    open_.push_back(make(mark, Json::array()));
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {
    open_.push_back(make(mark, Json::object()));
  }
  void OnSequenceEnd() override { OnMapEnd(); }
  void OnMapEnd() override {
    SopsNode node = std::move(open_.back());
    open_.pop_back();
    add(std::move(node));
  }

 private:
  bool wants_key() const { return open_.back().value.is_object() && !key_; }
  void add(SopsNode node) { open_.back().children.push_back(std::move(node)); }
  SopsNode make(const YAML::Mark& mark, Json value) {
    if (wants_key()) throw YAML::Exception(mark, "a key is no text");
    if (++count_ > json::kMaxBodyValues || open_.size() > json::kMaxDepth) throw YAML::Exception(mark, "too large");
    return {.key = std::exchange(key_, std::nullopt).value_or(""), .value = std::move(value)};
  }

  std::vector<SopsNode> open_{SopsNode{}};
  std::optional<std::string> key_;
  size_t count_ = 0;
};

Result<std::vector<SopsNode>> read_dotenv(std::string_view text) {
  SopsNode top{.value = Json::object()};
  for (std::string_view line : split(text, '\n')) {
    if (line.empty() || line[0] == '#') continue;
    const size_t equals = line.find('=');
    if (equals == line.npos) return Error(Reason::kBadRequest, "a line of the SOPS file is not NAME=VALUE");
    std::string value;
    for (size_t i = equals + 1; i < line.size(); ++i) value += line.substr(i, 2) == "\\n" ? (++i, '\n') : line[i];
    top.children.push_back({.key = std::string(line.substr(0, equals)), .value = std::move(value)});
  }
  return std::vector{std::move(top)};
}

}  // namespace

Result<std::vector<SopsNode>> read_sops_tree(std::string_view text, SopsFormat format) {
  // The scanner keeps all of a flow collection before it tells of any of it.
  const auto marks = std::ranges::count_if(
      text, [](char c) { return std::string_view("[]{},:?&*!\"'\n").find(c) != std::string_view::npos; });
  if (static_cast<size_t>(marks) > json::kMaxBodyValues)
    return Error(Reason::kBadRequest, "the SOPS file has too many values");
  if (format == SopsFormat::kDotenv) return read_dotenv(text);
  std::istringstream stream{std::string(text)};
  SopsBuilder builder;
  try {
    for (YAML::Parser parser(stream); parser.HandleNextDocument(builder);) {
    }
  } catch (const YAML::Exception& e) {
    return Error(Reason::kBadRequest,
                 "the SOPS file is malformed: line " + std::to_string(e.mark.line + 1) + ": " + e.msg);
  }
  return builder.take();
}

Json to_json(const SopsNode& node) {
  Json out = node.value;
  for (const SopsNode& child : node.children) (out.is_object() ? out[child.key] : out[out.size()]) = to_json(child);
  return out;
}

}  // namespace skerry::crypt
