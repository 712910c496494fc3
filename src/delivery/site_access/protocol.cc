#include "delivery/site_access/protocol.h"

#include <algorithm>

#include "delivery/fleet/protocol/report.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"

namespace skerry::site_access {
namespace {

constexpr size_t kMaxRefusalBytes = 4 << 10, kMaxRefusalMessage = 400;
constexpr size_t kMaxCallerGroups = 150;  // Each becomes a header at the site.

}  // namespace

std::string_view level_name(Level level) {
  return level == Level::kFull ? "full" : level == Level::kRead ? "read" : "none";
}

std::optional<Level> parse_level(std::string_view text) {
  for (const Level level : {Level::kNone, Level::kRead, Level::kFull})
    if (text == level_name(level)) return level;
  return std::nullopt;
}

bool is_ticket(std::string_view text) {
  return text.size() == kTicketBytes && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string Refusal::encode() const {
  Json body;
  body["ticket"] = ticket;
  body["forbidden"] = is_forbidden;
  body["message"] = fleet::short_line(message, kMaxRefusalMessage);
  return json::dump(body);
}

Result<Refusal> Refusal::parse(std::string_view body) {
  const Json fields = body.size() > kMaxRefusalBytes ? Json() : json::parse_json(body).value_or(Json());
  if (!is_ticket(json::str(fields, "ticket"))) return Error(Reason::kBadRequest, "invalid reply to an access request");
  return Refusal{json::str(fields, "ticket"), json::boolean(fields, "forbidden"),
                 fleet::short_line(json::str(fields, "message"), kMaxRefusalMessage)};
}

std::string Caller::encode() const {
  Json fields;
  fields["name"] = name;
  fields["groups"] = groups;
  fields["level"] = std::string(level_name(level));
  return base64url_encode(json::dump(fields));
}

Result<Caller> Caller::parse(std::string_view header) {
  const Json fields = json::parse_json(base64url_decode(header).value_or("")).value_or(Json());
  const std::optional<Level> level = parse_level(json::str(fields, "level"));
  Caller caller{json::str(fields, "name"), json::strings(json::find(fields, "groups")), level.value_or(Level::kNone)};
  if (!level || caller.name.empty()) return Error(Reason::kBadRequest, "the hub did not say who makes this request");
  if (caller.groups.size() > kMaxCallerGroups)
    return Error(Reason::kBadRequest,
                 "a user in more than " + std::to_string(kMaxCallerGroups) + " groups cannot reach a site");
  // A header would lose the white space, and " system:masters" would turn into "system:masters".
  const auto fits_header = [](const std::string& text) {
    return trim(text) == text && std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  };
  if (!fits_header(caller.name) || !std::ranges::all_of(caller.groups, fits_header))
    return Error(Reason::kBadRequest, "the user's name or a group has control characters or surrounding spaces");
  return caller;
}

}  // namespace skerry::site_access
