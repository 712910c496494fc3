// What a hub and a site tell each other about remote access. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::site_access {

inline constexpr char kFeatureName[] = "access";
// The site opens its tunnel at this path of the hub's port for sites, with the ticket that the hub has sent it.
inline constexpr char kTunnelPath[] = "/access";
inline constexpr char kTunnelProtocol[] = "skerry-access/1";
inline constexpr char kTicketHeader[] = "Access-Ticket";
inline constexpr char kCallerHeader[] = "Skerry-Hub-Caller";
inline constexpr size_t kTicketBytes = 32;  // hexadecimal digits; they are the body of a kAccessRequest frame

enum class Level { kNone, kRead, kFull };
std::optional<Level> parse_level(std::string_view text);
std::string_view level_name(Level level);

bool is_ticket(std::string_view text);

// The body of a kAccessReply frame: why the site opens no tunnel.
struct Refusal {
  std::string ticket{};
  bool is_forbidden = false;  // by the site's settings or budget; otherwise something has failed
  std::string message{};

  std::string encode() const;
  // The message comes back as one short line without control characters.
  static Result<Refusal> parse(std::string_view body);
};

// The value of kCallerHeader: who makes a request, and what the hub's RBAC grants that user at this site.
struct Caller {
  std::string name{};
  std::vector<std::string> groups{};
  Level level = Level::kNone;

  std::string encode() const;
  static Result<Caller> parse(std::string_view header);
};

}  // namespace skerry::site_access
