// Policy: which requests an audit log tells of, and how much (audit.k8s.io/v1 Policy).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/auth/authorizer.h"
#include "lib/base/result.h"

namespace skerry::audit {

enum class Level : uint8_t { kNone, kMetadata, kRequest, kRequestResponse };
enum class Stage : uint8_t { kRequestReceived, kResponseStarted, kResponseComplete, kPanic };
std::string_view level_name(Level level);  // "RequestResponse"
std::string_view stage_name(Stage stage);

// What is told of one request.
struct Wanted {
  Level level = Level::kNone;
  uint8_t omitted = 0;         // a bit for each stage
  bool managed_fields = true;  // in the objects
  bool tells(Stage stage) const { return level != Level::kNone && (omitted >> static_cast<int>(stage) & 1) == 0; }
};

class Policy {
 public:
  // YAML or JSON. BadRequest names the field that is wrong.
  static Result<Policy> parse(std::string_view text);

  // By the first rule that fits; nothing if none does.
  Wanted of(const auth::Attributes& asked) const;

 private:
  struct GroupResources {
    std::string group;
    std::vector<std::string> resources, names;
  };
  struct Rule {
    Wanted wanted;
    std::vector<std::string> users, groups, verbs, namespaces, urls;
    std::vector<GroupResources> resources;
  };
  static Result<Rule> parse_rule(const Json& value, const std::string& where, const Wanted& general);
  static bool fits(const Rule& rule, const auth::Attributes& asked);
  static bool fits(const GroupResources& row, const auth::Attributes& asked);

  std::vector<Rule> rules_;
};

}  // namespace skerry::audit
